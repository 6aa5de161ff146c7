package client

import (
	"context"
	"iter"
	"sync"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/revisions"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/internal/seen"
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
	// sends nothing.
	checking bool

	mu   sync.Mutex
	next uint64 // the first sequence of the next commit
}

// Producer opens the producer with the given name, and creates it if it does not exist.
func (c *Client) Producer(ctx context.Context, name string) (*Producer, error) {
	if err := event.CheckName("producer", name); err != nil {
		return nil, err
	}
	if err := c.cluster.CheckVersion(ctx); err != nil {
		return nil, err
	}
	p := &Producer{name: name, lane: newLane(&c.cluster, name), room: make(chan struct{}, 1), checking: c.cluster.Checking, next: 1}
	if c.cluster.Checking {
		return p, nil
	}
	p.lane.onRoom = func() {
		wakeup.Send(p.room)
	}
	if !c.cluster.Launch(p.lane.run) {
		return nil, rpcerr.WithCause(event.Errorf(event.CodeUnavailable, "producer not opened"), ErrClosed)
	}
	select {
	case <-p.lane.opened:
		c.cluster.Wrote(nil)
	case <-p.lane.gone:
		return nil, p.lane.failure()
	case <-ctx.Done():
		p.Close()
		return nil, nodes.Ended(ctx, nil)
	}
	p.lane.mu.Lock()
	defer p.lane.mu.Unlock()
	p.last, p.epoch = p.lane.startAt, revisions.EpochOf(p.lane.epoch)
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
// producer ends. Open it again, search further and resend the commit.
func (p *Producer) CommitSearched(ctx context.Context, searched event.Position, first, last uint64, each bool, ops []Op) (*Pending, error) {
	return p.commit(ctx, searched+1, first, last, each, ops)
}

func (p *Producer) commit(ctx context.Context, unsearched event.Position, first, last uint64, each bool, ops []Op) (*Pending, error) {
	encoded, err := joinOps(ops)
	if err != nil {
		return nil, err
	}
	known := seen.In(ctx)
	if err := p.lane.cluster.Epochs.Check(known, p.epoch, encoded); err != nil {
		return nil, err
	}
	if spans.On() && !p.checking {
		encoded = spans.Carry(encoded, spans.Current(ctx), spans.Context{})
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if first != p.next || last < first || last == 1<<64-1 {
		return nil, event.Errorf(event.CodeInvalid, "sequences %d to %d: the range must begin at %d and must not be empty", first, last, p.next)
	}
	c := newCall(encoded, len(ops))
	c.known = known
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
			return nil, nodes.Ended(ctx, nil)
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
		return Result{}, rpcerr.OutcomeUnknown("the commit has no result yet; call Wait again", context.Cause(ctx))
	}
}

const (
	eventsListProducers  nodes.Unary[edriv1.ListProducersRequest, edriv1.ListProducersResponse] = rpcnames.EventsListProducersProcedure
	eventsDeleteProducer nodes.Unary[edriv1.DeleteProducer, edriv1.DeleteProducerResponse]      = rpcnames.EventsDeleteProducerProcedure
)

// ProducerInfo describes a named producer.
type ProducerInfo struct {
	Name string
	// Last is the producer's last sequence number that the cluster has executed, or 0 if there is none.
	Last uint64
	// Used is the time of the producer's last commit, or of its creation if it has none.
	Used time.Time
}

// Producers returns the producers whose names begin with prefix, sorted by name in byte order. The sequence ends after
// the first error.
func (c *Client) Producers(ctx context.Context, prefix string, consistency Consistency) iter.Seq2[ProducerInfo, error] {
	return func(yield func(ProducerInfo, error) bool) {
		request := &edriv1.ListProducersRequest{Prefix: prefix}
		for more := true; more; {
			page, err := c.listProducers(ctx, consistency, request)
			if err != nil {
				yield(ProducerInfo{}, err)
				return
			}
			for _, p := range page.Producers {
				if !yield(ProducerInfo{Name: p.Name, Last: p.LastSequence, Used: time.Unix(0, p.LastUsed).UTC()}, nil) {
					return
				}
				request.After = p.Name
			}
			more = page.More && len(page.Producers) > 0
		}
	}
}

func (c *Client) listProducers(ctx context.Context, consistency Consistency, request *edriv1.ListProducersRequest) (page *edriv1.ListProducersResponse, err error) {
	return nodes.Invoke(ctx, c.askState(nodes.FromNode, consistency, &request.Consistency), eventsListProducers, request)
}

// DeleteProducer makes the cluster forget a producer's name and progress. Use it for finished
// imports that will not be repeated. After outcome_unknown the name may still exist.
//
// An open Producer with that name ends. Its commits in progress fail with outcome_unknown, later
// ones with session_expired.
//
// A new Producer with that name begins at sequence 1. If it resends events that are older than the
// deduplication window (Retention.Window), they are stored twice. To avoid that, search for them
// first and use CommitSearched.
func (c *Client) DeleteProducer(ctx context.Context, name string) error {
	if err := event.CheckName("producer", name); err != nil {
		return err
	}
	request := &edriv1.DeleteProducer{Name: name}
	return c.cluster.DeleteOnce(ctx, func(ctx context.Context, n *nodes.Server) error {
		_, err := eventsDeleteProducer.Call(ctx, n, request)
		return err
	}, func(ctx context.Context) error {
		// An exact match sorts first among the names with this prefix.
		page, err := c.listProducers(ctx, Linearizable, &edriv1.ListProducersRequest{Prefix: name, Limit: 1})
		if err == nil && (len(page.Producers) == 0 || page.Producers[0].Name != name) {
			return event.Errorf(event.CodeNotFound, "producer %q does not exist", name)
		}
		return err
	})
}
