package transport

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/edri-io/edri/event"
)

// tokenTransport sends a token with each request.
type tokenTransport struct {
	next  http.RoundTripper
	token func(context.Context) (string, error)
}

// WithToken returns a copy of h that sends a token with each request.
func WithToken(h *http.Client, token func(context.Context) (string, error)) *http.Client {
	next := h.Transport
	if next == nil {
		next = http.DefaultTransport
	}
	with := *h
	with.Transport = &tokenTransport{next, token}
	return &with
}

// RoundTrip implements http.RoundTripper.
func (t *tokenTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Response != nil { // never send the token to the target of a redirect
		return t.next.RoundTrip(r)
	}
	token, err := t.get(r)
	if err != nil {
		if r.Body != nil {
			_ = r.Body.Close() // a RoundTripper must close the body, even after an error
		}
		return nil, err
	}
	response, err := t.send(r, r.Body, token)
	if err != nil || response.StatusCode != http.StatusUnauthorized || r.GetBody == nil {
		return response, err
	}
	// The token may have expired while the call waited. The call had no effect, so retry it if there is a newer token.
	if newer, err := t.get(r); err == nil && newer != token {
		if body, err := r.GetBody(); err == nil {
			_ = response.Body.Close() // discard the first response
			return t.send(r, body, newer)
		}
	}
	return response, nil
}

func (t *tokenTransport) send(r *http.Request, body io.ReadCloser, token string) (*http.Response, error) {
	with := *r
	with.Body, with.Header = body, r.Header.Clone()
	with.Header.Set("Authorization", "Bearer "+token)
	return t.next.RoundTrip(&with)
}

func (t *tokenTransport) get(r *http.Request) (string, error) {
	if !IsConfidential(r.URL.String()) {
		return "", event.Errorf(event.CodeUnauthenticated, "a token is not sent in plain text to %s; use https://", r.URL.Host)
	}
	token, err := t.token(r.Context())
	if err != nil {
		return "", fmt.Errorf("get token: %w", err)
	}
	if err := CheckToken(token); err != nil {
		return "", err
	}
	return token, nil
}

// CloseIdleConnections forwards http.Client.CloseIdleConnections to the wrapped transport.
func (t *tokenTransport) CloseIdleConnections() {
	(&http.Client{Transport: t.next}).CloseIdleConnections()
}

// CheckToken rejects a token that is not valid in an HTTP header. The error does not include the token.
func CheckToken(token string) error {
	odd := func(r rune) bool { return r <= ' ' || r > '~' }
	if token == "" || strings.ContainsFunc(token, odd) {
		return event.Errorf(event.CodeUnauthenticated, "the token is empty, or has a space or another invalid character; check that it was copied correctly")
	}
	return nil
}

// IsConfidential reports whether requests to a server are safe from eavesdropping: over https, a Unix socket or
// loopback.
func IsConfidential(server string) bool {
	u, err := url.Parse(server)
	return err == nil && (u.Scheme == "https" || IsSocket(server) || isLoopback(u.Hostname()))
}

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}
