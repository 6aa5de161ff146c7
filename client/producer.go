package client

import (
	"context"
	"sync"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/spans"
)

// Producer is a named writer that numbers its commits, and the cluster remembers its progress until DeleteProducer.
// It is meant for imports, with line numbers as sequence numbers. After an interruption, open it again and continue
// after the number that Last returns. No line is lost or stored twice, however large the file is.
//
// Use a name in one producer at a time. If two producers send the same sequences with the same content, both get the
// same results. If they differ, one producer fails with the error code invalid.
type Producer struct {
	name  string
	lane  *lane
	last  uint64 // last executed sequence at the time the producer was opened
	epoch event.Epoch
	room  chan struct{}
	// checking is true if the program only replays workflow histories. The producer then accepts every commit and
	// sends nothing; see noCluster.
	checking bool

	mu   sync.Mutex
	next uint64 // the first sequence of the next commit
}

// Producer opens the producer with the given name, and creates it if it does not exist.
func (c *Client) Producer(ctx context.Context, name string) (*Producer, error) {
	if err := event.CheckName("producer", name); err != nil {
		return nil, err
	}
	if err := c.checkLevel(ctx); err != nil {
		return nil, err
	}
	p := &Producer{name: name, lane: newLane(c, name), room: make(chan struct{}, 1), checking: c.checking, next: 1}
	if c.checking {
		return p, nil
	}
	p.lane.onRoom = func() {
		wakeup.Send(p.room)
	}
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return nil, withCause(event.Errorf(event.CodeUnavailable, "producer not opened"), ErrClosed)
	}
	c.start(p.lane)
	c.mu.Unlock()
	select {
	case <-p.lane.opened:
		c.wrote(nil)
	case <-p.lane.gone:
		return nil, p.lane.failure()
	case <-ctx.Done():
		p.Close()
		return nil, ended(ctx, nil)
	}
	p.lane.mu.Lock()
	defer p.lane.mu.Unlock()
	p.last, p.epoch = p.lane.startAt, epochOf(p.lane.epoch)
	p.next = p.last + 1
	return p, nil
}

// Name is the producer's name.
func (p *Producer) Name() string { return p.name }

// Last returns the last sequence number that the cluster had executed when the producer was opened, or 0.
func (p *Producer) Last() uint64 { return p.last }

// Commit sends the operations as one commit, which uses the sequence numbers in the range [first, last]. These numbers
// must have no gaps: the first commit begins at Last()+1, and each later one right after the previous commit. An empty
// commit uses up its numbers too.
//
// If the flag (each) is true, every operation succeeds or fails on its own. Otherwise all take effect or none.
//
// Commit does not wait for the result, but it blocks while too many commits are unanswered. Commits
// take effect in order.
func (p *Producer) Commit(ctx context.Context, first, last uint64, each bool, ops []Op) (*Pending, error) {
	return p.commit(ctx, 0, first, last, each, ops)
}

// CommitSearched is like Commit, for events that must be unique in the whole history, not only in the deduplication
// window. The caller must have searched the history for these events without finding them. Pass the last position that
// the search covered.
//
// If there is a gap between that position and the window, the commit fails with the error code compacted and the
// producer ends. Open it again, search further and resend the commit. CommitSearched needs a cluster that reports
// Retention.Window.
func (p *Producer) CommitSearched(ctx context.Context, searched event.Position, first, last uint64, each bool, ops []Op) (*Pending, error) {
	return p.commit(ctx, searched+1, first, last, each, ops)
}

func (p *Producer) commit(ctx context.Context, unsearched event.Position, first, last uint64, each bool, ops []Op) (*Pending, error) {
	encoded, err := joinOps(p.lane.client.completeOps(ctx, ops, each))
	if err != nil {
		return nil, err
	}
	if err := p.lane.client.checkLevel(ctx); err != nil {
		return nil, err
	}
	if err := p.lane.client.epochs.checkRevisions(p.epoch, encoded); err != nil {
		return nil, err
	}
	if spans.On() && !p.checking {
		encoded = p.lane.client.injectTrace(ctx, encoded, spans.Current(ctx), spans.Context{})
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if first != p.next || last < first || last == 1<<64-1 {
		return nil, event.Errorf(event.CodeInvalid, "sequences %d to %d: the range must begin at %d and must not be empty", first, last, p.next)
	}
	c := newCall(encoded, len(ops))
	c.each, c.first, c.last, c.unsearched = each, first, last, unsearched
	if p.checking {
		c.finish(Result{Results: make([]OpResult, len(ops))}, nil)
	}
	for !p.checking && !p.lane.offer(c) {
		if err := p.lane.failure(); err != nil {
			return nil, err
		}
		select {
		case <-p.room:
		case <-p.lane.gone:
		case <-ctx.Done():
			return nil, ended(ctx, nil)
		}
	}
	p.next = last + 1
	return &Pending{call: c, FirstSequence: first, LastSequence: last}, nil
}

// Close ends the producer; commits without a result end as outcome_unknown. The cluster still
// remembers its name and progress.
func (p *Producer) Close() {
	p.lane.stop()
}

// Pending is a commit that a Producer has accepted for sending.
type Pending struct {
	call *call
	// FirstSequence and LastSequence are the commit's range of sequences.
	FirstSequence, LastSequence uint64
}

// Done returns a channel that is closed when the result arrives.
func (p *Pending) Done() <-chan struct{} { return p.call.done }

// Wait waits for the result. If ctx ends first, the commit is still in progress, and Wait may be
// called again.
func (p *Pending) Wait(ctx context.Context) (Result, error) {
	select {
	case <-p.call.done:
		return p.call.result, p.call.err
	default:
	}
	select {
	case <-p.call.done:
		return p.call.result, p.call.err
	case <-ctx.Done():
		return Result{}, outcomeUnknown("the commit has no result yet; call Wait again", context.Cause(ctx))
	}
}
