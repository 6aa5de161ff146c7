package connector

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/freshpos"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/internal/worker/nodeconsumer"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/router/internal/views"
)

const (
	// forwardPause is the wait before a request is sent again after a temporary error.
	forwardPause = 500 * time.Millisecond
	// Reserving (claiming) a request for one cluster also returns the time left until its deadline. If the claim takes
	// longer than slowClaim, that time is outdated, and the claim is repeated.
	slowClaim = time.Second

	givenUpType = "edri.request.given_up"
)

// giveBack returns a request to its subscription without counting an attempt. The leader decides what becomes of the
// request.
var giveBack = managers.Settlement{Verb: managers.Nak, InNode: nodeconsumer.GiveBack()}

// requestSide is one of the two clusters between which a link forwards requests.
type requestSide struct {
	id   event.Epoch
	link string // the link's name in this cluster
	forward.Calls
	client *client.Client
}

// forwarder takes the requests of a subscription in one cluster to another cluster.
//
// A request may have its effect in the other cluster as soon as it is sent. So the forwarder reports a failure only if
// the other cluster has given the request up, or has confirmed that it will never execute the request. Otherwise it
// tries until the deadline.
type forwarder struct {
	from, to requestSide
	// Only requests from streams that start with streamPrefix are forwarded. In the other cluster, the second prefix is
	// added to their stream names.
	streamPrefix, prefix string
	// reach returns an error if the link cannot take requests now.
	reach func(context.Context) error
	// leave makes this node leave the subscription, so that the requests go to other members.
	leave func(error)
}

// handle implements managers.Consumer.Handle.
func (f *forwarder) handle(ctx context.Context, d managers.Delivery) managers.Settlement {
	if !strings.HasPrefix(d.Stream, f.streamPrefix) {
		// Do not rely on the leader for this check, because it may belong to the other cluster.
		return f.decline(ctx, &d)
	}
	r, left, err := f.begin(ctx, &d)
	if event.CodeOf(err) == event.CodeAlreadyAnswered && r != nil {
		return f.lookLate(ctx, &d, r)
	}
	if err != nil {
		return f.abandon(ctx, err)
	}
	// Compute the id now, because f.send may change the request's id.
	responseID := forward.ResponseID(d.Generation, d.Position, r)
	timed, cancel := context.WithTimeout(ctx, left)
	defer cancel()
	response, err := f.send(timed, r)
	switch {
	case timed.Err() != nil && err != nil:
		return giveBack
	case event.CodeOf(err) == event.CodeNoResponder || response.Type == forward.NoResponderType:
		return f.decline(ctx, &d)
	case event.CodeOf(err) == event.CodeCompacted:
		response.Event = goneResponse(&d, fmt.Sprintf("cluster %s: %s", f.to.id, event.AsError(err).Message))
	case err != nil:
		return managers.Settlement{Verb: managers.Park, Reason: fmt.Sprintf("cluster %s refuses the request: %v", f.to.id, err)}
	case response.Type == givenUpType:
		var problem struct{ Subscription, Detail string }
		_ = json.Unmarshal(response.Data, &problem) // The router wrote this JSON, so it is valid.
		return managers.Settlement{Verb: managers.Park,
			Reason: fmt.Sprintf("subscription %q of cluster %s gave it up: %s", problem.Subscription, f.to.id, problem.Detail)}
	}
	response.ID = responseID
	return managers.Settlement{Verb: managers.Ack, Effects: managers.Effects{Response: &response.Event}}
}

// lookLate looks for the response to a request whose deadline has passed. It never sends the request.
func (f *forwarder) lookLate(ctx context.Context, d *managers.Delivery, r *forward.Request) managers.Settlement {
	ctx, cancel := context.WithTimeout(ctx, probeWithin)
	defer cancel()
	r.Key = forward.Key(r.Origin, &d.Event, d.EffectKey)
	made, err := f.to.Withdraw(ctx, r)
	if err != nil {
		return giveBack
	}
	if made == 0 {
		return managers.Settlement{Verb: managers.Skip}
	}
	outcome, err := f.to.client.RequestOutcome(freshpos.With(ctx), made)
	if err != nil || len(outcome.Responses) == 0 {
		return giveBack
	}
	response := &outcome.Responses[0]
	if client.AsProblem(response) != nil {
		return managers.Settlement{Verb: managers.Skip}
	}
	response.ID = forward.ResponseID(d.Generation, d.Position, r)
	return managers.Settlement{Verb: managers.Ack, Effects: managers.Effects{Response: &response.Event}}
}

// goneResponse builds the error response for a request whose outcome the other cluster has already deleted.
func goneResponse(d *managers.Delivery, detail string) event.Event {
	correlation, ok := d.Extensions[event.AttrCorrelation]
	if !ok {
		correlation = event.String(d.ID)
	}
	return event.Event{
		Source: "/edri/router", Type: d.Type + ".response", DataContentType: "application/problem+json", Data: views.GoneProblem(detail),
		Extensions: map[string]event.Value{
			event.AttrKind:        event.String(event.KindResponse),
			event.AttrCorrelation: correlation,
			event.AttrCausation:   event.String(d.ID),
		},
	}
}

// begin reserves (claims) a request for the destination cluster, so that no other cluster executes it. It returns the
// request to forward, and the time left until its deadline.
func (f *forwarder) begin(ctx context.Context, d *managers.Delivery) (*forward.Request, time.Duration, error) {
	passed, err := origin.Parse(d.Origin, d.Route)
	if err != nil {
		return nil, 0, err
	}
	if err := f.reach(ctx); err != nil {
		return nil, 0, err
	}
	r := &forward.Request{Stream: f.prefix + d.Stream, Event: d.Event, Link: f.to.link, Origin: string(origin.Extend(nil, passed, f.from.id, d.Position))}
	spans.Current(ctx).Set(&r.Event)
	if !d.IsRecorded() {
		// The deadline and the stamp both come from the clock of the cluster that sent the request. That cluster ends
		// the delivery at the deadline.
		return r, d.Deadline.Sub(d.Stamp), nil
	}
	for tries := 1; ; tries++ {
		began := time.Now()
		left, call, err := f.from.ClaimCall(ctx, d.Subscription, d.Position, f.to.id)
		r.Key = forward.Key(r.Origin, &d.Event, call)
		if err != nil || time.Since(began) < time.Duration(tries)*slowClaim {
			return r, left, err
		}
	}
}

// abandon returns a request to its subscription, after the attempt to reserve or decline the request has failed. If the
// error is unexpected, this node also leaves the subscription.
func (f *forwarder) abandon(ctx context.Context, err error) managers.Settlement {
	switch event.CodeOf(err) {
	case event.CodeExists, event.CodeAlreadyAnswered, event.CodeStaleToken:
	default:
		if ctx.Err() == nil {
			f.leave(err)
		}
	}
	return giveBack
}

// decline reports that the destination cluster will never execute a request, so that other linked clusters may get the
// request.
func (f *forwarder) decline(ctx context.Context, d *managers.Delivery) managers.Settlement {
	if !d.IsRecorded() {
		return managers.Settlement{Verb: managers.Skip}
	}
	if _, err := f.from.Claim(ctx, d.Subscription, d.Position, f.to.id, true); err != nil {
		return f.abandon(ctx, err)
	}
	return giveBack
}

// send forwards a request, and returns its response.
//
// An error means that the request has no effect in the other cluster, and never will. This does not hold if ctx has
// ended, or if the error's code is event.CodeCompacted.
func (f *forwarder) send(ctx context.Context, r *forward.Request) (event.Recorded, error) {
	for renamed := false; ; {
		response, err := f.to.Forward(ctx, r)
		switch code := event.CodeOf(err); {
		case err == nil || code == event.CodeCompacted:
			return response, err
		case (code == event.CodeIDConflict || code == event.CodeExists) && !renamed:
			r.Event, renamed = rename(r.Event, origin.Text(r.Origin)), true
			continue
		case !refusesRequest(code):
		case r.Key == "":
			return response, err
		default:
			// An earlier copy of the request may have arrived, or may still be in transit. Withdraw the request, so
			// that it cannot run after its failure was reported.
			made, failed := f.to.Withdraw(ctx, r)
			if failed == nil && made == 0 {
				return response, err
			}
			if failed == nil {
				if response, _ = f.to.client.Attach(freshpos.With(ctx), made); response.Type != "" {
					return response, nil
				}
			}
		}
		if err := timing.Sleep(ctx, forwardPause); err != nil {
			return response, err
		}
	}
}

// refusesRequest reports whether a cluster would refuse the same request again.
func refusesRequest(code event.Code) bool {
	switch code {
	case event.CodeNoResponder, event.CodeDenied, event.CodeInvalid, event.CodeTooLarge, event.CodeIDConflict, event.CodeExists:
		return true
	}
	return false
}

// rename gives a request another id, because the other cluster has another event with its source and id. That happens
// if two clusters run the same workflow or schedule.
func rename(e event.Event, from string) event.Event {
	if _, ok := e.Extensions[event.AttrCorrelation]; !ok {
		e.Extensions = maps.Clone(e.Extensions) // The map is never nil, because it holds the request's kind.
		e.Extensions[event.AttrCorrelation] = event.String(e.ID)
	}
	e.ID = from
	return e
}
