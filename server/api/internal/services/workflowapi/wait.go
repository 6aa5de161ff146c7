package workflowapi

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/workflows/engine"
)

func registerWait(t *rpc.Table) {
	rpc.Unary(t, rpcnames.WorkflowsWaitProcedure, rpc.Decoded(waitRun), auth.InHandler.Unaudited(auth.OnlyReads)) // the request does not name the run's workflow
}

// stopError is the error of a wait that ends because the node stops.
func stopError(s *backend.Service, err error) error {
	if errors.Is(err, context.Canceled) && s.Config.Lifetime.Err() != nil {
		return event.Errorf(event.CodeUnavailable, "the node is stopping")
	}
	return err
}

func waitRun(ctx context.Context, s *backend.Service, m *edriv1.WaitRunRequest) (*edriv1.RunOutcome, error) {
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	ctx, stop := auth.While(ctx, rightsToRun(ctx, s, m.Id, awaitedNumber(s, m), core.Read, core.Start))
	defer stop()
	outcome, err := outcomeOf(ctx, s, m)
	return outcome, cmp.Or(auth.WhyCut(ctx), err)
}

// awaitedNumber returns the number of the run at which a wait begins, which may be a successor of the named run.
func awaitedNumber(s *backend.Service, m *edriv1.WaitRunRequest) uint64 {
	v := s.Config.Node.View()
	defer v.Close()
	if r, err := engine.AwaitedRun(v, m.Id, m.Number); err == nil {
		return r.Number
	}
	return m.Number
}

// outcomeOf waits for a run's end, which this node's own apply brings.
func outcomeOf(ctx context.Context, s *backend.Service, m *edriv1.WaitRunRequest) (*edriv1.RunOutcome, error) {
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	if m.Wait != 0 {
		ctx, cancel = context.WithTimeout(ctx, max(time.Duration(m.Wait), 0))
		defer cancel()
	}
	paused := s.Config.Node.Paused()
	if paused != nil {
		cancel() // a run that has not ended will not
	}
	if err := mayAwait(ctx, s, m.Id, m.Number); err != nil {
		return nil, err
	}
	o, err := s.Config.Workflows.Await(ctx, s.Config.Node, m.Id, m.Number)
	if err != nil {
		return nil, err
	}
	if err := mayRun(ctx, s, m.Id, o.Number, core.Read, core.Start); err != nil {
		return nil, err
	}
	if o.Status == run.Running && paused != nil {
		return nil, paused
	}
	if o.Status == run.Running && s.Config.Lifetime.Err() != nil {
		return nil, event.Errorf(event.CodeUnavailable, "the node is stopping")
	}
	if o.Status == run.Running && m.Wait == 0 {
		return nil, context.Cause(ctx) // of the call, which is over: it has no outcome
	}
	return &edriv1.RunOutcome{
		Number: o.Number, Status: runwire.StatusMessage(o.Status), Result: string(o.Result), Error: string(o.Failure), Tag: m.Tag,
	}, nil
}

// mayAwait refuses to wait for a run that is hidden from the caller: the wait itself would tell of it.
// A run that is not here may still come.
func mayAwait(ctx context.Context, s *backend.Service, id string, number uint64) error {
	if auth.CallerOf(ctx).Grants() == nil {
		return nil
	}
	v := s.Config.Node.View()
	defer v.Close()
	if r, err := engine.AwaitedRun(v, id, number); err == nil {
		return needsOneToRun(auth.CallerOf(ctx), r.Type, id, number, core.Read, core.Start)
	}
	return nil
}

// soonKnown is how long a run whose number is known may take to be there: it was begun, as a
// rule, and this node is behind by a moment.
const soonKnown = 50 * time.Millisecond

// knownOutcomeOf is outcomeOf where this node may be behind. A run that is there by its
// number is the one; else the node first comes to where the cluster is, by itself within a
// moment, or it asks.
func knownOutcomeOf(ctx context.Context, s *backend.Service, m *edriv1.WaitRunRequest) (*edriv1.RunOutcome, error) {
	if m.Number != 0 {
		o, err := outcomeOf(ctx, s, m)
		if event.CodeOf(err) == event.CodeNotFound && comesSoon(ctx, s, m.Number) {
			o, err = outcomeOf(ctx, s, m)
		}
		if event.CodeOf(err) != event.CodeNotFound {
			return o, err
		}
	}
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	return outcomeOf(ctx, s, m)
}

// comesSoon waits a moment for a run that this node does not know, and reports whether it does.
func comesSoon(ctx context.Context, s *backend.Service, number uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, soonKnown)
	defer cancel()
	return s.Config.Workflows.AwaitStart(ctx, s.Config.Node, number)
}
