package abort

import (
	"context"
	"io"
	"net/http"
)

// Header is set by a caller that uses Client, and passed on by proxies that use it too. The server
// then knows that the end of the request is regular, and need not wait for a reset.
const Header = "Edri-Resets"

// Doer sends requests, as an *http.Client does.
type Doer interface {
	Do(*http.Request) (*http.Response, error)
}

// Client sends requests whose bodies are pipes. When a request's context ends, its stream is reset
// at once, and the server never sees a regular end after that.
type Client struct{ Next Doer }

// Do implements Doer.
func (c Client) Do(r *http.Request) (*http.Response, error) {
	ctx, pipe := r.Context(), r.Body
	aborting := *r
	aborting.Body = body{pipe, ctx, context.AfterFunc(ctx, func() { _ = pipe.Close() })} // wakes Read
	response, err := c.Next.Do(&aborting)
	if err == nil { // net/http may be waiting for the server to take more of the body, and not for Read
		answer := response.Body
		context.AfterFunc(ctx, func() { _ = answer.Close() })
	}
	return response, err
}

// body fails with its context's error instead of ending.
type body struct {
	pipe io.ReadCloser
	ctx  context.Context
	stop func() bool
}

// Read implements io.Reader.
func (b body) Read(p []byte) (int, error) {
	n, err := b.pipe.Read(p)
	if err != nil && b.ctx.Err() != nil {
		err = b.ctx.Err()
	}
	return n, err
}

// Close implements io.Closer.
func (b body) Close() error {
	b.stop()
	return b.pipe.Close()
}
