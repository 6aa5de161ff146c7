package console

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
	"github.com/edri-io/edri/server/explain"
)

// Shared is what all visits of one console have in common.
type Shared struct {
	Catalog *Catalog

	memos memos
}

// visit is one request. A page's template gets it as $.
type visit struct {
	ctx     context.Context
	shared  *Shared
	request *http.Request
	query   url.Values
	client  *client.Client
	user    *explain.User // nil until the user is identified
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

// newVisit returns the visit of a request. The caller sets its client and its user.
func (s *Shared) newVisit(ctx context.Context, r *http.Request) *visit {
	return &visit{ctx: ctx, shared: s, request: r, query: withPlainQuantities(r.URL.Query())}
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

func (v *visit) oneEvent(q client.Query) (e event.Recorded, found bool, err error) {
	q.Limit = 1
	r := v.openRead(q)
	defer r.Close()
	r.OnWarning(func(string) {}) // callers ask for an event that is left
	found = r.Next()
	return r.Event(), found, r.Err()
}
