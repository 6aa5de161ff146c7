package workflows

import "github.com/edri-io/edri/workflows/internal/machine"

// Request is a step that another program does. The workflow sends a request event, and a manager
// that handles its type answers it. In and Out are encoded as JSON.
type Request[In, Out any] struct {
	typ     string
	options RequestOptions
}

// RequestOptions say how a request is made.
type RequestOptions = machine.RequestOptions

// NewRequest returns a Request that sends events of the given type.
func NewRequest[In, Out any](typ string, options ...RequestOptions) Request[In, Out] {
	r := Request[In, Out]{typ: typ}
	if len(options) > 0 {
		r.options = options[0]
	}
	return r
}

// Do sends a request and waits for the response. An error is an *Error.
func (r Request[In, Out]) Do(ctx Context, in In) (Out, error) {
	return machine.Wait[Out](ctx, machine.StartRequest(ctx, r.typ, r.options, in))
}

// Start sends a request.
func (r Request[In, Out]) Start(ctx Context, in In) *Future[Out] {
	return &Future[Out]{machine.StartRequest(ctx, r.typ, r.options, in)}
}

// DefaultRequestTimeout is the default of RequestOptions.Timeout.
const DefaultRequestTimeout = machine.DefaultRequestTimeout

// ErrorProblem is the error type of a request that was answered with an error response, called a problem in
// RFC 9457. If the problem has its own type, the error has that type instead. Details holds the problem.
const ErrorProblem = machine.ErrorProblem
