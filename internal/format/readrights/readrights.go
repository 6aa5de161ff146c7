package readrights

import (
	"context"
	"net/http"
	"net/url"
)

// Header lists name patterns by kind of object, encoded like the query of a URL: streams=order%2F%2A&keys=%2A.
// A read with this header is not denied for other permissions that its reader has lost since its first position.
const Header = "Edri-Read-Rights"

// EmptyStream never has an event. Every caller may read it, to learn how far the history goes.
const EmptyStream = "edri/none"

// maxBytes keeps the header within the default limits of common proxies. Longer lists are not sent.
const maxBytes = 6000

type contextKey struct{}

// With returns a context whose reads require the permission to read the given name patterns.
func With(ctx context.Context, patterns url.Values) context.Context {
	return context.WithValue(ctx, contextKey{}, patterns.Encode())
}

// WithNone returns a context whose reads require no permission. Their first position only selects events, so that they
// are not denied for a permission that the reader has lost since that position.
func WithNone(ctx context.Context) context.Context { return With(ctx, nil) }

// SetHeader adds the context's required permissions to the header of a read.
func SetHeader(ctx context.Context, header http.Header) {
	value, named := ctx.Value(contextKey{}).(string)
	if value == "" || len(value) > maxBytes {
		value = "none"
	}
	if named {
		header.Set(Header, value)
	}
}

// Warning returns a warning if the context's required permissions are too long to be sent, and otherwise "".
func Warning(ctx context.Context) string {
	if value, _ := ctx.Value(contextKey{}).(string); len(value) <= maxBytes {
		return ""
	}
	return "the names in your read permissions exceed 6 kB, so a brief revocation could omit events without an error; " +
		"select fewer streams, or grant a prefix instead of many names"
}
