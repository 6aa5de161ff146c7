package headers

import (
	"net/http"
	"strconv"
	"strings"
)

// PrefersHTML reports whether a client would rather have a page than JSON, as browsers do.
func PrefersHTML(r *http.Request) bool {
	accept := strings.Join(r.Header.Values("Accept"), ",")
	return Quality(accept, "text/html") > Quality(accept, ContentJSON)
}

// TakesGzip reports whether the client accepts gzip.
func TakesGzip(r *http.Request) bool { return Quality(r.Header.Get("Accept-Encoding"), "gzip") > 0 }

// Quality returns a client's weight for a media type or an encoding, from 0 to 1. The most specific
// range that matches counts.
func Quality(accept, media string) float64 {
	major, _, _ := strings.Cut(media, "/")
	best, found := 0.0, 0
	for item := range strings.SplitSeq(accept, ",") {
		name, parameters, _ := strings.Cut(item, ";")
		name, isRange := strings.CutSuffix(strings.TrimSpace(name), "/*")
		switch {
		case !isRange && strings.EqualFold(name, media):
			return weight(parameters)
		case isRange && found < 2 && strings.EqualFold(name, major):
			best, found = weight(parameters), 2
		case isRange && found < 1 && name == "*":
			best, found = weight(parameters), 1
		}
	}
	return best
}

// weight returns the parameter q: 1 if it is missing, 0 if it is not a number from 0 to 1.
func weight(parameters string) float64 {
	_, q, ok := strings.Cut(parameters, "q=")
	if !ok {
		return 1
	}
	q, _, _ = strings.Cut(q, ";")
	if w, _ := strconv.ParseFloat(strings.TrimSpace(q), 64); w >= 0 && w <= 1 {
		return w
	}
	return 0
}
