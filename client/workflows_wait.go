package client

import (
	"context"
	"sync"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/client/internal/runstreams"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
)

// RunOutcome is how a run ended.
type RunOutcome = run.RunOutcome

// WaitRun waits until a run and all runs that continue it have ended, or until ctx ends. A change
// of leader does not interrupt it.
func (c *Client) WaitRun(ctx context.Context, run RunID) (RunOutcome, error) {
	request := &edriv1.WaitRunRequest{Id: run.ID, Number: run.Number}
	var m *edriv1.RunOutcome
	err := c.cluster.Await(ctx, c.cluster.Servers.TowardsLeader, func(ctx context.Context, n *nodes.Server) error {
		response, err := workflowsWait.Call(ctx, n, request)
		if err == nil {
			m = response
		}
		return err
	})
	if err != nil {
		return RunOutcome{}, notEnded(ctx, run, err)
	}
	return newOutcomeOf(run.ID, m)
}

func newOutcomeOf(id string, m *edriv1.RunOutcome) (RunOutcome, error) {
	e, err := runwire.ParseError(m.Error)
	return RunOutcome{Run: RunID{ID: id, Number: m.Number}, Status: runwire.StatusOf(m.Status), Result: []byte(m.Result), Err: e}, err
}

// notEnded rewords err for a wait whose context ended before the run did.
func notEnded(ctx context.Context, run RunID, err error) error {
	return nodes.ExplainSlowRun(ctx, err, "gave up waiting for the end of run "+run.ID)
}

// RunWaiter returns a new waiter. Close it after use.
func (c *Client) RunWaiter() *RunWaiter {
	ctx, cancel := context.WithCancelCause(c.cluster.Life)
	return &RunWaiter{client: c, ctx: ctx, cancel: &cancel}
}

// RunWaiter waits for many runs over one stream. That is cheaper than WaitRun, which makes one
// request for each run.
type RunWaiter struct {
	client *Client
	ctx    context.Context          // ends when the waiter or its client is closed
	cancel *context.CancelCauseFunc // a pointer keeps RunWaiter comparable

	mu     sync.Mutex
	stream *runstreams.WaitStream // nil until the first wait
}

// Wait works like Client.WaitRun.
func (w *RunWaiter) Wait(ctx context.Context, run RunID) (RunOutcome, error) {
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(w.ctx, cancel)()
	var m *edriv1.RunOutcome
	err := w.client.cluster.Await(waiting, w.client.cluster.Servers.TowardsLeader, func(ctx context.Context, n *nodes.Server) error {
		s, err := w.open(n)
		if err == nil {
			m, err = s.Wait(ctx, run)
		}
		if w.ctx.Err() != nil {
			// Cancel now, since AfterFunc may not have run yet. Otherwise Cluster.Await would record a node failure.
			cancel()
		}
		return err
	})
	if err != nil && w.ctx.Err() != nil {
		return RunOutcome{}, rpcerr.WithCause(event.Errorf(event.CodeUnavailable, "cannot wait for the run"), ErrClosed)
	}
	if err != nil {
		return RunOutcome{}, notEnded(ctx, run, err)
	}
	return newOutcomeOf(run.ID, m)
}

// Close ends the waits that are under way. These waits and all later waits return an error that wraps ErrClosed.
func (w *RunWaiter) Close() { (*w.cancel)(ErrClosed) }

// open returns the current stream. If no stream is open, it opens a stream to n.
func (w *RunWaiter) open(n *nodes.Server) (*runstreams.WaitStream, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() != nil {
		return nil, ErrClosed
	}
	if w.stream != nil && !w.stream.Ended() {
		return w.stream, nil
	}
	w.stream = runstreams.OpenWaits(w.ctx, &w.client.cluster, n)
	return w.stream, nil
}
