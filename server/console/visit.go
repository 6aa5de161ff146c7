package console

import (
	"context"
	"html/template"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/priorwrites"
	"github.com/edri-io/edri/server/explain"
)

const (
	// readTimeout bounds the calls for a page or a dialog, and actionTimeout the calls of an action.
	readTimeout   = 5 * time.Second
	actionTimeout = 30 * time.Second
)

// visit is one request. A page's template gets it as $.
type visit struct {
	ctx     context.Context
	handler *Handler
	request *http.Request
	query   url.Values
	token   string // of the session; empty: none. identify sets it
	client  *client.Client
	user    *explain.User // nil until identify succeeds
	// once is the action's idempotency key. It is the same for all repeats of a click that have the same input.
	once string
	// knownHealth is nil until health is called.
	knownHealth *health

	// Title names the page in the browser's tab.
	Title string
	// Still says that the page's content cannot change, so the script asks for it less often.
	Still bool
	// Unfinished says that each request brings the page further, so the script asks again at once.
	Unfinished bool
	// Data is the result of the page's Load.
	Data any
}

// newVisit returns a visit whose calls end after timeout; 0: never. Call identify next, and end at last.
func (h *Handler) newVisit(r *http.Request, timeout time.Duration) (v *visit, end func()) {
	// Lists of streams and counts of runs take no consistency, but must work without a quorum.
	v = &visit{ctx: priorwrites.Assume(r.Context()), handler: h, request: r, query: withPlainQuantities(r.URL.Query())}
	cancel := func() {}
	if timeout > 0 {
		v.ctx, cancel = context.WithTimeout(v.ctx, timeout)
	}
	return v, func() {
		cancel()
		if v.client != nil && h.cfg.Connect != nil {
			_ = v.client.Close() // never fails
		}
	}
}

// identify finds the request's session, gets the visit's client, and asks the cluster for the user's present rights.
func (v *visit) identify() error {
	token, err := v.handler.tokenOf(v.request)
	if err != nil {
		return err
	}
	return v.identifyBy(token)
}

// identifyBy is identify for a known token.
func (v *visit) identifyBy(token string) (err error) {
	v.token = token
	cfg := v.handler.cfg
	switch {
	case cfg.Private && !equalSecrets(v.token, v.handler.secret):
		return errNotInvited
	case cfg.Connect == nil:
		v.client = cfg.Client
	default:
		if v.client, err = cfg.Connect(v.token); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(v.ctx, readTimeout)
	defer cancel()
	v.user, err = explain.WhoAmI(ctx, v.client)
	return err
}

// readEvents reads the events that the node has, so that a page also works without a quorum.
func (v *visit) readEvents(q client.Query) iter.Seq2[event.Recorded, error] {
	q.Consistency = client.AllowStale
	return v.client.Read(v.ctx, q)
}

// openRead is like readEvents, but returns a reader.
func (v *visit) openRead(q client.Query) *client.Reader {
	q.Consistency = client.AllowStale
	return v.client.OpenRead(v.ctx, q)
}

// May reports whether the user has a right.
func (v *visit) May(verb core.Verb, object core.Object, name string) bool {
	return v.user != nil && v.user.May(string(verb), string(object), name)
}

// MaySome reports whether the user has a right on at least one name.
func (v *visit) MaySome(verb core.Verb, object core.Object) bool {
	return v.user != nil && v.user.MaySome(string(verb), string(object))
}

// Readable returns the text for an empty list. A list leaves out objects that the user may not read. So only a user
// who may read all of them is told that there are none.
func (v *visit) Readable(object core.Object, none problem) problem {
	if v.May(core.Read, object, "*") {
		return none
	}
	none.Title, none.Command = "Nothing here that you may read", "edri whoami"
	none.Remedy = "Your roles do not allow reading " + string(object) + "."
	if v.MaySome(core.Read, object) {
		none.Remedy = "Your roles allow reading only some " + string(object) + ". The others are hidden."
	}
	return none
}

// Query returns a parameter of the address.
func (v *visit) Query(name string) string { return v.query.Get(name) }

// oldestFirst is the value of the parameter "order" that reverses a list.
const oldestFirst = "oldest"

// OldestFirst reports whether the reader has reversed the list.
func (v *visit) OldestFirst() bool { return v.query.Get("order") == oldestFirst }

// With returns the page's address with other parameters, as pairs of name and value. An empty value
// removes its parameter.
func (v *visit) With(pairs ...any) string {
	return address(v.request.URL.Path, setPairs(maps.Clone(v.query), pairs))
}

// paging has the addresses of a list's first and next page. An empty one does not exist.
type paging struct{ First, Next string }

// More returns the data of the template "more". The parameter name holds the list's cursor.
func (v *visit) More(name string, next any) (p paging) {
	if v.query.Get(name) != "" {
		p.First = v.With(name, "")
	}
	if cursor := textOf(next); cursor != "" && cursor != "0" {
		p.Next = v.With(name, cursor)
	}
	return p
}

// fragment renders a template that a file of templates/ defines.
func (v *visit) fragment(name string, data any) (template.HTML, error) {
	html, err := execute(name, data)
	return template.HTML(html), err
}
