package gateway

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
)

// maxWait is the longest time that a client may have to wait for an answer.
const maxWait = 25 * time.Second

// route is an action for the requests that match a method and a path.
type route struct {
	line         int
	method, path string   // as in site.yaml
	wildcards    []string // of the path

	// One of these is set, or only page and with.
	request, notify *eventType
	events          *blanks
	output          *blanks // the id of a run
	tunnel          *eventType
	account         string // an action such as login
	webhook         *webhookRoute
	// socket has a route for each type that the client of a WebSocket may send. events may be set too.
	socket map[string]*route
	// framesOf is the tunnel whose input this route takes. See addFrameRoutes.
	framesOf *route
	// maxBody is the limit of a body with files, in bytes. 0: the route takes no files.
	maxBody int64
	// raw takes the body as bytes, whatever its content type.
	raw bool

	page *page
	with []read
	// changes are keys, streams and runs on which the answers to requests in with depend.
	changes []read

	stream *blanks       // to which the event goes
	from   []source      // of fields that the client does not fill
	then   *blanks       // the path of a redirect
	wait   time.Duration // for an answer; 0: as long as the client is served
	form   *route        // whose page has the form; nil: none
	formAt string        // its path, as in site.yaml

	message *blanks    // for the page after the redirect
	reasons ownReasons // for wrong fields

	open  bool       // exempt from the guard
	allow *eventType // asked after the guard; nil: nobody

	checkboxes checkboxes // of the page at the same path
}

// pattern returns the route's pattern for http.ServeMux.
func (r *route) pattern() string {
	if r.path == "/" {
		return r.method + " /{$}" // the mux takes / for all paths
	}
	return r.method + " " + r.path
}

var (
	methods  = []string{"GET", "POST", "PUT", "PATCH", "DELETE"}
	wildcard = regexp.MustCompile(`\{([^{}]*?)(?:\.\.\.)?\}`)
)

// parseRoute returns nil if there is a fault that hides others.
func (l *loader) parseRoute(r reader, m member) *route {
	method, path, _ := strings.Cut(m.name, " ")
	if !slices.Contains(methods, method) || !strings.HasPrefix(path, "/") {
		r.fault(m.line, "%q must be a method and a path, such as GET /orders/{id}; the methods are %s", m.name, strings.Join(methods, ", "))
		return nil
	}
	if strings.HasPrefix(path, ownPath) {
		r.fault(m.line, "paths that begin with %s belong to the gateway", ownPath)
		return nil
	}
	made := &route{line: m.line, method: method, path: path}
	for _, found := range wildcard.FindAllStringSubmatch(path, -1) {
		if found[1] != "$" {
			made.wildcards = append(made.wildcards, found[1])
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
	if made.socket != nil {
		made.completeSocket()
	}
	for _, text := range made.faults(options) {
		r.fault(m.line, "%s: %s", m.name, text)
	}
	return made
}

// routeOptions read the options of a route.
var routeOptions = map[string]func(*loader, reader, *route, member){
	"page":     func(l *loader, r reader, made *route, m member) { made.page = l.pageOf(r, m) },
	"with":     func(l *loader, r reader, made *route, m member) { made.with = l.parseReads(r, m) },
	"changes":  func(l *loader, r reader, made *route, m member) { made.changes = l.parseChanges(r, m) },
	"request":  func(l *loader, r reader, made *route, m member) { made.request = l.site.typeOf(r.text(m)) },
	"notify":   func(l *loader, r reader, made *route, m member) { made.notify = l.site.typeOf(r.text(m)) },
	"events":   func(_ *loader, r reader, made *route, m member) { made.events = r.blanks(m) },
	"output":   func(_ *loader, r reader, made *route, m member) { made.output = r.blanks(m) },
	"stream":   func(_ *loader, r reader, made *route, m member) { made.stream = r.blanks(m) },
	"then":     func(_ *loader, r reader, made *route, m member) { made.then = r.blanks(m) },
	"message":  func(_ *loader, r reader, made *route, m member) { made.message = r.blanks(m) },
	"errors":   func(_ *loader, r reader, made *route, m member) { made.reasons = parseReasons(r, m) },
	"account":  parseAccountAction,
	"from":     func(_ *loader, r reader, made *route, m member) { made.from = parseSources(r, m) },
	"wait":     func(_ *loader, r reader, made *route, m member) { made.wait = r.duration(m, maxWait) },
	"form":     func(_ *loader, r reader, made *route, m member) { made.formAt = r.text(m) },
	"open":     func(_ *loader, r reader, made *route, m member) { made.open = r.flag(m) },
	"allow":    func(l *loader, r reader, made *route, m member) { made.allow = l.question(r, m.line, r.text(m)) },
	"socket":   (*loader).parseSocket,
	"tunnel":   func(l *loader, r reader, made *route, m member) { made.tunnel = l.site.typeOf(r.text(m)) },
	"max_body": (*loader).parseMaxBody,
	"raw":      func(_ *loader, r reader, made *route, m member) { made.raw = r.flag(m) },
}

// blanks reads a text with names in braces.
func (r reader) blanks(m member) *blanks {
	b := r.parseBlanks(m, r.text(m))
	return &b
}

func (r reader) parseBlanks(m member, text string) blanks {
	b, err := parseBlanks(text)
	if err != nil {
		r.fault(m.line, "%s: %v", m.name, err)
	}
	return b
}

// faults returns the mistakes of the options together.
func (r *route) faults(options []member) (faults []string) {
	fault := func(format string, args ...any) { faults = append(faults, fmt.Sprintf(format, args...)) }
	var actions []string
	given := map[string]bool{}
	for _, o := range options {
		given[o.name] = true
		if slices.Contains([]string{"request", "notify", "events", "output", "tunnel", "socket", "account"}, o.name) && (o.name != "events" || r.socket == nil) {
			actions = append(actions, o.name)
		}
	}
	switch {
	case len(actions) > 1:
		fault("has %s; choose one", strings.Join(actions, " and "))
	case len(actions) == 0 && !given["page"] && !given["with"]:
		fault("needs a page, a request, a notify or events")
	case len(actions) == 0 && r.method != "GET":
		fault("a page or with needs the method GET, unless there is a request")
	case r.socket != nil && (r.method != "GET" || given["page"]):
		fault("socket needs the method GET, and no page")
	case len(actions) > 0 && given["with"] && !given["page"]:
		fault("with needs page")
	case r.tunnel != nil && (r.method != "GET" || given["page"]):
		fault("tunnel needs the method GET, and no page")
	case given["max_body"] && (r.method == "GET" || r.request == nil):
		fault("max_body needs a request and a method other than GET, because the gateway keeps files only until their response")
	case r.output != nil && (r.method != "GET" || given["page"]):
		fault("output needs the method GET, and no page")
	case r.events != nil && r.method != "GET":
		fault("events needs the method GET")
	case r.method == "GET" && r.notify != nil, r.method == "GET" && r.request != nil && !r.request.isUnrecorded():
		fault("GET must change nothing, since other sites can make browsers send it: use POST, or a request with recorded: false")
	}
	for name, of := range map[string][]string{
		"message": {"then"}, "changes": {"with"}, "stream": {"request", "notify", "socket", "tunnel"}, "then": {"request", "notify", "account"}, "from": {"request", "notify", "page", "with", "socket", "tunnel", "output"},
		"wait": {"request"}, "raw": {"max_body"}, "form": {"request", "notify", "account"},
	} {
		if given[name] && !slices.ContainsFunc(of, func(o string) bool { return given[o] }) {
			fault("%s needs %s", name, strings.Join(of, " or "))
		}
	}
	if r.then != nil && !strings.HasPrefix(r.then.text, "/") || r.then != nil && len(r.then.text) > 1 && strings.ContainsAny(r.then.text[1:2], `/\\`) {
		fault("then must be a path of this site")
	}
	if given["page"] && given["then"] || given["page"] && given["notify"] {
		fault("page cannot be combined with then or notify")
	}
	slices.Sort(faults) // they came in map order
	return append(faults, r.typeFaults()...)
}

// typeFaults returns where the route does not fit the types and names that it uses.
func (r *route) typeFaults() (faults []string) {
	if r.socket != nil {
		return r.socketFaults()
	}
	t, kind := r.notify, event.KindNotification
	if r.request != nil {
		t, kind = r.request, event.KindRequest
	}
	if r.tunnel != nil {
		t, kind = r.tunnel, event.KindTunnel
	}
	if t != nil && t.checks != nil && t.checks.Kind() != kind {
		faults = append(faults, fmt.Sprintf("%s is a %s in %s, not a %s", t.name, t.checks.Kind(), typesFile, kind))
	}
	var used []string
	for _, b := range []*blanks{r.stream, r.events, r.output} {
		if b != nil {
			used = append(used, b.names...)
		}
	}
	for _, read := range slices.Concat(r.with, r.changes) {
		used = append(used, read.at.names...)
	}
	known := slices.Clone(r.wildcards)
	for _, s := range r.from {
		known = append(known, s.field)
		if s.isCredential() && t != nil && !t.isUnrecorded() {
			faults = append(faults, fmt.Sprintf("the header %s would put credentials into the history; let a guard read it", s.name))
		}
	}
	for _, name := range used {
		if !slices.Contains(known, name) && (t == nil || !t.takes(name)) {
			faults = append(faults, fmt.Sprintf("{%s} must be in the path or under from", name))
		}
	}
	for _, name := range known {
		if t != nil && !t.takes(name) && !slices.Contains(used, name) {
			faults = append(faults, fmt.Sprintf("%s does not have the field %s", t.name, name))
		}
	}
	return faults
}

// findForm finds the page with a route's form: at the path under form, or else at the route's own. A
// client that sends a wrong form gets this page, so the page must admit all users of the route.
func (l *loader) findForm(r reader, of *route) {
	path := cmp.Or(of.formAt, of.path)
	i := slices.IndexFunc(l.site.routes, func(other *route) bool {
		return other.method == "GET" && other.path == path && other.page != nil
	})
	reason := ""
	if i < 0 || of.method == "GET" {
		reason = "the form must be on the page of a GET route, and be sent by another method"
	} else if form := l.site.routes[i]; slices.ContainsFunc(form.wildcards, func(name string) bool { return !slices.Contains(of.wildcards, name) }) {
		reason = "its path has placeholders that this route's path lacks"
	} else if of.open && !form.open && l.site.guard != nil || form.allow != nil && form.allow != of.allow {
		reason = "it admits fewer users than this route; give both the same open and allow"
	} else {
		of.form = form
	}
	if reason != "" && of.formAt != "" {
		r.fault(of.line, "form: GET %s: %s", path, reason)
	}
}
