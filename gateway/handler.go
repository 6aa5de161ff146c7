package gateway

import (
	"crypto/rand"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/klauspost/compress/gzhttp"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/accounts"
	"github.com/edri-io/edri/gateway/internal/cors"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/live"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/ratelimit"
	"github.com/edri-io/edri/gateway/internal/receive"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/gateway/internal/spool"
	"github.com/edri-io/edri/internal/base/linger"
	"github.com/edri-io/edri/internal/base/remote"
	"github.com/edri-io/edri/internal/base/secrets"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/spans"
)

// Options configure a Handler. The zero value is the default.
type Options struct {
	// Logger gets the details of errors, which clients do not see. Default: none.
	Logger *slog.Logger
	// Rate limits the requests per second from one address, or from one IPv6 /64 network. 0 means no limit.
	Rate int
	// TrustedProxies are addresses and networks with commas between them, such as "127.0.0.1,10.0.0.0/8".
	// For their requests, Rate counts the client in X-Forwarded-For. Default: none, so all clients of a
	// proxy share its address.
	TrustedProxies string
	// Develop turns on development mode. After each change, Follow also applies types.yaml, restarts the
	// workers of site.yaml and reloads live pages. Browsers see the site's mistakes, and the details of errors.
	Develop bool
	// Spool is the folder for uploaded files. Default: $TMPDIR, or else /var/tmp.
	Spool string
	// SpoolQuota limits the bytes of all files in the spool. An upload that does not fit gets 507. Default: 10 GiB.
	SpoolQuota int64
	// SpoolReserve is how many bytes of the spool's disk must stay free. The default and minimum is 2 GiB, or
	// a tenth of the disk if that is less.
	SpoolReserve int64
	// Secrets is the folder with the secrets that webhooks name. Default: none, so webhooks get 503.
	Secrets string
	// Alarms is told of each route that keeps refusing webhooks. Default: they are only logged.
	Alarms Alarms
}

// Handler serves the site in a folder. It is safe for concurrent use. Call Close when done.
type Handler struct {
	dir     string
	client  *client.Client
	logger  *slog.Logger
	rate    *ratelimit.Limiter
	logins  *accounts.Limiter
	serving atomic.Pointer[servedSite]
	// mistakes replace the whole site in development mode.
	mistakes atomic.Pointer[mistakes]
	develops bool
	tasks    *tasks
	spool    *spool.Spool
	secrets  secrets.Dir
	// recheckInterval is how often the guard is asked about the client of a session.
	recheckInterval time.Duration
	// unreadTime is how long the spool keeps files that no handler reads.
	unreadTime time.Duration
	// lateOffers has the *offer of each open request of a route with wait, by its event.Position.
	lateOffers *sync.Map
	credential *credentialWatch

	webhookAlarms *webhookAlarms

	mu     sync.Mutex
	hub    *live.Hub // nil: no client has needed it
	pages  *live.Cache[*renderedPage]
	closed bool
}

// servedSite is a version of the site.
type servedSite struct {
	*Handler
	loaded *Site
	site   *sitedef.Site // of loaded
	mux    *http.ServeMux
	routes map[string]*sitedef.Route // by pattern
	rules  rules
	guards guardCache
	// applied has the times when unrecorded types were last seen in the cluster, by name.
	applied    sync.Map
	reporter   warnings.Reporter
	refusals   sync.Map    // when noteRefusal last logged, by route and status
	hasBuckets atomic.Bool // see createBuckets
	// bucketErrors has the error code that createBuckets last logged, by bucket.
	bucketErrors sync.Map
}

// Open returns a handler for the site in a folder. The caller owns the client, and closes it after the
// handler. If files have mistakes, the error is Faults.
func Open(c *client.Client, dir string, o Options) (*Handler, error) {
	rate, err := ratelimit.New(o.Rate, o.TrustedProxies)
	if err != nil {
		return nil, err
	}
	site, err := Load(dir)
	if err != nil && !o.Develop {
		return nil, err
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	h := &Handler{
		dir: dir, client: c, logger: o.Logger, rate: rate, logins: accounts.NewLimiter(), develops: o.Develop,
		tasks: newTasks(), spool: newSpool(o), recheckInterval: keepAnswer, unreadTime: laterTime, secrets: secrets.Dir(o.Secrets),
		webhookAlarms: newWebhookAlarms(o.Alarms), credential: new(credentialWatch), lateOffers: new(sync.Map),
	}
	if err != nil {
		site = &Site{def: sitedef.Site{Origins: cors.New()}}
		h.mistakes.Store(&mistakes{err})
	}
	h.serve(site)
	return h, nil
}

// Site returns the version of the site that is served.
func (h *Handler) Site() *Site { return h.serving.Load().loaded }

// serve switches new requests to a version of the site.
func (h *Handler) serve(loaded *Site) {
	site := &loaded.def
	s := &servedSite{Handler: h, loaded: loaded, site: site, mux: http.NewServeMux(), guards: newGuardCache()}
	// Each version has its own logger, so that it repeats the warnings that are logged only once.
	s.reporter = warnings.Reporter{Logger: slog.New(h.logger.Handler()), Silence: site.Silence}
	var retire func()
	s.rules, retire = h.rulesFor(site, h.serving.Load())
	defer retire()
	s.routes = map[string]*sitedef.Route{}
	for _, rt := range site.Routes {
		s.routes[rt.Pattern()] = rt
		s.handle(rt.Pattern(), rt.Open, rt.Allow, rt.IsEndless, func(x *exchange) error { return x.follow(rt) })
	}
	for _, a := range site.Assets {
		s.handle(a.Pattern(), a.Open, nil, a.IsKept, func(x *exchange) error { return a.Serve(x.w, x.staticRequest()) })
	}
	s.handle("GET "+laterPath+"{position}/{ticket}", true, nil, never, (*exchange).later)
	s.mux.HandleFunc("GET "+scriptPath, live.ServeScript)
	s.mux.HandleFunc("GET "+tunnelScriptPath, serveTunnelScript)
	s.mux.HandleFunc(anyPattern, s.refuse)
	if site.Docs {
		s.handleDocs()
	}
	s.checkSecrets()
	h.serving.Store(s)
}

// anyPattern matches the requests that no other pattern does.
const anyPattern = "/"

// refuse answers a request that no route takes.
func (s *servedSite) refuse(w http.ResponseWriter, r *http.Request) {
	var allowed []string
	for _, method := range append([]string{http.MethodHead}, sitedef.Methods...) {
		other := *r
		other.Method = method
		if _, pattern := s.mux.Handler(&other); pattern != anyPattern {
			allowed = append(allowed, method)
		}
	}
	x := s.newExchange(w, r)
	if len(allowed) == 0 {
		x.fail(event.Errorf(event.CodeNotFound, "there is nothing at this path"))
		return
	}
	w.Header().Set("Allow", strings.Join(allowed, ", "))
	x.fail(problems.Refusal{Status: http.StatusMethodNotAllowed, Detail: "this path allows only " + strings.Join(allowed, ", ")})
}

// Close ends the event streams and WebSockets that browsers have open, and gives handlers 5 s to read uploaded
// files. Afterwards uploads get 503. Other requests are served as before.
func (h *Handler) Close() {
	h.tasks.close()
	h.webhookAlarms.clearAll()
	h.mu.Lock()
	hub := h.hub
	h.closed = true
	h.mu.Unlock()
	if hub != nil {
		hub.Close()
	}
}

// never is for patterns whose answers may all be compressed.
func never(*http.Request) bool { return false }

// handle adds a pattern. Its requests pass the guard, unless it is open, and then allow. direct reports
// whether an answer must not be compressed here: it is an event stream, or is compressed already.
func (s *servedSite) handle(pattern string, open bool, allow *eventdata.Type, direct func(*http.Request) bool, f func(*exchange) error) {
	answer := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if spans.On() {
			nameSpan(r, pattern)
		}
		x := s.newExchange(w, r)
		defer x.end()
		passed, err := x.pass(open, allow)
		if err == nil && passed {
			err = f(x)
		}
		if err != nil {
			x.fail(err)
		}
	})
	wrap, _ := gzhttp.NewWrapper(gzhttp.MinSize(limits.MinCompressed)) // its options are valid
	compressed := wrap(answer)
	_ = sitedef.AddPattern(s.mux, pattern, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { // Load has tried it
		switch {
		case len(r.Header["Accept-Encoding"]) == 0 || direct(r):
			answer(w, r)
		case r.Method == http.MethodHead: // gzhttp would not compress it, and so give it other headers than GET
			get := *r
			get.Method = http.MethodGet
			wrap(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { answer(w, r) }))(w, &get)
		default:
			compressed(w, r)
		}
	}))
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) { linger.Serve(w, r, h.answer) }

func (h *Handler) answer(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header[headers.RequestID] = []string{rand.Text()}
	header["X-Content-Type-Options"] = headers.NoSniff
	s := h.serving.Load()
	limit := s.bodyLimit(r)
	if r.Body != http.NoBody {
		// This comes before any refusal, because net/http reads the rest of a body before it answers.
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(limits.BodyTime)) // not every writer has deadlines
		r.Body = http.MaxBytesReader(w, r.Body, limit)
	}
	if spans.On() {
		t, within := s.startSpan(w, r)
		defer t.end()
		w, r = t, within
	}
	if m := h.mistakes.Load(); m != nil {
		m.show(w)
		return
	}
	s.site.Origins.Share(header, r) // errors too
	switch err := s.admit(r, limit); {
	case err != nil:
		s.newExchange(w, r).fail(err)
	case cors.IsPreflight(r):
		cors.AnswerPreflight(w, r)
	default:
		s.dispatch(w, r)
	}
}

// admit makes the checks that need neither a route nor the cluster.
func (s *servedSite) admit(r *http.Request, bodyLimit int64) error {
	switch {
	case strings.ContainsFunc(r.URL.Path, unicode.IsControl) || hasDots(r.URL.Path):
		return problems.Refusal{Status: http.StatusBadRequest, Detail: `the path must not contain a control character or the segments "." and ".."`}
	case r.Header.Get("Content-Encoding") != "":
		return receive.ErrMedia
	case r.ContentLength > bodyLimit:
		return event.TooLarge("body in bytes", r.ContentLength, bodyLimit)
	case !s.site.Origins.Allow(r):
		return cors.Refusal(r)
	case headers.IsWebSocket(r) && !s.routeOf(r).TakesWebSocket():
		return problems.Refusal{Status: http.StatusBadRequest, Detail: "this path takes no WebSocket: its route has neither socket nor tunnel"}
	case !s.rate.Allows(r):
		s.warnOfUnnamedProxy(r, "one rate")
		return errRate
	}
	return nil
}

// warnOfUnnamedProxy warns if a request comes from a proxy whose clients the gateway cannot tell apart.
func (s *servedSite) warnOfUnnamedProxy(r *http.Request, shared string) {
	if len(s.rate.Proxies) == 0 && len(r.Header[remote.ForwardedFor]) > 0 {
		s.reporter.Once(shared).Warn(warnings.UntrustedProxy, "all clients of a proxy share "+shared+": name the proxy in --trusted-proxies or gateway-trusted-proxies", "proxy", remote.Address(r.RemoteAddr))
	}
}

func hasDots(path string) bool {
	for part := range strings.SplitSeq(path, "/") {
		if part == "." || part == ".." {
			return true
		}
	}
	return false
}

var (
	errRate        = problems.Refusal{Status: http.StatusTooManyRequests, Detail: "too many requests from this address; try again in a second"}
	errConnections = problems.Refusal{Status: http.StatusTooManyRequests, Detail: "too many connections from this address; close some of them"}
)

// routeOf returns the route that matches a request, or nil.
func (s *servedSite) routeOf(r *http.Request) *sitedef.Route {
	_, pattern := s.mux.Handler(r)
	return s.routes[pattern]
}
