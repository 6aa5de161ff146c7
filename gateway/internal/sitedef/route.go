package sitedef

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/reasons"
	"github.com/edri-io/edri/gateway/internal/templates"
)

// maxWait is the longest time that a client may have to wait for an answer.
const maxWait = 25 * time.Second

// Route is an action for the requests that match a method and a path.
type Route struct {
	line         int
	Method, Path string   // as in site.yaml
	Wildcards    []string // of the path

	// One of these is set, or only Page and With.
	Request, Notify *eventdata.Type
	Events          *Placeholders
	Output          *Placeholders // the id of a run
	Blob            *Placeholders // the id of a blob
	Tunnel          *eventdata.Type
	Account         string // an action such as login
	Webhook         *Webhook
	// Socket has a route for each type that the client of a WebSocket may send. Events may be set too.
	Socket map[string]*Route
	// FramesOf is the tunnel whose input this route takes. See addFrameRoutes.
	FramesOf *Route
	// MaxBody is the limit of a body with files, in bytes. 0: the route takes no files.
	MaxBody int64
	// Raw takes the body as bytes, whatever its content type.
	Raw bool

	Page *templates.Page
	With []Read
	// Changes are keys, streams and runs on which the answers to requests in with depend.
	Changes []Read

	Stream *Placeholders // to which the event goes
	From   []Source      // of fields that the client does not fill
	Then   *Placeholders // the path of a redirect
	Wait   time.Duration // for an answer; 0: as long as the client is served
	Form   *Route        // whose page has the form; nil: none
	formAt string        // its path, as in site.yaml

	Message *Placeholders  // for the page after the redirect
	Reasons reasons.Custom // for wrong fields

	Open  bool            // exempt from the guard
	Allow *eventdata.Type // asked after the guard; nil: nobody

	Checkboxes templates.Checkboxes // of the page at the same path
}

// Pattern returns the route's pattern for http.ServeMux.
func (rt *Route) Pattern() string {
	if rt.Path == "/" {
		return rt.Method + " /{$}" // the mux takes / for all paths
	}
	return rt.Method + " " + rt.Path
}

var (
	// Methods are the methods that a route may have.
	Methods = []string{"GET", "POST", "PUT", "PATCH", "DELETE"}
	// Wildcard matches a placeholder in a path. Its group is the name.
	Wildcard = regexp.MustCompile(`\{([^{}]*?)(?:\.\.\.)?\}`)
)

// parseRoute returns nil if there is a fault that hides others.
func (l *loader) parseRoute(r reader, m member) *Route {
	method, path, _ := strings.Cut(m.name, " ")
	if !slices.Contains(Methods, method) || !strings.HasPrefix(path, "/") {
		r.fault(m.line, "%q must be a method and a path, such as GET /orders/{id}; the methods are %s", m.name, strings.Join(Methods, ", "))
		return nil
	}
	if strings.HasPrefix(path, OwnPath) {
		r.fault(m.line, "paths that begin with %s belong to the gateway", OwnPath)
		return nil
	}
	made := &Route{line: m.line, Method: method, Path: path}
	for _, found := range Wildcard.FindAllStringSubmatch(path, -1) {
		if found[1] != "$" {
			made.Wildcards = append(made.Wildcards, found[1])
		}
	}
	if isWebhook(m) {
		l.parseWebhook(r, made, m)
		return made
	}
	options := r.members(m.value, append(slices.Sorted(maps.Keys(routeOptions)), "webhook")...)
	for _, option := range options {
		routeOptions[option.name](l, r, made, option)
	}
	if made.Socket != nil {
		made.completeSocket()
	}
	for _, text := range made.faults(options) {
		r.fault(m.line, "%s: %s", m.name, text)
	}
	return made
}

// routeOptions read the options of a route.
var routeOptions = map[string]func(*loader, reader, *Route, member){
	"page":     func(l *loader, r reader, made *Route, m member) { made.Page = l.pageOf(r, m) },
	"with":     func(l *loader, r reader, made *Route, m member) { made.With = l.parseReads(r, m) },
	"changes":  func(l *loader, r reader, made *Route, m member) { made.Changes = l.parseChanges(r, m) },
	"request":  func(l *loader, r reader, made *Route, m member) { made.Request = l.site.TypeOf(r.text(m)) },
	"notify":   func(l *loader, r reader, made *Route, m member) { made.Notify = l.site.TypeOf(r.text(m)) },
	"events":   func(_ *loader, r reader, made *Route, m member) { made.Events = r.placeholders(m) },
	"output":   func(_ *loader, r reader, made *Route, m member) { made.Output = r.placeholders(m) },
	"blob":     func(_ *loader, r reader, made *Route, m member) { made.Blob = r.placeholders(m) },
	"stream":   func(_ *loader, r reader, made *Route, m member) { made.Stream = r.placeholders(m) },
	"then":     func(_ *loader, r reader, made *Route, m member) { made.Then = r.placeholders(m) },
	"message":  func(_ *loader, r reader, made *Route, m member) { made.Message = r.placeholders(m) },
	"errors":   func(_ *loader, r reader, made *Route, m member) { made.Reasons = parseReasons(r, m) },
	"account":  parseAccountAction,
	"from":     func(_ *loader, r reader, made *Route, m member) { made.From = parseSources(r, m) },
	"wait":     func(_ *loader, r reader, made *Route, m member) { made.Wait = r.duration(m, maxWait) },
	"form":     func(_ *loader, r reader, made *Route, m member) { made.formAt = r.text(m) },
	"open":     func(_ *loader, r reader, made *Route, m member) { made.Open = r.flag(m) },
	"allow":    func(l *loader, r reader, made *Route, m member) { made.Allow = l.question(r, m.line, r.text(m)) },
	"socket":   (*loader).parseSocket,
	"tunnel":   func(l *loader, r reader, made *Route, m member) { made.Tunnel = l.site.TypeOf(r.text(m)) },
	"max_body": (*loader).parseMaxBody,
	"raw":      func(_ *loader, r reader, made *Route, m member) { made.Raw = r.flag(m) },
}

// placeholders reads a text with names in braces.
func (r reader) placeholders(m member) *Placeholders {
	b := r.parsePlaceholders(m, r.text(m))
	return &b
}

func (r reader) parsePlaceholders(m member, text string) Placeholders {
	b, err := parsePlaceholders(text)
	if err != nil {
		r.fault(m.line, "%s: %v", m.name, err)
	}
	return b
}

// faults returns the mistakes of the options together.
func (rt *Route) faults(options []member) (faults []string) {
	fault := func(format string, args ...any) { faults = append(faults, fmt.Sprintf(format, args...)) }
	var actions []string
	given := map[string]bool{}
	for _, o := range options {
		given[o.name] = true
		if slices.Contains([]string{"request", "notify", "events", "output", "blob", "tunnel", "socket", "account"}, o.name) && (o.name != "events" || rt.Socket == nil) {
			actions = append(actions, o.name)
		}
	}
	switch {
	case len(actions) > 1:
		fault("has %s; choose one", strings.Join(actions, " and "))
	case len(actions) == 0 && !given["page"] && !given["with"]:
		fault("needs a page, a request, a notify or events")
	case len(actions) == 0 && rt.Method != "GET":
		fault("a page or with needs the method GET, unless there is a request")
	case rt.Socket != nil && (rt.Method != "GET" || given["page"]):
		fault("socket needs the method GET, and no page")
	case len(actions) > 0 && given["with"] && !given["page"]:
		fault("with needs page")
	case rt.Tunnel != nil && (rt.Method != "GET" || given["page"]):
		fault("tunnel needs the method GET, and no page")
	case given["max_body"] && (rt.Method == "GET" || rt.Request == nil):
		fault("max_body needs a request and a method other than GET, because the gateway keeps files only until their response")
	case rt.Output != nil && (rt.Method != "GET" || given["page"]):
		fault("output needs the method GET, and no page")
	case rt.Blob != nil && (rt.Method != "GET" || given["page"]):
		fault("blob needs the method GET, and no page")
	case rt.Blob != nil && !strings.Contains(rt.Blob.Text, "/"):
		fault("blob must be an id, which is a name, a slash and a hash, such as reports/{id}/{hash}; a placeholder cannot hold a slash")
	case rt.Events != nil && rt.Method != "GET":
		fault("events needs the method GET")
	case rt.Method == "GET" && rt.Notify != nil, rt.Method == "GET" && rt.Request != nil && !rt.Request.IsUnrecorded():
		fault("GET must change nothing, since other sites can make browsers send it: use POST, or a request with recorded: false")
	}
	for name, of := range map[string][]string{
		"message": {"then"}, "changes": {"with"}, "stream": {"request", "notify", "socket", "tunnel"}, "then": {"request", "notify", "account"}, "from": {"request", "notify", "page", "with", "socket", "tunnel", "output", "blob"},
		"wait": {"request"}, "raw": {"max_body"}, "form": {"request", "notify", "account"},
	} {
		if given[name] && !slices.ContainsFunc(of, func(o string) bool { return given[o] }) {
			fault("%s needs %s", name, strings.Join(of, " or "))
		}
	}
	if rt.Then != nil && !strings.HasPrefix(rt.Then.Text, "/") || rt.Then != nil && len(rt.Then.Text) > 1 && strings.ContainsAny(rt.Then.Text[1:2], `/\\`) {
		fault("then must be a path of this site")
	}
	if given["page"] && given["then"] || given["page"] && given["notify"] {
		fault("page cannot be combined with then or notify")
	}
	slices.Sort(faults) // they came in map order
	return append(faults, rt.typeFaults()...)
}

// typeFaults returns where the route does not fit the types and names that it uses.
func (rt *Route) typeFaults() (faults []string) {
	if rt.Socket != nil {
		return rt.socketFaults()
	}
	t, kind := rt.Notify, event.KindNotification
	if rt.Request != nil {
		t, kind = rt.Request, event.KindRequest
	}
	if rt.Tunnel != nil {
		t, kind = rt.Tunnel, event.KindTunnel
	}
	if t != nil && t.Checks != nil && t.Checks.Kind() != kind {
		faults = append(faults, fmt.Sprintf("%s is a %s in %s, not a %s", t.Name, t.Checks.Kind(), TypesFile, kind))
	}
	var used []string
	for _, b := range []*Placeholders{rt.Stream, rt.Events, rt.Output, rt.Blob} {
		if b != nil {
			used = append(used, b.names...)
		}
	}
	for _, read := range slices.Concat(rt.With, rt.Changes) {
		used = append(used, read.At.names...)
	}
	known := slices.Clone(rt.Wildcards)
	for _, s := range rt.From {
		known = append(known, s.field)
		if s.isCredential() && t != nil && !t.IsUnrecorded() {
			faults = append(faults, fmt.Sprintf("the header %s would put credentials into the history; let a guard read it", s.Name))
		}
	}
	for _, name := range used {
		if !slices.Contains(known, name) && (t == nil || !t.Takes(name)) {
			faults = append(faults, fmt.Sprintf("{%s} must be in the path or under from", name))
		}
	}
	for _, name := range known {
		if t != nil && !t.Takes(name) && !slices.Contains(used, name) {
			faults = append(faults, fmt.Sprintf("%s does not have the field %s", t.Name, name))
		}
	}
	return faults
}

// findForm finds the page with a route's form: at the path under form, or else at the route's own. A
// client that sends a wrong form gets this page, so the page must admit all users of the route.
func (l *loader) findForm(r reader, of *Route) {
	path := cmp.Or(of.formAt, of.Path)
	i := slices.IndexFunc(l.site.Routes, func(other *Route) bool {
		return other.Method == "GET" && other.Path == path && other.Page != nil
	})
	reason := ""
	if i < 0 || of.Method == "GET" {
		reason = "the form must be on the page of a GET route, and be sent by another method"
	} else if form := l.site.Routes[i]; slices.ContainsFunc(form.Wildcards, func(name string) bool { return !slices.Contains(of.Wildcards, name) }) {
		reason = "its path has placeholders that this route's path lacks"
	} else if of.Open && !form.Open && l.site.Guard != nil || form.Allow != nil && form.Allow != of.Allow {
		reason = "it admits fewer users than this route; give both the same open and allow"
	} else {
		of.Form = form
	}
	if reason != "" && of.formAt != "" {
		r.fault(of.line, "form: GET %s: %s", path, reason)
	}
}

// FormMethods are the methods that a form may name. GET is not among them: it skips the check of origins.
var FormMethods = []string{http.MethodPut, http.MethodPatch, http.MethodDelete}

// parseMaxBody reads the option that lets a route take files.
func (l *loader) parseMaxBody(r reader, made *Route, m member) {
	size, err := event.ParseSize(r.text(m))
	if err != nil || size <= 0 {
		r.fault(m.line, "max_body must be a size, such as 20MiB or 5GiB")
	}
	made.MaxBody, l.site.TakesFiles = size, true
}

// Sends returns the type of the route's event, or nil.
func (rt *Route) Sends() *eventdata.Type {
	switch {
	case rt.Request != nil:
		return rt.Request
	case rt.Tunnel != nil:
		return rt.Tunnel
	}
	return rt.Notify
}

// TakesWebSocket reports whether a client may upgrade the route's request. The route may be nil.
func (rt *Route) TakesWebSocket() bool { return rt != nil && (rt.Socket != nil || rt.Tunnel != nil) }

// IsLive reports whether the route's page has live blocks. A page that answers a request is never live.
func (rt *Route) IsLive() bool {
	return rt.Method == http.MethodGet && rt.Request == nil && rt.Page != nil && rt.Page.Blocks.Any()
}

// IsEndless reports whether the answer to a request has no time limit. It is a blob, or a stream of events: of a
// route with events or output, or of the live blocks of a page.
func (rt *Route) IsEndless(r *http.Request) bool {
	return rt.Events != nil || rt.Output != nil || rt.Blob != nil || rt.TakesWebSocket() || rt.IsLive() && headers.IsEventSource(r)
}

// IsCacheable reports whether events announce every change of the route's page. Runs and responses can
// change without one.
func (rt *Route) IsCacheable() bool {
	return len(rt.With) > 0 &&
		!slices.ContainsFunc(rt.With, func(r Read) bool { return r.Kind == "run" || r.Kind == "request" && len(rt.Changes) == 0 })
}

// DescribedPath returns the path without the marks that only http.ServeMux knows.
func (rt *Route) DescribedPath() string {
	return strings.ReplaceAll(strings.ReplaceAll(rt.Path, "{$}", ""), "...}", "}")
}

// PathOf returns the route's path with the values of its wildcards.
func (rt *Route) PathOf(given eventdata.Fields) string {
	path := Wildcard.ReplaceAllStringFunc(rt.Path, func(found string) string {
		if found == "{$}" {
			return ""
		}
		segments := strings.Split(given.Text(strings.Trim(found, "{.}")), "/")
		for i, s := range segments {
			segments[i] = url.PathEscape(s)
		}
		return strings.Join(segments, "/")
	})
	return "/" + strings.TrimLeft(path, "/") // two slashes would lead to another hostname
}
