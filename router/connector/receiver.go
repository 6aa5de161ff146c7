package connector

import (
	"context"
	"sync"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/router/links"
)

// receiver commits the events that arrive over a link in this cluster.
type receiver struct {
	node   Node
	gate   *gate
	link   string
	prefix string
	caller consensus.Caller
	peer   event.Epoch // the source's epoch
}

var _ destination = (*receiver)(nil)

func (r *receiver) cursor(context.Context) (event.Position, error) {
	v := r.node.View()
	defer v.Close()
	l, err := links.Get(v, r.link)
	if err != nil {
		return 0, err
	}
	return l.Cursor, nil
}

// submit commits a batch after the batches of earlier calls. The done callback is called once, and must not block.
func (r *receiver) submit(ctx context.Context, b *batch, done func(error)) {
	if spans.On() {
		done = r.inSpans(ctx, b, done)
	}
	leave, err := r.gate.enter(ctx, b.catchesUp())
	if err != nil {
		done(err)
		return
	}
	r.node.SubmitAs(r.caller, [][]byte{b.commit(r.link, r.peer, r.prefix)}, func(_ int, result []byte, failed *event.Error) {
		leave()
		var err error
		if failed == nil {
			failed, err = core.DecodeResultError(result)
		}
		if failed != nil {
			err = failed
		}
		done(err)
	})
}

func (r *receiver) open(ctx context.Context) writer {
	return &submitter{ctx, r, make(chan chan error, maxUnderWay)}
}

// submitter implements the writer interface for batches that a link commits in this cluster.
type submitter struct {
	ctx      context.Context
	receiver *receiver
	results  chan chan error
}

func (s *submitter) send(b *batch) {
	result := make(chan error, 1)
	s.results <- result
	s.receiver.submit(s.ctx, b, func(err error) { result <- err })
}

func (s *submitter) result() error {
	select {
	case err := <-<-s.results:
		return err
	case <-s.ctx.Done():
		return s.ctx.Err()
	}
}

const (
	// maxCatchingUp limits how many backlog batches are being committed at the same time.
	maxCatchingUp = 3
	// A link that copies a backlog pauses after each batch, to let other commits through. maxYield limits that pause,
	// as a multiple of the batch's duration. So batches get at least a tenth of the time.
	maxYield = 9
	// maxPause is the longest pause after a batch. Without it, a batch that has waited for an election would cause a
	// very long pause.
	maxPause = time.Second
	// Batches whose results arrive within roundTime are assumed to have been applied together.
	roundTime = time.Millisecond
)

// gate throttles links that copy a backlog, so that the cluster's other commits are not delayed. After each batch it
// pauses. The pause is the batch's duration multiplied by the number of waiting commits, but at most by maxYield. All
// links of a node share the gate.
type gate struct {
	waiting func() int // returns the number of commits that the leader has not answered
	turns   chan struct{}

	mu     sync.Mutex
	inside int // the number of batches in flight
	// This is the number of batches that have just finished, since the time gate.round. For a moment, gate.waiting
	// still counts them as waiting commits.
	answered int
	round    time.Time
	left     time.Time // when the last backlog batch finished
	until    time.Time // the earliest time at which the next backlog batch may start
}

func newGate(waiting func() int) *gate {
	return &gate{waiting: waiting, turns: make(chan struct{}, maxCatchingUp)}
}

// enter waits until a batch may be committed. Only batches of a backlog have to wait. Call the returned function when
// the batch has its result.
func (g *gate) enter(ctx context.Context, catchesUp bool) (leave func(), err error) {
	if catchesUp {
		if err := g.awaitTurn(ctx); err != nil {
			return nil, err
		}
	}
	began := time.Now()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.inside++
	return func() {
		waiting, now := g.waiting(), time.Now()
		g.mu.Lock()
		defer g.mu.Unlock()
		if now.Sub(g.round) > roundTime {
			g.round, g.answered = now, 0
		}
		others := min(waiting-g.inside-g.answered, maxYield)
		g.answered++
		g.inside--
		if !catchesUp {
			return
		}
		took := min(now.Sub(began), now.Sub(g.left))
		if others > 0 {
			// This batch ran during an earlier pause, so add that time to the new pause.
			owed := max(g.until.Sub(now)+took, 0)
			g.until = now.Add(min(owed+took*time.Duration(others), maxPause))
		}
		g.left = now
		<-g.turns
	}, nil
}

func (g *gate) awaitTurn(ctx context.Context) error {
	select {
	case g.turns <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	for {
		g.mu.Lock()
		pause := time.Until(g.until)
		g.mu.Unlock()
		if pause <= 0 {
			return nil
		}
		if err := timing.Sleep(ctx, pause); err != nil {
			<-g.turns
			return err
		}
	}
}
