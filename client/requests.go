package client

import (
	"cmp"
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/encode"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/freshpos"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/internal/format/spans"
)

const (
	requestsSend   nodes.Unary[nodes.SendFrame, edriv1.RequestSent]      = rpcnames.RequestsSendProcedure
	requestsAttach nodes.Unary[edriv1.AttachRequest, nodes.OutcomeFrame] = rpcnames.RequestsAttachProcedure
)

// DefaultRequestTimeout is how long responses to a request are accepted by default.
const DefaultRequestTimeout = 30 * time.Second

// maxGather is how many responses a request may ask for.
const maxGather = 1000

// callSlack is how long a call waits for the cluster after the request's own timeout.
const callSlack = 5 * time.Second

// CallOptions say how a request is made.
type CallOptions struct {
	// Timeout is how long the request stays open, counted from the commit of the request. It may be from 1 ms to 30
	// days. The default is DefaultRequestTimeout.
	Timeout time.Duration
	// The field Once gives the request an idempotency key. If the key was used before, no new request is made, and the
	// call returns the answer to the first one. Gather has no such option.
	Once *Once
}

// RequestState is the state of a request.
type RequestState int

// The states of a request.
const (
	RequestOpen     RequestState = iota // responses may come
	RequestAnswered                     // all requested responses have arrived
	RequestExpired                      // the deadline passed first
)

// String returns the state's name.
func (s RequestState) String() string {
	return [...]string{"open", "answered", "expired"}[s]
}

// Outcome is a request's state and responses.
type Outcome struct {
	// Request is the id of the request, which is the position of its event.
	Request   event.Position
	State     RequestState
	Responses []event.Recorded
	// Deadline is when the request expires, by the cluster's time. A handler that has begun may still respond.
	Deadline time.Time
	// Replayed is true if the idempotency key was used before. This same call may have used it, if
	// the client resent it after a lost answer. Only CallOutcome sets Replayed.
	Replayed bool

	epoch []byte // the request's epoch; nil if the node did not report it
}

// Call sends e as a request and returns the first response. It sets the event's kind itself. If the
// cluster's answer is lost, Call resends the request, and the cluster treats both as one. Its
// errors include:
//
//   - *Problem: the response is a problem (RFC 9457). The type event.ProblemGivenUp comes from edri
//     itself: the handlers failed and will not be called again.
//   - no_responder: no subscription would receive the request.
//   - deadline_exceeded: nobody answered within the timeout.
//   - compacted: a purge or retention has deleted the response, or the unanswered request.
func (c *Client) Call(ctx context.Context, stream string, e event.Event, o CallOptions) (event.Recorded, error) {
	outcome, err := c.call(ctx, stream, e, o, 1)
	if err != nil {
		return event.Recorded{}, err
	}
	return outcome.response()
}

// CallOutcome is like Call, but returns the whole Outcome. If nobody answered, its State is RequestExpired. An error
// response (see Problem) is returned as a response, not as a Go error.
func (c *Client) CallOutcome(ctx context.Context, stream string, e event.Event, o CallOptions) (Outcome, error) {
	return c.call(ctx, stream, e, o, 1)
}

// Gather sends a request and returns the first n responses. It returns fewer if the given time window ends first. A
// response may report an error; see AsProblem.
func (c *Client) Gather(ctx context.Context, stream string, e event.Event, n int, window time.Duration) ([]event.Recorded, error) {
	if n < 1 || n > maxGather {
		return nil, event.Errorf(event.CodeInvalid, "%d responses: must be 1 to %d", n, maxGather)
	}
	outcome, err := c.call(ctx, stream, e, CallOptions{Timeout: window}, n)
	return outcome.Responses, err
}

// Send sends a request and at once returns its id, by which anyone may Attach to it. If no subscription matches yet,
// the request waits for one until the request times out. To store the id or to pass it on, use SendID.
func (c *Client) Send(ctx context.Context, stream string, e event.Event, o CallOptions) (id event.Position, err error) {
	sent, err := c.sendID(ctx, stream, e, o, c.sent.add)
	return sent.Position, err
}

// SendID is like Send, but returns an id that never refers to another request, not even after a restore.
func (c *Client) SendID(ctx context.Context, stream string, e event.Event, o CallOptions) (RequestID, error) {
	return c.sendID(ctx, stream, e, o, func(RequestID) {})
}

// sendID sends a request. If the node has reported its epoch, sendID also passes the request's id to the callback.
func (c *Client) sendID(ctx context.Context, stream string, e event.Event, o CallOptions, remember func(RequestID)) (id RequestID, err error) {
	if spans.On() {
		end := startSending(ctx, "send", spans.Producer, &e)
		defer func() { end(err) }()
	}
	request, _, err := sendRequest(stream, e, o, 1, false)
	if err != nil {
		return id, err
	}
	err = c.cluster.Repeat(ctx, func(ctx context.Context, n *nodes.Server) error {
		response, err := requestsSend.Call(ctx, n, request)
		if err != nil {
			return err
		}
		id = RequestID{Position: event.Position(response.Position)}
		if response.Restored {
			copy(id.Epoch[:], response.Epoch)
		}
		if len(response.Epoch) > 0 {
			remember(id)
		}
		return nil
	})
	return id, err
}

// Attach waits for the response to a request that was sent before, by anyone, and returns the same
// as Call. The cluster keeps an outcome until one hour after the deadline. After that the error is
// not_found. It is also not_found if the position has no request or is beyond the journal's end.
//
// If a restore loses the request during the wait, or after this client has sent it, the error is epoch_changed. The
// same error occurs for a request from after a restore, unless it is among this client's last 4,096: see AttachID.
func (c *Client) Attach(ctx context.Context, request event.Position) (event.Recorded, error) {
	outcome, err := c.RequestOutcome(ctx, request)
	if err == nil && outcome.State == RequestOpen {
		outcome, err = c.attach(ctx, request, outcome.epoch, 0)
	}
	if err != nil {
		return event.Recorded{}, err
	}
	return outcome.response()
}

// RequestOutcome returns the current state and responses of a request, without waiting.
func (c *Client) RequestOutcome(ctx context.Context, request event.Position) (Outcome, error) {
	epoch := c.sent.epochOf(request)
	if epoch == nil && !freshpos.In(ctx) {
		epoch = make([]byte, len(event.Epoch{})) // the cluster's first epoch
	}
	return c.attach(ctx, request, epoch, -1)
}

func (c *Client) call(ctx context.Context, stream string, e event.Event, o CallOptions, n int) (outcome Outcome, err error) {
	if spans.On() {
		end := startSending(ctx, "request", spans.Client, &e)
		defer func() { end(outcome.failure(err)) }()
	}
	request, timeout, err := sendRequest(stream, e, o, n, true)
	if err != nil {
		return outcome, err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout+callSlack)
	defer cancel()
	// Prefer the leader, because it sees the response before the followers do.
	err = c.cluster.RepeatAt(ctx, c.cluster.Servers.TowardsLeader, nodes.Lasting, func(ctx context.Context, n *nodes.Server) error {
		encoded, err := c.cluster.CallsOf(n).Call(ctx, request)
		if err == nil {
			outcome, err = newOutcome(encoded)
		}
		if err == nil {
			err = outcome.openError(event.CodeOutcomeUnknown) // the request is already stored
		}
		return err
	})
	return outcome, err
}

// sendRequest encodes a request. It gives the event its id now, so that the cluster treats all retries as one
// request.
func sendRequest(stream string, e event.Event, o CallOptions, n int, call bool) (*nodes.SendFrame, time.Duration, error) {
	if o.Timeout < 0 {
		return nil, 0, event.Errorf(event.CodeInvalid, "timeout %v is negative", o.Timeout)
	}
	o.Timeout = cmp.Or(o.Timeout, DefaultRequestTimeout)
	if stream != "" {
		if err := event.CheckStream("stream", stream); err != nil {
			return nil, 0, err
		}
	}
	e, err := runwire.WithID(e)
	if err != nil {
		return nil, 0, err
	}
	e = encode.WithKind(e, event.KindRequest)
	encoded, err := event.AppendValid(nil, &e)
	if err != nil {
		return nil, 0, err
	}
	once, err := o.Once.encode()
	if err != nil {
		return nil, 0, err
	}
	b := wire.AppendSendRequest(nil, &wire.SendRequest{
		Stream: stream, Event: encoded, Timeout: int64(o.Timeout), Call: call, Gather: uint32(n), Once: once,
	})
	return &nodes.SendFrame{Bytes: b}, o.Timeout, nil
}

func newOutcome(b []byte) (Outcome, error) {
	var w wire.RequestOutcome
	if err := w.Decode(b); err != nil {
		return Outcome{}, event.Errorf(event.CodeInternal, "decode outcome: %v", err)
	}
	o := Outcome{Request: event.Position(w.Position), State: RequestState(w.State), Deadline: time.Unix(0, w.Deadline).UTC(), Replayed: w.Replayed, epoch: w.Epoch}
	if o.State < RequestOpen || o.State > RequestExpired {
		return Outcome{}, event.Errorf(event.CodeInternal, "decode outcome: state %d is unknown", w.State)
	}
	for _, b := range w.Responses {
		recorded, err := runwire.DecodeRecorded(b)
		if err != nil {
			return Outcome{}, err
		}
		o.Responses = append(o.Responses, recorded)
	}
	return o, nil
}

// openError returns an error if the server stopped waiting while the request is still open. The caller passes a code
// that triggers a retry.
func (o *Outcome) openError(code event.Code) error {
	if o.State == RequestOpen {
		return event.Errorf(code, "request %d is still open", o.Request)
	}
	return nil
}

// response returns the first response, or an error that says why there is none.
func (o *Outcome) response() (event.Recorded, error) {
	if len(o.Responses) == 0 && o.State == RequestAnswered {
		return event.Recorded{}, event.Errorf(event.CodeNotFound, "request %d was answered, but you may not read its response, or it is deleted", o.Request)
	}
	if len(o.Responses) == 0 {
		request := "the request"
		if o.Request != 0 {
			request = "request " + o.Request.String()
		}
		return event.Recorded{}, event.Errorf(event.CodeDeadlineExceeded, "%s had no response by %s", request, o.Deadline.Format(time.RFC3339Nano))
	}
	return o.Responses[0], AsProblem(&o.Responses[0])
}
