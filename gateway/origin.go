package gateway

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
)

const (
	// anyOrigin under cors lets every origin read, without cookies.
	anyOrigin = "*"
	// preflightSeconds is how long a browser may cache the answer to a preflight.
	preflightSeconds = "600"

	exposeHeaders = "Access-Control-Expose-Headers"
	requestMethod = "Access-Control-Request-Method"
)

// originForm is an origin as browsers send it. Any other spelling would never match.
var originForm = regexp.MustCompile(`^[a-z][a-z0-9+.-]*://([a-z0-9_.-]+|\[[0-9a-f:]+\])(:[0-9]+)?$`)

// origins decides which pages of other origins may use a site. One list serves both CORS, which lets
// them read, and the protection from forged requests, which keeps all others from writing.
type origins struct {
	listed []string
	writes *http.CrossOriginProtection
}

func newOrigins() origins { return origins{writes: http.NewCrossOriginProtection()} }

// add lists an origin, or "*". It reports whether the origin is valid.
func (o *origins) add(origin string) bool {
	o.listed = append(o.listed, origin)
	return origin == anyOrigin || originForm.MatchString(origin) && o.writes.AddTrustedOrigin(origin) == nil
}

// parseOrigins reads the list cors of site.yaml.
func (l *loader) parseOrigins(r reader, m member) {
	for _, origin := range r.texts(m) {
		if !l.site.origins.add(origin) {
			r.fault(m.line, `cors: %q must be "*" or an origin in lowercase without a path, such as https://app.example.com`, origin)
		}
	}
}

// allow reports whether the origin of a request may make it, or may make the one that a preflight announces.
func (o *origins) allow(r *http.Request) bool {
	switch {
	case isPreflight(r):
		method := r.Header.Get(requestMethod)
		return slices.Contains(o.listed, r.Header.Get("Origin")) ||
			slices.Contains(o.listed, anyOrigin) && (method == http.MethodGet || method == http.MethodHead)
	case isWebSocket(r): // a GET, but it could write
		write := *r
		write.Method = http.MethodPost
		r = &write
	}
	if o.writes.Check(r) == nil {
		return true
	}
	// A proxy may have changed Host. A page of another origin cannot forge this header: it would need a preflight.
	host, _, _ := strings.Cut(r.Header.Get("X-Forwarded-Host"), ",")
	sent := *r
	sent.Host = strings.TrimSpace(host)
	return sent.Host != "" && o.writes.Check(&sent) == nil
}

// originRefusal says why allow has refused a request. Over plain HTTP, browsers do not say whether the
// origin is the same. Only Host tells then, which nginx replaces by default.
func originRefusal(r *http.Request) error {
	detail := "the request comes from another origin, which site.yaml does not list under cors"
	if r.Header.Get("Sec-Fetch-Site") == "" {
		detail += "; or a proxy has changed the header Host, and must pass it on or set X-Forwarded-Host"
	}
	return refusal{http.StatusForbidden, detail}
}

// share adds the headers that let a script of the request's origin read the answer.
func (o *origins) share(h http.Header, r *http.Request) {
	if len(o.listed) == 0 {
		return
	}
	h.Add("Vary", "Origin")
	switch origin := r.Header.Get("Origin"); {
	case slices.Contains(o.listed, origin):
		h.Set("Access-Control-Allow-Origin", origin)
		h.Set("Access-Control-Allow-Credentials", "true")
	case origin != "" && slices.Contains(o.listed, anyOrigin):
		h.Set("Access-Control-Allow-Origin", anyOrigin)
	default:
		return
	}
	h.Set(exposeHeaders, requestID+", "+replayed+", ETag, Location, Retry-After, "+challenge)
}

func isPreflight(r *http.Request) bool {
	return r.Method == http.MethodOptions && r.Header.Get(requestMethod) != ""
}

// answerPreflight agrees to a preflight that allow has accepted. The guard is not asked: browsers send
// no credentials with a preflight.
func answerPreflight(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Access-Control-Allow-Methods", r.Header.Get(requestMethod))
	h["Access-Control-Allow-Headers"] = r.Header["Access-Control-Request-Headers"]
	h.Set("Access-Control-Max-Age", preflightSeconds)
	w.WriteHeader(http.StatusNoContent)
}

func isWebSocket(r *http.Request) bool {
	return slices.ContainsFunc(r.Header["Upgrade"], func(to string) bool { return strings.Contains(strings.ToLower(to), "websocket") })
}
