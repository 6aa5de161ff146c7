package managers

import (
	"context"
	"errors"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/effect"
	"github.com/edri-io/edri/schema"
)

// HandleEvent makes h the manager's handler of notifications of the type n, as Handle does. The
// compiler checks that h takes the Go type of n. An event whose data cannot be decoded is rejected:
// it goes to the dead letters at once.
func HandleEvent[T any](m *Manager, n schema.Notification[T], h func(context.Context, T) (Effects, error)) {
	if h == nil {
		m.noteNil(string(n))
		return
	}
	m.add(string(n), func(ctx context.Context, d *Delivery) (Effects, error) {
		data, err := n.Data(d.Event)
		if err != nil {
			return Effects{}, park(err)
		}
		lossless.WarnOfRounding(d.Data, &data)
		return h(ctx, data)
	})
}

// HandleRequest makes h the manager's handler of requests of the type r. The caller gets the answer
// that h returns. h adds other effects, such as events, to EffectsFrom(ctx); they are committed
// together with the answer, or not at all.
//
// If h returns a *Problem, the caller gets that instead, and there are no other effects. After
// another error the request is redelivered, as with Handle. An event goes to the dead letters at
// once if it is not a request, or if its data cannot be decoded. A waiting caller is told so.
func HandleRequest[Q, A any](m *Manager, r schema.Request[Q, A], h func(context.Context, Q) (A, error)) {
	if h == nil {
		m.noteNil(string(r))
		return
	}
	m.add(string(r), func(ctx context.Context, d *Delivery) (Effects, error) {
		if !d.isRequest() {
			return Effects{}, errNoRequest
		}
		data, err := r.Data(d.Event)
		if err != nil {
			return Effects{}, park(err)
		}
		lossless.WarnOfRounding(d.Data, &data)
		var made Effects
		answer, err := h(context.WithValue(ctx, effectsKey{}, &made), data)
		if err != nil {
			return answerOf(err)
		}
		if made.Response == nil {
			response, err := r.Answer(answer)
			if err != nil {
				return Effects{}, park(err)
			}
			made.Response = &response
		}
		return made, nil
	})
}

type effectsKey struct{}

// EffectsFrom returns the effects of a request, for its handler to add to; see HandleRequest and
// HandleTunnel. If
// the handler sets their Response, the caller gets that instead of the handler's answer. Other
// handlers return their effects instead, and EffectsFrom panics if they call it. The effects must
// not be used after the handler has returned.
func EffectsFrom(ctx context.Context) *Effects {
	e, ok := ctx.Value(effectsKey{}).(*Effects)
	if !ok {
		panic("managers: EffectsFrom needs the context of a handler of HandleRequest or HandleTunnel")
	}
	return e
}

// EmitEvent appends a notification to a stream, as e.Emit does. The compiler checks that data has
// the Go type of n. For a workflow's step, e is workflows.Effects(ctx).
func EmitEvent[T any](e *Effects, stream string, n schema.Notification[T], data T) {
	made, err := n.Event(data)
	if err != nil {
		effect.Fail(e, err)
	}
	e.Appends = append(e.Appends, Append{Stream: stream, Expected: event.ExpectAny, Event: made})
}

// Problem is an error with which a handler of HandleRequest refuses a request. The caller gets it
// as a problem of RFC 9457, in Go as a *client.Problem. The request is not redelivered.
type Problem struct {
	// Type is a URI reference by which programs tell problems apart; empty: about:blank.
	Type   string `json:"type,omitempty"`
	Title  string `json:"title,omitempty"`
	Status int    `json:"status,omitempty"` // HTTP status; 0: not given
	Detail string `json:"detail,omitempty"`
}

// Error returns the problem's title and detail.
func (p *Problem) Error() string {
	switch {
	case p.Detail == "":
		return p.Title
	case p.Title == "":
		return p.Detail
	}
	return p.Title + ": " + p.Detail
}

// answerOf returns the problem that err is as the response, or err itself. A verdict, such as
// Reject, goes before the problem that it has as its reason.
func answerOf(err error) (e Effects, _ error) {
	p := (*Problem)(nil)
	if !errors.As(err, &p) || errors.As(err, new(*verdict)) {
		return e, err
	}
	e.Respond(p)
	e.Response.DataContentType = effect.ContentProblem
	return e, nil
}
