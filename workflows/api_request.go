package workflows

// Request is a step that another program does. The workflow sends a request event, and a manager
// that handles its type answers it. In and Out are encoded as JSON.
type Request[In, Out any] struct {
	typ     string
	options RequestOptions
}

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
	return resultOf[Out](ctx, startRequest(ctx, r.typ, r.options, in))
}

// Start sends a request.
func (r Request[In, Out]) Start(ctx Context, in In) *Future[Out] {
	return &Future[Out]{startRequest(ctx, r.typ, r.options, in)}
}
