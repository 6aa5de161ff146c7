package client

import (
	"context"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/schema"
)

// defaultSource is the source of typed events if Config.Source is empty.
const defaultSource = "/edri/client"

// RequestOptions say how Call and Send make a typed request. The zero RequestOptions has all
// defaults.
type RequestOptions struct {
	// ID identifies the request within Config.Source. The cluster treats requests with the same ID
	// as one. Default: a new ID.
	ID string
	// Subject is the subject of the request's event. Default: none.
	Subject string
	// Stream is where the request is appended. Default: the subject, else the source.
	Stream string
	// Timeout is how long the request stays open; see CallOptions.
	Timeout time.Duration
	// The field Once gives the request an idempotency key; see CallOptions.
	Once *Once
}

// Append appends an event of the type n, as Client.Append does. The compiler checks that data has the Go type of n.
// The event's source is Config.Source. For an event with an ID or a subject, use n.Event and Client.Append.
func Append[T any](ctx context.Context, c *Client, stream string, expected event.Expected, n schema.Notification[T], data T) (Appended, error) {
	e, err := n.Event(data)
	if err != nil {
		return Appended{}, lossless.Refused{Err: err}
	}
	e.Source = c.cfg.Source
	return c.Append(ctx, stream, expected, e)
}

// Call sends a request and returns the decoded answer. The compiler checks that data has the Go type of r. The errors
// are those of Client.Call, including *Problem. If the answer cannot be decoded as an A, the error code is internal,
// although the request was handled.
func Call[Q, A any](ctx context.Context, c *Client, r schema.Request[Q, A], data Q, options ...RequestOptions) (A, error) {
	stream, e, o, err := typedRequest(c, r, data, options)
	if err != nil {
		return *new(A), err
	}
	response, err := c.Call(ctx, stream, e, o)
	return readAnswer(r, response, err)
}

// Send sends a request and at once returns its id, as Client.Send does. Any program gets the
// answer by Attach.
func Send[Q, A any](ctx context.Context, c *Client, r schema.Request[Q, A], data Q, options ...RequestOptions) (event.Position, error) {
	stream, e, o, err := typedRequest(c, r, data, options)
	if err != nil {
		return 0, err
	}
	return c.Send(ctx, stream, e, o)
}

// Attach waits for the answer to a request of the type r that was sent before, as Client.Attach
// does, and returns the same as Call.
func Attach[Q, A any](ctx context.Context, c *Client, r schema.Request[Q, A], request event.Position) (A, error) {
	response, err := c.Attach(ctx, request)
	return readAnswer(r, response, err)
}

func typedRequest[Q, A any](c *Client, r schema.Request[Q, A], data Q, options []RequestOptions) (stream string, e event.Event, _ CallOptions, err error) {
	var o RequestOptions
	if len(options) > 0 {
		o = options[0]
	}
	e, err = r.Event(data)
	if err != nil {
		return "", e, CallOptions{}, lossless.Refused{Err: err}
	}
	e.ID, e.Source, e.Subject = o.ID, c.cfg.Source, o.Subject
	return o.Stream, e, CallOptions{Timeout: o.Timeout, Once: o.Once}, nil
}

func readAnswer[Q, A any](r schema.Request[Q, A], response event.Recorded, err error) (A, error) {
	var none A
	if err != nil {
		return none, err
	}
	answer, err := r.Response(response.Event)
	if err != nil {
		// Use the code internal, because any other code would imply that the request had no effect.
		return none, event.Errorf(event.CodeInternal, "request %q was done, but the answer at position %d cannot be read: %v", string(r), response.Position, err)
	}
	lossless.WarnOfRounding(response.Data, &answer)
	return answer, nil
}
