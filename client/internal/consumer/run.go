package consumer

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/client/internal/tunnelstream"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// These defaults apply to unset fields of a managers.Consumer.
const (
	defaultHandleTimeout = 30 * time.Second
	defaultGrace         = 5 * time.Second
)

// settleTimeout is how long Consume waits at shutdown for the cluster to confirm the last handler results, such as
// acknowledgements. It leaves time for a change of leader.
const settleTimeout = 10 * time.Second

// maxConcurrency is the highest Concurrency of a Consumer.
const maxConcurrency = 100_000

// errTimeout and errEnding are the causes with which a handler's context is canceled.
var (
	errTimeout = errors.New("the time for the delivery is over")
	errEnding  = errors.New("the member leaves")
)

// Run handles a subscription's deliveries until ctx ends. Client.Consume states the contract.
func Run(ctx context.Context, c *nodes.Cluster, tunnels *tunnelstream.Stream, subscription string, k managers.Consumer) error {
	if err := event.CheckName("subscription", subscription); err != nil {
		return err
	}
	if err := c.CheckVersion(ctx); err != nil {
		return err
	}
	k, err := normaliseConsumer(k)
	if err != nil {
		return err
	}
	for {
		if c.Life.Err() != nil {
			return rpcerr.WithCause(event.Errorf(event.CodeUnavailable, "consumer not started"), rpcerr.ErrClosed)
		}
		m, err := runMember(ctx, c, tunnels, subscription, k)
		switch {
		case !m.moved:
			return err
		case ctx.Err() != nil:
			return nil
		case !k.Epoch.IsZero():
			return err
		}
	}
}

// runMember runs one member until ctx ends or the cluster's epoch changes. The member must drop its deliveries when the
// epoch changes. A restored cluster may have a different event at the same position, and would accept an old
// delivery's token as an acknowledgement of that event.
func runMember(ctx context.Context, c *nodes.Cluster, tunnels *tunnelstream.Stream, subscription string, k managers.Consumer) (*member, error) {
	// The member's streams outlive ctx, because the member must still report its handlers' results to the cluster.
	life, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	release := context.AfterFunc(c.Life, func() { stop(rpcerr.ErrClosed) })
	defer release()
	m := newMember(c, tunnels, ctx, life, subscription, k)
	var helpers sync.WaitGroup
	helpers.Go(func() { m.shutDownOnCancel(stop) })
	handling, handled := context.WithCancel(context.WithoutCancel(ctx))
	var stalled error
	helpers.Go(func() { stalled = m.watchHangs(handling) })
	err := m.run()
	m.end()
	m.stopHandles(err)
	m.handles.Wait()
	handled()
	stop(nil)
	helpers.Wait()
	return m, cmp.Or(err, stalled)
}

func normaliseConsumer(k managers.Consumer) (managers.Consumer, error) {
	if k.Handle == nil {
		return k, event.Errorf(event.CodeInvalid, "Consumer.Handle is nil; set it to the function that handles deliveries")
	}
	k.Concurrency = cmp.Or(k.Concurrency, 1)
	if k.Concurrency < 0 || k.Concurrency > maxConcurrency {
		return k, event.Errorf(event.CodeInvalid, "concurrency %d must be between 1 and %d", k.Concurrency, maxConcurrency)
	}
	k.Timeout = cmp.Or(k.Timeout, defaultHandleTimeout)
	k.Grace = cmp.Or(k.Grace, defaultGrace)
	if k.Timeout < 0 || k.Grace < 0 {
		return k, event.Errorf(event.CodeInvalid, "timeout %v and grace %v: must be positive", k.Timeout, k.Grace)
	}
	if k.Refused == nil {
		k.Refused = func(managers.Delivery, error) {}
	}
	return k, nil
}

// run keeps the member connected until it has shut down, and opens a new stream after each failure.
func (m *member) run() error {
	pause := m.cluster.NewBackoff(nodes.MaxWriteWait)
	var tried nodes.Tries
	for !m.left() {
		progress, f := m.serve()
		if m.left() {
			break
		}
		if m.life.Err() != nil {
			return m.unsettledError()
		}
		if progress {
			pause.Succeeded()
			tried = nodes.Tries{}
		}
		m.cluster.Logger.Debug("delivery stream ended", "subscription", m.subscription, "error", f.Err)
		tried.Failed(m.life, f)
		err := tried.Explain(f.Err)
		if m.moved || !rpcerr.Retryable(err.Code) && !rpcerr.NeedsNewSession(err.Code) {
			return err
		}
		if !pause.Pause(m.life, err) && m.life.Err() == nil {
			return err
		}
	}
	return nil
}

// unsettledError returns the error of Consume if the member stops before the cluster has confirmed its last handler
// results.
//
// It returns nil if the caller asked Consume to stop. That is safe: the cluster has either committed those results, or
// will deliver the events again.
func (m *member) unsettledError() error {
	if m.asked.Err() == nil || m.cluster.Life.Err() != nil {
		return rpcerr.WithCause(event.Errorf(event.CodeUnavailable, "consumer stopped"), context.Cause(m.life))
	}
	return nil
}

// shutDownOnCancel shuts the member down when the context of Consume ends. The member takes no new deliveries, waits
// up to Grace for its handlers, and then waits up to settleTimeout for the cluster to confirm the handlers' results.
func (m *member) shutDownOnCancel(stop context.CancelCauseFunc) {
	select {
	case <-m.asked.Done():
	case <-m.life.Done():
		return
	}
	m.end()
	handled := make(chan struct{})
	go func() {
		defer close(handled)
		m.handles.Wait()
	}()
	grace := time.NewTimer(m.consumer.Grace)
	defer grace.Stop()
	select {
	case <-grace.C:
		m.mu.Lock()
		m.late = true
		m.mu.Unlock()
		m.stopHandles(rpcerr.WithCause(event.Errorf(event.CodeUnavailable, "%v", errEnding), context.Cause(m.asked)))
	case <-m.life.Done():
	case <-handled:
	}
	<-handled
	late := time.NewTimer(settleTimeout)
	defer late.Stop()
	select {
	case <-late.C:
		stop(errEnding)
	case <-m.life.Done():
	}
}
