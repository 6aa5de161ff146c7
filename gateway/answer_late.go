package gateway

import (
	"context"
	"crypto/subtle"
	"encoding/hex"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/internal/base/freshpos"
)

const (
	// laterPath is where a client finds an answer that came late: the position of the request and its
	// ticket follow.
	laterPath = sitedef.OwnPath + "answers/"
	// laterTime is how long such an answer may take.
	laterTime = time.Hour

	// Any gateway may have to give a late answer, so the request's event carries two more attributes.
	attrPath = "httppath" // the escaped path
	attrUser = "httpuser" // the digest of the event's ID and the user's name
)

// ticketOf is the secret part of a late answer's URL. It depends on the request's random ID.
func ticketOf(rt *sitedef.Route, id string) string {
	return hex.EncodeToString(digestOf(rt.Pattern(), id))
}

func (in *incoming) userDigest(id string) string {
	return hex.EncodeToString(digestOf(id, in.user.id()))
}

// requestLater makes a request whose answer may come late.
func (x *exchange) requestLater(rt *sitedef.Route, stream string, e event.Event) error {
	if e.Extensions == nil {
		e.Extensions = map[string]event.Value{}
	}
	e.Extensions[attrPath] = event.String(x.r.URL.EscapedPath())
	e.Extensions[attrUser] = event.String(x.userDigest(e.ID))
	sent, err := x.client.SendID(x.context(), stream, e, client.CallOptions{Timeout: requestTime(x.upload), Once: x.once})
	if err != nil {
		return err
	}
	position := sent.Position
	if err := x.offerUntilAnswered(position); err != nil {
		return err
	}
	if x.once != nil { // the request may be an earlier one
		made, err := x.stored().get(x.context(), position)
		if err != nil {
			return err
		}
		if made.ID != e.ID {
			x.w.Header().Set(headers.Replayed, "true")
			e.ID = made.ID
		}
	}
	return x.await(rt, position, e.ID, rt.Wait)
}

// storedRequests finds the requests that a gateway has stored, and their answers.
type storedRequests struct{ client *client.Client }

func (x *exchange) stored() storedRequests { return storedRequests{x.client} }

// get reads a request that the gateway has stored.
func (s storedRequests) get(ctx context.Context, position event.Position) (event.Recorded, error) {
	made, err := s.client.Get(ctx, position, client.ReadOptions{Consistency: client.AllowStale, MinPosition: position})
	if event.CodeOf(err) == event.CodeNotFound { // 404 would tell the client that nothing has happened
		err = event.Errorf(event.CodeOutcomeUnknown, "request %d is stored, but a route with wait needs the permission read on its stream: %v", position, err)
	}
	return made, err
}

// await answers as soon as there is an answer, or tells the client where it will be.
func (x *exchange) await(rt *sitedef.Route, position event.Position, id string, wait time.Duration) error {
	ctx, cancel := context.WithTimeout(x.context(), wait)
	defer cancel()
	answer, err := x.stored().attach(ctx, position)
	if answer.Position != 0 {
		x.endLateOffer(position)
	}
	switch {
	case answer.Position != 0 && x.stored().isReplaced(x.context(), position, id):
		return errNoAnswer
	case err == nil:
		return x.answer(rt, &answer)
	case answer.Position != 0 || ctx.Err() == nil || x.context().Err() != nil:
		return err
	}
	if x.once == nil { // the client's polls read the request
		if _, err := x.stored().get(x.context(), position); err != nil {
			return err
		}
	}
	at := x.prefix + laterPath + position.String() + "/" + ticketOf(rt, id)
	h := x.w.Header()
	h.Set("Location", at)
	h.Set("Cache-Control", "no-store")
	if headers.PrefersHTML(x.r) {
		h.Set("Refresh", "1; url="+at)
		h.Set("Content-Type", headers.ContentHTML)
	}
	x.w.WriteHeader(http.StatusAccepted)
	if headers.PrefersHTML(x.r) {
		_, _ = x.w.Write([]byte("<!doctype html>\n<title>Please wait</title>\n<p>Please wait: this takes a little longer.</p>\n")) // fails only if the client has left
	}
	return nil
}

// attach waits for the request that has a position now. A restored cluster wants its epoch if another
// principal has sent it, such as another gateway.
func (s storedRequests) attach(ctx context.Context, position event.Position) (event.Recorded, error) {
	answer, err := s.client.Attach(freshpos.With(ctx), position)
	if event.CodeOf(err) != event.CodeEpochChanged {
		return answer, err
	}
	epoch, err := s.client.Epoch(ctx)
	if err != nil {
		return answer, err
	}
	return s.client.AttachID(ctx, client.RequestID{Position: position, Epoch: epoch})
}

// isReplaced reports whether a restore has given the position of a request to another event.
func (s storedRequests) isReplaced(ctx context.Context, position event.Position, id string) bool {
	e, err := s.client.Get(ctx, position, client.ReadOptions{Consistency: client.AllowStale, MinPosition: position})
	return err == nil && e.ID != id
}

var errNoAnswer = event.Errorf(event.CodeNotFound, "there is no such request")

// later answers a request that the same user made before.
func (x *exchange) later() error {
	x.out().varyByAccept()
	position, err := strconv.ParseUint(x.r.PathValue("position"), 10, 64)
	if err != nil || position == 0 {
		return errNoAnswer
	}
	e, err := x.client.Get(x.context(), event.Position(position), client.ReadOptions{Consistency: client.Linearizable})
	if err != nil && event.CodeOf(err) != event.CodeNotFound {
		return err
	}
	ticket := []byte(x.r.PathValue("ticket"))
	i := slices.IndexFunc(x.site.Routes, func(rt *sitedef.Route) bool {
		return rt.Wait > 0 && rt.Request.Name == e.Type && subtle.ConstantTimeCompare([]byte(ticketOf(rt, e.ID)), ticket) == 1
	})
	if i < 0 {
		return errNoAnswer
	}
	rt := x.site.Routes[i]
	x.r = asMade(rt, x.r, e.Extensions[attrPath].String())
	if passed, err := x.pass(rt.Open, rt.Allow); err != nil || !passed {
		return err
	}
	if x.userDigest(e.ID) != e.Extensions[attrUser].String() {
		return errNoAnswer
	}
	x.route, x.fields = rt, rt.OwnFields(x.r, x.user.allFields())
	maps.Copy(x.fields, eventdata.FieldsOf(e.Data))
	x.out().noteWrite() // the handler writes with its response, long after the first cookie
	wait := rt.Wait
	if o, err := x.client.RequestOutcome(freshpos.With(x.context()), e.Position); err == nil && o.State != client.RequestOpen {
		wait = limits.AnswerTime // the route's wait may be too short even to fetch the answer
	}
	return x.showForm(rt.Form, x.await(rt, e.Position, e.ID, wait))
}

// asMade returns a copy of r with the route's method and an escaped path that the route has matched.
// The guard and the page then see the same request as if the answer had come at once.
func asMade(rt *sitedef.Route, r *http.Request, path string) *http.Request {
	r = r.Clone(r.Context())
	r.Method, r.URL.RawPath, r.URL.RawQuery = rt.Method, path, ""
	r.URL.Path, _ = url.PathUnescape(path) // a gateway has escaped it
	segments := strings.Split(rt.Path, "/")
	for i, text := range strings.SplitN(path, "/", len(segments)) {
		if name := sitedef.Wildcard.FindStringSubmatch(segments[i]); name != nil {
			value, _ := url.PathUnescape(text)
			r.SetPathValue(name[1], value)
		}
	}
	return r
}
