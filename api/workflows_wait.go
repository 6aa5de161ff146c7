package api

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
	runwire "github.com/edri-io/edri/workflows/wire"
)

func addWorkflowsWait(t *table) {
	unary(t, edriv1connect.WorkflowsWaitProcedure, decoded((*service).waitRun), inHandler.unaudited(onlyReads)) // the request does not name the run's workflow
}

// stopError is the error of a wait that ends because the node stops.
func (s *service) stopError(err error) error {
	if errors.Is(err, context.Canceled) && s.cfg.Lifetime.Err() != nil {
		return event.Errorf(event.CodeUnavailable, "the node is stopping")
	}
	return err
}

func (s *service) waitRun(ctx context.Context, m *edriv1.WaitRunRequest) (*edriv1.RunOutcome, error) {
	if err := s.await(ctx, freshness{linearizable: true}); err != nil {
		return nil, err
	}
	ctx, stop := while(ctx, s.rightsToRun(ctx, m.Id, s.awaitedNumber(m), core.Read, core.Start))
	defer stop()
	outcome, err := s.outcomeOf(ctx, m)
	return outcome, cmp.Or(whyCut(ctx), err)
}

// awaitedNumber returns the number of the run at which a wait begins, which may be a successor of the named run.
func (s *service) awaitedNumber(m *edriv1.WaitRunRequest) uint64 {
	v := s.cfg.Node.View()
	defer v.Close()
	if r, err := engine.AwaitedRun(v, m.Id, m.Number); err == nil {
		return r.Number
	}
	return m.Number
}

// outcomeOf waits for a run's end, which this node's own apply brings.
func (s *service) outcomeOf(ctx context.Context, m *edriv1.WaitRunRequest) (*edriv1.RunOutcome, error) {
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	if m.Wait != 0 {
		ctx, cancel = context.WithTimeout(ctx, max(time.Duration(m.Wait), 0))
		defer cancel()
	}
	paused := s.cfg.Node.Paused()
	if paused != nil {
		cancel() // a run that has not ended will not
	}
	if err := s.mayAwait(ctx, m.Id, m.Number); err != nil {
		return nil, err
	}
	o, err := s.cfg.Workflows.Await(ctx, s.cfg.Node, m.Id, m.Number)
	if err != nil {
		return nil, err
	}
	if err := s.mayRun(ctx, m.Id, o.Number, core.Read, core.Start); err != nil {
		return nil, err
	}
	if o.Status == workflows.Running && paused != nil {
		return nil, paused
	}
	if o.Status == workflows.Running && s.cfg.Lifetime.Err() != nil {
		return nil, event.Errorf(event.CodeUnavailable, "the node is stopping")
	}
	if o.Status == workflows.Running && m.Wait == 0 {
		return nil, context.Cause(ctx) // of the call, which is over: it has no outcome
	}
	return &edriv1.RunOutcome{
		Number: o.Number, Status: runwire.StatusMessage(o.Status), Result: string(o.Result), Error: string(o.Failure), Tag: m.Tag,
	}, nil
}

// mayAwait refuses to wait for a run that is hidden from the caller: the wait itself would tell of it.
// A run that is not here may still come.
func (s *service) mayAwait(ctx context.Context, id string, number uint64) error {
	if callerOf(ctx).grants() == nil {
		return nil
	}
	v := s.cfg.Node.View()
	defer v.Close()
	if r, err := engine.AwaitedRun(v, id, number); err == nil {
		return callerOf(ctx).needsOneToRun(r.Type, id, number, core.Read, core.Start)
	}
	return nil
}

// soonKnown is how long a run whose number is known may take to be there: it was begun, as a
// rule, and this node is behind by a moment.
const soonKnown = 50 * time.Millisecond

// knownOutcomeOf is outcomeOf where this node may be behind. A run that is there by its
// number is the one; else the node first comes to where the cluster is, by itself within a
// moment, or it asks.
func (s *service) knownOutcomeOf(ctx context.Context, m *edriv1.WaitRunRequest) (*edriv1.RunOutcome, error) {
	if m.Number != 0 {
		o, err := s.outcomeOf(ctx, m)
		if event.CodeOf(err) == event.CodeNotFound && s.comesSoon(ctx, m.Number) {
			o, err = s.outcomeOf(ctx, m)
		}
		if event.CodeOf(err) != event.CodeNotFound {
			return o, err
		}
	}
	if err := s.await(ctx, freshness{linearizable: true}); err != nil {
		return nil, err
	}
	return s.outcomeOf(ctx, m)
}

// comesSoon waits a moment for a run that this node does not know, and reports whether it does.
func (s *service) comesSoon(ctx context.Context, number uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, soonKnown)
	defer cancel()
	return s.cfg.Workflows.AwaitStart(ctx, s.cfg.Node, number)
}
