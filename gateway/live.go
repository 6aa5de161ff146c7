package gateway

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"html/template"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/live"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/sse"
)

// scriptPath is the URL of the script that updates live blocks.
const scriptPath = sitedef.OwnPath + "edri.js"

// scriptMark is the placeholder for the script's element. It is random, so users cannot forge it.
var scriptMark = "edri:" + rand.Text()

// comesBack answers an EventSource whose request failed with a status that may pass, and reports whether
// it did. A browser gives up for good at any status but 200. So it gets a stream that ends at once.
func (x *exchange) comesBack(status int) bool {
	if status < http.StatusInternalServerError && status != http.StatusTooManyRequests || !headers.IsEventSource(x.r) {
		return false
	}
	sse.Postpone(x.w)
	return true
}

// hubLog applies the current site's silence to the log of the hub, which outlives the versions of the site.
type hubLog struct {
	slog.Handler
	gateway *Handler
}

// Handle implements slog.Handler.
func (l hubLog) Handle(ctx context.Context, r slog.Record) error {
	if l.gateway.serving.Load().reporter.Silences(warnings.Of(r)) {
		return nil
	}
	return l.Handler.Handle(ctx, r)
}

// following returns the hub, and starts it on first use.
func (h *Handler) following() (*live.Hub, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return nil, errStopping
	}
	if h.hub == nil {
		h.hub = live.New(live.Config{Client: h.client, Logger: slog.New(hubLog{h.logger.Handler(), h})})
		h.pages = live.NewCache[*renderedPage](h.hub, cacheBytes)
	}
	return h.hub, nil
}

// streamOptions makes clients reconnect each minute if a guard must check them again.
func (s *servedSite) streamOptions(rt *sitedef.Route) live.Options {
	if s.site.Guard == nil && rt.Allow == nil {
		return live.Options{}
	}
	return live.Options{Lasts: keepAnswer}
}

// sendEvents sends the events of a stream as they happen.
func (x *exchange) sendEvents(rt *sitedef.Route) error {
	stream, err := rt.Events.Fill(x.fields.Part)
	if err != nil {
		return err
	}
	hub, err := x.following()
	if err == nil {
		hub.ServeEvents(x.w, x.r, x.streamOptions(rt), live.Stream(stream))
	}
	return err
}

// sendOutput sends the output of a run until the run ends.
func (x *exchange) sendOutput(rt *sitedef.Route) error {
	run, err := rt.Output.Fill(x.fields.Part)
	if err != nil {
		return err
	}
	hub, err := x.following()
	if err == nil {
		hub.ServeOutput(x.w, x.r, x.streamOptions(rt), run)
	}
	return err
}

// scriptFor returns the elements for tunnels and for the live blocks of a page, whose data is read afterwards.
func (m pageMaker) scriptFor(rt *sitedef.Route) (template.HTML, error) {
	if !rt.IsLive() || !headers.IsRead(m.r) {
		return m.tunnelScriptTag(), nil
	}
	hub, err := m.following()
	if err != nil {
		return "", err
	}
	at, err := hub.Now(m.context())
	return live.ScriptTag(m.prefix+scriptPath, "", at) + m.tunnelScriptTag(), err
}

// sendBlocks sends the live blocks of a page whenever they change. They are made once for all clients
// who see the same.
func (x *exchange) sendBlocks(rt *sitedef.Route) error {
	page := &exchange{servedSite: x.servedSite, r: withoutPlace(x.r), prefix: x.prefix, user: x.user}
	if _, err := page.receive(rt); err != nil {
		return err
	}
	given := page.givenTo(rt)
	channels, err := channelsOf(rt, given)
	if err != nil {
		return err
	}
	hub, err := x.following()
	if err != nil {
		return err
	}
	hub.ServePage(x.w, x.r, x.streamOptions(rt), live.Page{
		Name:     x.maker().nameOf(rt, given),
		Channels: channels,
		Render: func(ctx context.Context, _ event.Position) (map[string]string, error) {
			return page.maker().blocks(ctx, rt, given)
		},
	})
	return nil
}

// withoutPlace returns a copy of r without its first query parameter named last, which is the client's place in
// the journal. Further parameters of that name belong to the page.
func withoutPlace(r *http.Request) *http.Request {
	pairs := strings.Split(r.URL.RawQuery, "&")
	if i := slices.IndexFunc(pairs, func(pair string) bool { return strings.HasPrefix(pair, "last=") }); i >= 0 {
		pairs = slices.Delete(pairs, i, i+1)
	}
	r = r.Clone(r.Context())
	r.URL.RawQuery = strings.Join(pairs, "&")
	return r
}

// noteAnswered tells the script of live blocks that a form with an idempotency key has its answer. A script has no
// other way to notice an answer that leaves the page open, such as 204 or a download.
func (x *exchange) noteAnswered() {
	if x.once != nil && headers.PrefersHTML(x.r) {
		http.SetCookie(x.w, &http.Cookie{Name: "edri-answered", Value: rand.Text(), Path: "/", MaxAge: 60, SameSite: http.SameSiteLaxMode})
	}
}

// nameOf returns a name for a page. Two clients get the same name only if they see the same page.
func (m pageMaker) nameOf(rt *sitedef.Route, given eventdata.Fields) string {
	b := appendSized(make([]byte, 0, 256), m.site.Version)
	b = appendSized(b, m.prefix)
	var user []byte
	if rt.Page.Personal && m.user != nil {
		user = eventdata.JSON(m.user.fields)
	}
	b = appendSized(b, user)
	for _, name := range given.Names() {
		f := given[name]
		b = appendSized(appendSized(b, name), f.Value)
		b = binary.AppendUvarint(b, uint64(len(f.Texts)))
		for _, text := range f.Texts {
			b = appendSized(b, text)
		}
	}
	digest := sha256.Sum256(b) // the name is logged, and fields may be cookies
	return rt.Path + " " + hex.EncodeToString(digest[:])
}

func appendSized[T ~string | ~[]byte](b []byte, text T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

// blocks makes the live blocks of a page. All reads are linearizable, and so show the last change.
func (m pageMaker) blocks(ctx context.Context, rt *sitedef.Route, given eventdata.Fields) (map[string]string, error) {
	now := *m.incoming
	now.r = m.r.WithContext(ctx)
	now.r.Header = nil // the blocks are for all clients, and belong to no client's trace
	defer now.stopTimer()
	dot, err := now.maker().dot(rt, given)
	if refused, ok := errors.AsType[*client.Problem](err); ok && problems.OfHandler(refused).IsClientError() {
		return nil, event.Errorf(event.CodeNotFound, "%v", err) // the browser reloads the page, which shows the problem
	}
	if err != nil {
		return nil, err
	}
	blocks, err := rt.Page.Blocks.Render(dot)
	if err != nil && m.develops {
		return nil, event.Errorf(event.CodeNotFound, "%v", err) // the browser reloads the page, which shows the error
	}
	for name, html := range blocks {
		html = strings.ReplaceAll(html, prefixMark, m.prefix)
		blocks[name] = strings.ReplaceAll(html, keyMark, "") // the script fills in a key for each client
	}
	return blocks, err
}

// channelsOf returns the channels on which the route's page depends.
func channelsOf(rt *sitedef.Route, given eventdata.Fields) ([]live.Channel, error) {
	var list []live.Channel
	hasOptionalRequest := slices.ContainsFunc(rt.With, func(r sitedef.Read) bool { return r.Kind == "request" && r.Optional })
	for i, r := range slices.Concat(rt.With, rt.Changes) {
		at, err := r.At.Fill(given.Part)
		isChange := i >= len(rt.With)
		if (r.Optional || isChange && hasOptionalRequest) && rt.LacksCookies(r, err, given) {
			continue
		}
		if err != nil {
			return nil, err
		}
		switch r.Kind {
		case "key":
			list = append(list, live.Key(r.Bucket, at))
		case "keys":
			list = append(list, live.Keys(r.Bucket, at))
		case "events":
			list = append(list, live.Stream(at))
		case "run":
			list = append(list, live.Stream(event.RunStreamPrefix+at))
		}
	}
	return list, nil
}
