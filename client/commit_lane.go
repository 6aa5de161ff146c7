package client

import (
	"context"
	"slices"
	"sync"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/sending"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
)

// These constants limit the unanswered commits in one lane, which is a queue of commits with its own session. The
// cluster keeps at most 256 results and 64 KiB of results for each session, and a result takes about 20 bytes per
// operation. If the cluster drops a result before the client has read it, the commit fails with outcome_unknown.
const (
	maxCalls     = 256
	maxCallOps   = 2500
	maxCallBytes = 8 << 20
)

// A lane is a queue of commits that many callers share. Its commits are numbered within one session, so that the
// cluster recognizes a resent commit. The method run sends the commits, and commit_lane_results.go removes the finished
// commits.
//
// The queue is ordered by sequence number:
//
//	    settled or not    │ to be written to   │ without a
//	 written to the stream│ this stream (again)│ sequence
//	0 ─────────────────▶ sent ────────────▶ assigned ───▶ len
type lane struct {
	cluster  *nodes.Cluster
	ctx      context.Context // the lane's own lifetime
	stop     func()          // cancels ctx
	producer string          // the producer's name, or "" for an anonymous session
	// onRoom is called when commits have left the queue, so that waiting callers can add theirs. mu is not held
	// during the call.
	onRoom func()
	// wake tells the sending goroutine (lane.run) that there is something to send, or that the lane is closed.
	wake chan struct{}
	// The first channel is closed once a producer's session is open. The second is closed once the queue accepts no
	// more commits.
	opened, gone chan struct{}
	nodes.Patience

	mu      sync.Mutex
	epoch   []byte
	session uint64 // the session id, or 0 before a session is open
	next    uint64 // the next sequence number to assign
	acked   uint64 // all commits up to this sequence number are finished
	queue   []*call
	sent    int
	assigned,
	ops, bytes int
	startAt uint64        // the last sequence number that the producer had used before it was opened
	dead    error         // why the lane accepts no more calls, or nil while it accepts them
	server  *nodes.Server // the server of the most recent stream
	// located is the epoch that the current server has reported. A server refuses sessions from other epochs.
	located event.Epoch
	// draining is true if nothing more may be written to the current stream. The method run then waits for the
	// remaining results.
	draining bool
	// refused is true if the server has refused a commit, so that the lane will abandon this stream.
	refused bool
	tried   nodes.Tries // the attempts since the last stream that returned results
}

func newLane(c *nodes.Cluster, producer string) *lane {
	ctx, cancel := context.WithCancelCause(c.Life)
	return &lane{
		cluster:  c,
		ctx:      ctx,
		stop:     func() { cancel(ErrClosed) },
		producer: producer,
		onRoom:   func() {},
		wake:     make(chan struct{}, 1),
		opened:   make(chan struct{}),
		gone:     make(chan struct{}),
		Patience: c.NewPatience(),
	}
}

// offer adds a commit to the queue, and reports whether it did so. It refuses if the queue is full or closed.
func (l *lane) offer(c *call) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	full := len(l.queue) >= maxCalls || l.ops+c.n > maxCallOps || l.bytes+len(c.ops) > maxCallBytes
	if l.dead != nil || full && len(l.queue) > 0 {
		return false
	}
	l.queue = append(l.queue, c)
	l.ops += c.n
	l.bytes += len(c.ops)
	wakeup.Send(l.wake)
	return true
}

// failure returns why the lane accepts no more calls, or nil if it still accepts them.
func (l *lane) failure() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.dead
}

// idle reports whether there is no commit to send and no producer session to open.
func (l *lane) idle() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.queue) == 0 && (l.producer == "" || l.session != 0 || l.dead != nil)
}

// rewind prepares to resend all unfinished commits on a new stream.
//
// A commit whose caller no longer waits is resent without its operations, only to use up its sequence number. A
// producer's commits keep their operations, because each of its sequence numbers identifies specific operations.
func (l *lane) rewind(n *nodes.Server) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.server, l.sent, l.draining, l.refused = n, 0, false, false
	if l.producer != "" {
		return
	}
	for _, c := range l.queue[:l.assigned] {
		if c.abandoned {
			l.empty(c)
		}
	}
}

func (l *lane) empty(c *call) {
	l.ops -= c.n
	l.bytes -= len(c.ops)
	c.ops, c.n = nil, 0
}

// take appends a CommitFrame with the unsent calls to dst. It appends nothing if all calls have been sent.
func (l *lane) take(dst []byte) []byte {
	l.mu.Lock()
	before := len(l.queue)
	if !l.draining {
		l.refuseStaleLocked()
		dst = l.takeLocked(dst)
	}
	room := len(l.queue) < before
	l.mu.Unlock()
	if room {
		l.onRoom()
	}
	return dst
}

// refuseStaleLocked fails each unsent commit whose expected revision may date from before a restore. A producer
// checks its own commits, because its sequence numbers must have no gaps.
func (l *lane) refuseStaleLocked() {
	if l.producer != "" {
		return
	}
	for i := l.assigned; i < len(l.queue); {
		c := l.queue[i]
		if err := l.cluster.Epochs.Check(c.known, l.located, c.ops); err != nil {
			c.finish(Result{}, err)
			l.removeLocked(c)
		} else {
			i++
		}
	}
}

func (l *lane) takeLocked(dst []byte) []byte {
	head := wire.CommitHead{Epoch: l.epoch, Session: l.session, AckedThrough: l.acked}
	for ; l.sent < len(l.queue); l.sent++ {
		c := l.queue[l.sent]
		if c.finished {
			continue
		}
		if len(dst) > 0 && len(dst)+len(c.ops) > sending.MaxFrame {
			break
		}
		if l.sent == l.assigned {
			l.assignLocked(c)
		}
		c.sends++
		head.Each, head.Sequence, head.FirstSequence, head.Unsearched = c.each, c.last, c.first, uint64(c.unsearched)
		if c.first == c.last {
			head.FirstSequence = 0
		}
		dst = wire.AppendFrameCommit(dst, &head, c.ops)
	}
	return dst
}

func (l *lane) assignLocked(c *call) {
	if c.last == 0 {
		c.first, c.last = l.next, l.next
	}
	l.next = c.last + 1
	l.assigned++
}

// drain stops sending commits on the current stream. The method drained then reports whether all results have
// arrived.
func (l *lane) drain() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.draining = true
}

func (l *lane) drained() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.sent == 0
}

// hearsOut reports whether to keep reading a stream after the server has refused a commit. It is worth reading on while
// later commits are unanswered.
//
// The server does not execute those commits, but only its answers on this stream prove that. Without the answers, a
// refusal on the next stream would give their callers outcome_unknown.
func (l *lane) hearsOut() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.refused && slices.ContainsFunc(l.queue[:l.sent], func(c *call) bool { return !c.finished && c.heard < c.sends })
}

// sequence returns the next commit's sequence number.
func (l *lane) sequence() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.next
}
