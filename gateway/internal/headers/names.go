package headers

import (
	"net/http"
	"strings"
)

// RequestID is the header of each answer with the ID of its request. The event that the request makes
// has the same ID.
const RequestID = "Edri-Request-Id"

const (
	// IdempotencyKey is the field of a form, and the header, that has an idempotency key.
	IdempotencyKey = "Idempotency-Key"
	// Replayed is the header that marks the answer to a retry.
	Replayed = "Idempotency-Replayed"
)

// Challenge is the header that tells a client how to authenticate.
const Challenge = "WWW-Authenticate"

// Expose is the header that lists the headers which scripts of other origins may read.
const Expose = "Access-Control-Expose-Headers"

// Media types.
const (
	ContentJSON    = "application/json"
	ContentHTML    = "text/html; charset=utf-8"
	ContentProblem = "application/problem+json"
	ContentForm    = "application/x-www-form-urlencoded"
	ContentParts   = "multipart/form-data"
	ContentBytes   = "application/octet-stream"
)

// Values of headers that many answers share. Nobody may change their elements. They are assigned by
// the header's canonical name, which saves the allocation of Header.Set.
var (
	NoSniff        = []string{"nosniff"}
	NoStore        = []string{"no-store"}
	NoCache        = []string{"no-cache"}
	PrivateNoCache = []string{"private, no-cache"}
	TypeHTML       = []string{ContentHTML}
	TypeJSON       = []string{ContentJSON}
	Gzipped        = []string{"gzip"}
)

// IsOwn reports whether a header is reserved for edri.
func IsOwn(name string) bool {
	return strings.HasPrefix(http.CanonicalHeaderKey(name), "Edri-")
}

// WriteStatus begins an answer. A 401 must have a challenge (RFC 9110, 15.5.2). Unless a handler has
// chosen one it is Bearer, for which browsers open no dialog.
func WriteStatus(w http.ResponseWriter, status int) {
	if h := w.Header(); status == http.StatusUnauthorized && h.Get(Challenge) == "" {
		h.Set(Challenge, `Bearer realm="site"`)
	}
	w.WriteHeader(status)
}
