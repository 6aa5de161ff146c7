package push

import (
	"bytes"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/edri-io/edri/internal/format/webhook"
)

// minHidden is the length from which a word of a header counts as a credential.
const minHidden = 8

var (
	headerName = regexp.MustCompile(`^[A-Za-z0-9_.-]+$`)
	// The push or its connection sets these headers.
	ownHeaders  = []string{"Connection", "Expect", "Host", "Idempotency-Key", "Keep-Alive", "Te", "Traceparent", "Tracestate", "Trailer", "Transfer-Encoding", "Upgrade", "Accept-Encoding", "Content-Encoding", "Content-Length"}
	ownPrefixes = []string{"Ce-", "Proxy-", "Webhook-"}
)

// credentials are the contents of a target's secrets.
type credentials struct {
	keys   webhook.Keys
	header http.Header
}

// readSecret reads and parses a secret. Without a name it returns the zero value.
func readSecret[T any](name string, read func() (string, error), parse func(string) (T, error)) (value T, _ error) {
	if name == "" {
		return value, nil
	}
	text, err := read()
	if err != nil {
		return value, err
	}
	if value, err = parse(text); err != nil {
		return value, fmt.Errorf("secret %s: %w", name, err)
	}
	return value, nil
}

// parseHeaders reads lines of the form "Name: value". It needs the space, so that a secret with
// USER:PASSWORD is never sent as a header. Its errors quote nothing.
func parseHeaders(text string) (http.Header, error) {
	header := http.Header{}
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}
		name, value, ok := strings.Cut(line, ": ")
		if !ok || !headerName.MatchString(name) || strings.ContainsFunc(value, unicode.IsControl) {
			return nil, fmt.Errorf("line %d must be a name, a colon, a space and a value, such as 'Authorization: Bearer TOKEN'", i+1)
		}
		name = http.CanonicalHeaderKey(name)
		if slices.Contains(ownHeaders, name) || slices.ContainsFunc(ownPrefixes, func(p string) bool { return strings.HasPrefix(name, p) }) {
			return nil, fmt.Errorf("line %d has a header that the push sets itself; remove it", i+1)
		}
		header.Add(name, strings.TrimSpace(value))
	}
	return header, nil
}

// hide takes the secret headers out of an answer. Receivers quote a token that they refuse, and the reason
// of a failed attempt enters the history.
func (c credentials) hide(answer []byte) []byte {
	var words []string
	for _, values := range c.header {
		words = append(words, strings.FieldsFunc(strings.Join(values, " "), func(r rune) bool { return strings.ContainsRune(` ,;="`, r) })...)
	}
	slices.SortFunc(words, func(a, b string) int { return len(b) - len(a) }) // one word may be a part of another
	for _, word := range words {
		if len(word) >= minHidden {
			answer = bytes.ReplaceAll(answer, []byte(word), []byte("[secret]"))
		}
	}
	return answer
}
