package cors

import (
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/problems"
)

const (
	// anyOrigin under cors lets every origin read, without cookies.
	anyOrigin = "*"
	// preflightSeconds is how long a browser may cache the answer to a preflight.
	preflightSeconds = "600"
	requestMethod    = "Access-Control-Request-Method"
)

// originForm is an origin as browsers send it. Any other spelling would never match.
var originForm = regexp.MustCompile(`^[a-z][a-z0-9+.-]*://([a-z0-9_.-]+|\[[0-9a-f:]+\])(:[0-9]+)?$`)

// Origins decides which pages of other origins may use a site. One list serves both CORS, which lets
// them read, and the protection from forged requests, which keeps all others from writing.
type Origins struct {
	listed []string
	writes *http.CrossOriginProtection
}

// New returns a list that allows no other origin.
func New() Origins { return Origins{writes: http.NewCrossOriginProtection()} }

// Add lists an origin, or "*". It reports whether the origin is valid.
func (o *Origins) Add(origin string) bool {
	o.listed = append(o.listed, origin)
	return origin == anyOrigin || originForm.MatchString(origin) && o.writes.AddTrustedOrigin(origin) == nil
}

// Allow reports whether the origin of a request may make it, or may make the one that a preflight announces.
func (o *Origins) Allow(r *http.Request) bool {
	switch {
	case IsPreflight(r):
		method := r.Header.Get(requestMethod)
		return slices.Contains(o.listed, r.Header.Get("Origin")) ||
			slices.Contains(o.listed, anyOrigin) && (method == http.MethodGet || method == http.MethodHead)
	case headers.IsWebSocket(r): // a GET, but it could write
		write := *r
		write.Method = http.MethodPost
		r = &write
	}
	if o.writes.Check(r) == nil {
		return true
	}
	// A proxy may have changed Host. A page of another origin cannot forge this header: it would need a preflight.
	hostname, _, _ := strings.Cut(r.Header.Get("X-Forwarded-Host"), ",")
	sent := *r
	sent.Host = strings.TrimSpace(hostname)
	return sent.Host != "" && o.writes.Check(&sent) == nil
}

// Refusal says why allow has refused a request. Over plain HTTP, browsers do not say whether the
// origin is the same. Only Host tells then, which nginx replaces by default.
func Refusal(r *http.Request) error {
	detail := "the request comes from another origin, which site.yaml does not list under cors"
	if r.Header.Get("Sec-Fetch-Site") == "" {
		detail += "; or a proxy has changed the header Host, and must pass it on or set X-Forwarded-Host"
	}
	return problems.Refusal{Status: http.StatusForbidden, Detail: detail}
}

// Share adds the headers that let a script of the request's origin read the answer.
func (o *Origins) Share(h http.Header, r *http.Request) {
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
	h.Set(headers.Expose, headers.RequestID+", "+headers.Replayed+", ETag, Location, Retry-After, "+headers.Challenge)
}

// IsPreflight reports whether a browser asks for permission to send another request.
func IsPreflight(r *http.Request) bool {
	return r.Method == http.MethodOptions && r.Header.Get(requestMethod) != ""
}

// AnswerPreflight agrees to a preflight that allow has accepted. The guard is not asked: browsers send
// no credentials with a preflight.
func AnswerPreflight(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Access-Control-Allow-Methods", r.Header.Get(requestMethod))
	h["Access-Control-Allow-Headers"] = r.Header["Access-Control-Request-Headers"]
	h.Set("Access-Control-Max-Age", preflightSeconds)
	w.WriteHeader(http.StatusNoContent)
}
