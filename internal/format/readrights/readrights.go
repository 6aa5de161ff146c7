package readrights

import (
	"context"
	"net/http"
	"net/url"
)

// Header lists name patterns by kind of object, encoded like the query of a URL: streams=order%2F%2A&keys=%2A.
const Header = "Edri-Read-Rights"

// maxBytes keeps the header within the default limits of common proxies. A longer header is not sent.
const maxBytes = 6000

type contextKey struct{}

// With returns a context whose reads require the permission to read the given name patterns.
func With(ctx context.Context, patterns url.Values) context.Context {
	return context.WithValue(ctx, contextKey{}, patterns.Encode())
}

// SetHeader adds the context's required permissions to the header of a read.
func SetHeader(ctx context.Context, header http.Header) {
	if value, _ := ctx.Value(contextKey{}).(string); value != "" && len(value) <= maxBytes {
		header.Set(Header, value)
	}
}
