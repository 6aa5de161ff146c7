package ui

import (
	"context"
	"html/template"
	"iter"
	"maps"
	"net/http"
	"net/url"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/readrights"
	"github.com/edri-io/edri/server/console/internal/health"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/templates"
	"github.com/edri-io/edri/server/explain"
)

// Shared is what all visits of one console have in common.
type Shared struct {
	Catalog *Catalog

	memos memos
}

// Visit is one request. A page's template gets it as $.
type Visit struct {
	Ctx     context.Context
	shared  *Shared
	Request *http.Request
	Params  url.Values
	Client  *client.Client
	User    *explain.User // nil until the user is identified
	// Once is the action's idempotency key. It is the same for all repeats of a click that have the same input.
	Once string
	// KnownHealth is nil until Health is called.
	KnownHealth *health.Report

	// Title names the page in the browser's tab.
	Title string
	// Still says that the page's content cannot change, so the script asks for it less often.
	Still bool
	// Unfinished says that each request brings the page further, so the script asks again at once.
	Unfinished bool
	// Data is the result of the page's Load.
	Data any
}

// NewVisit returns the visit of a request. The caller sets its client and its user.
func (s *Shared) NewVisit(ctx context.Context, r *http.Request) *Visit {
	return &Visit{Ctx: ctx, shared: s, Request: r, Params: WithPlainQuantities(r.URL.Query())}
}

// ReadEvents reads the events that the node has, so that a page also works without a quorum.
func (v *Visit) ReadEvents(q client.Query) iter.Seq2[event.Recorded, error] {
	q.Consistency = client.AllowStale
	return v.Client.Read(readrights.WithNone(v.Ctx), q)
}

// OpenRead is like readEvents, but returns a reader.
func (v *Visit) OpenRead(q client.Query) *client.Reader {
	q.Consistency = client.AllowStale
	return v.Client.OpenRead(readrights.WithNone(v.Ctx), q)
}

// May reports whether the user has a right.
func (v *Visit) May(verb core.Verb, object core.Object, name string) bool {
	return v.User != nil && v.User.May(string(verb), string(object), name)
}

// MaySome reports whether the user has a right on at least one name.
func (v *Visit) MaySome(verb core.Verb, object core.Object) bool {
	return v.User != nil && v.User.MaySome(string(verb), string(object))
}

// Readable returns the text for an empty list. A list leaves out objects that the user may not read. So only a user
// who may read all of them is told that there are none.
func (v *Visit) Readable(object core.Object, none show.Problem) show.Problem {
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
func (v *Visit) Query(name string) string { return v.Params.Get(name) }

// OldestFirst is the value of the parameter "order" that reverses a list.
const OldestFirst = "oldest"

// OldestFirst reports whether the reader has reversed the list.
func (v *Visit) OldestFirst() bool { return v.Params.Get("order") == OldestFirst }

// With returns the page's address with other parameters, as pairs of name and value. An empty value
// removes its parameter.
func (v *Visit) With(pairs ...any) string {
	return show.Address(v.Request.URL.Path, show.SetPairs(maps.Clone(v.Params), pairs))
}

// Paging has the addresses of a list's first and next page. An empty one does not exist.
type Paging struct{ First, Next string }

// More returns the data of the template "more". The parameter name holds the list's cursor.
func (v *Visit) More(name string, next any) (p Paging) {
	if v.Params.Get(name) != "" {
		p.First = v.With(name, "")
	}
	if cursor := show.TextOf(next); cursor != "" && cursor != "0" {
		p.Next = v.With(name, cursor)
	}
	return p
}

// Fragment renders a template that a file of templates/ defines.
func (v *Visit) Fragment(name string, data any) (template.HTML, error) {
	html, err := templates.Execute(name, data)
	return template.HTML(html), err
}

// OneEvent returns the first event of a query.
func (v *Visit) OneEvent(q client.Query) (e event.Recorded, found bool, err error) {
	q.Limit = 1
	r := v.OpenRead(q)
	defer r.Close()
	r.OnWarning(func(string) {}) // callers ask for an event that is left
	found = r.Next()
	return r.Event(), found, r.Err()
}
