package proposer

import (
	"errors"
	"math"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

const (
	// Raft entries are filled with commits up to this size. A larger commit gets its own entry.
	targetEntryBytes = 1 << 20
	// proposerDepth is the number of entries in flight. The followers store one entry while the leader writes the next.
	// More entries are allowed if the round trip to the followers is long; see dueLocked.
	proposerDepth = 2
	// If the round trip to the followers is long, the leader may have extra entries in flight, but only up to
	// maxOverlapBytes in total. The limit exists because a leadership transfer waits for all entries in flight.
	maxOverlapBytes = 4 << 20
	// Each entry costs every node a message and a sync. While at least crowdedCommits commits are in flight, the
	// next entry waits until it has fullEntryBytes. Under such load, larger batches help more than sending early.
	crowdedCommits = 16
	fullEntryBytes = 64 << 10
	// These constants limit the leader's queue of commits. If the queue is full, further commits fail with the error
	// code "overloaded".
	maxQueuedBytes   = 64 << 20
	maxQueuedCommits = 1 << 17
	// EnqueueTimeout is how long Raft's main loop may take to accept an entry.
	EnqueueTimeout = 2 * time.Second
)

// Origin is the sender of a queued commit: a caller on this node, or another node that forwarded a batch. For each
// commit, exactly one of the two methods is called.
type Origin interface {
	// Settled reports that the entry with commit i was passed to Raft. The outcome is known when the entry is
	// applied.
	Settled(i int)
	// Refused reports that this attempt to execute commit i has failed. The error says either that the commit was not
	// executed, or that its outcome is unknown.
	Refused(i int, err *event.Error)
}

// Queued is a sealed commit on its way to the Raft log.
type Queued struct {
	Commit []byte
	From   Origin
	Index  int
	Held   bool // a state machine must approve the commit before it is proposed; see core.Mux.Admit
	Own    bool // the commit is internal to the cluster, and is accepted even while disks are full
	// Repeatable is true if the commit has a session, so that its sender can safely retry it.
	Repeatable bool
}

// Applier is the part of raft.Raft that the proposer needs.
type Applier interface {
	ApplyLog(entry raft.Log, timeout time.Duration) raft.ApplyFuture
}

// Proposer batches the leader's queued commits into entries of the Raft log. A single goroutine builds the entries. If
// the queue is full, further commits are refused with the error code "overloaded".
type Proposer struct {
	raft        Applier
	raftStopped chan struct{}           // closed when Raft has shut down
	header      func() core.EntryHeader // returns the next entry's header; called on the proposer's goroutine
	distances   *shared.Distances

	mu          sync.Mutex
	wake        *sync.Cond
	queue       []Queued
	bytes       int
	term        uint64 // the term in which this node leads and has applied a command of its own, or 0
	closed      bool
	flights     int // entries in flight
	flying      int // the number of commits in flight
	flyingBytes int // the total size of the commits in flight
	running     sync.WaitGroup
	// spacing is true for a short time after each entry, if the round trip to the followers is long. It spreads the
	// entries evenly over the round trip; see dueLocked.
	spacing   bool
	gathering gathering
}

// New starts a Proposer, which refuses commits until SetTerm is called. Close stops it.
//
// The Proposer calls announce with true when the load is so high that another entry will probably follow at once, and
// with false when that is over. That function must not block.
func New(r Applier, raftStopped chan struct{}, distances *shared.Distances, header func() core.EntryHeader, announce func(bool)) *Proposer {
	p := &Proposer{raft: r, raftStopped: raftStopped, distances: distances, header: header}
	p.wake = sync.NewCond(&p.mu)
	p.gathering = gathering{timer: time.AfterFunc(math.MaxInt64, p.endGathering), announce: announce}
	p.running.Add(1)
	go p.run()
	return p
}

// Enqueue adds all of the commits in order, or none of them. They are either proposed in the given term or refused.
func (p *Proposer) Enqueue(items []Queued, term uint64) *event.Error {
	size := 0
	for i := range items {
		size += len(items[i].Commit)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.closed:
		return event.Errorf(event.CodeUnavailable, "the node is stopping")
	case p.term == 0 || term != p.term:
		return event.Errorf(event.CodeNotLeader, "this node does not lead")
	case len(p.queue) > 0 && (p.bytes+size > maxQueuedBytes || len(p.queue)+len(items) > maxQueuedCommits):
		return event.Errorf(event.CodeOverloaded, "%d commits with %d bytes are queued, and the limit is %d bytes; try again later", len(p.queue), p.bytes, maxQueuedBytes)
	}
	p.queue = append(p.queue, items...)
	p.bytes += size
	p.wakeIfDueLocked()
	return nil
}

// SetTerm sets the term in which this node may propose, or 0 if it may not propose. If the term changes, the queued
// commits are refused. That is safe because they have not reached Raft.
func (p *Proposer) SetTerm(term uint64) {
	p.mu.Lock()
	var left []Queued
	if term != p.term {
		left, p.queue, p.bytes = p.queue, nil, 0
	}
	p.term = term
	p.stopGatheringLocked()
	p.wake.Broadcast()
	p.mu.Unlock()
	for _, q := range left {
		q.From.Refused(q.Index, event.Errorf(event.CodeNotLeader, "this node no longer leads"))
	}
}

// OpenIn reports whether this node may propose Raft entries in the given term.
func (p *Proposer) OpenIn(term uint64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.term == term
}

// Close refuses the queued commits and waits for the entries in flight. The wait ends at the latest when Raft shuts
// down.
func (p *Proposer) Close() {
	p.SetTerm(0)
	p.mu.Lock()
	p.closed = true
	p.wake.Broadcast()
	p.mu.Unlock()
	p.running.Wait()
}

func (p *Proposer) run() {
	defer p.running.Done()
	for {
		items, term := p.next()
		if term == 0 {
			return
		}
		p.propose(items, term)
	}
}

// dueLocked reports whether the queued commits should become a Raft entry now. If the round trip to the followers is
// long, further entries are spread over the round trip, so that no commit waits for the answer to an earlier entry.
func (p *Proposer) dueLocked() bool {
	if len(p.queue) == 0 {
		return false
	}
	if count, _ := p.distances.Overlap(); count > 0 && !p.spacing && p.flyingBytes < maxOverlapBytes {
		return p.flights < proposerDepth+count
	}
	crowded := p.flying >= crowdedCommits || len(p.queue) < p.gathering.expected
	return p.flights < proposerDepth && (!crowded || p.bytes >= fullEntryBytes)
}

func (p *Proposer) endSpacing() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.spacing = false
	p.wakeIfDueLocked()
}

func (p *Proposer) wakeIfDueLocked() {
	if p.dueLocked() {
		p.wake.Signal()
	}
}

// next waits until another entry may be proposed. It removes that entry's commits from the queue, and returns them
// with the term in which to propose them. It returns term 0 if the proposer is closed.
func (p *Proposer) next() (items []Queued, term uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for !p.closed && !p.dueLocked() {
		p.wake.Wait()
	}
	if p.closed {
		return nil, 0
	}
	n, size := 0, 0
	for n < len(p.queue) {
		size += len(p.queue[n].Commit)
		if n > 0 && size > targetEntryBytes {
			size -= len(p.queue[n].Commit)
			break
		}
		n++
	}
	items = p.queue[:n:n]
	p.queue = p.queue[n:]
	p.bytes -= size
	if len(p.queue) == 0 {
		p.queue = nil // lets the array be freed once the returned commits are done
	}
	p.flights++
	p.flying += n
	p.flyingBytes += size
	p.stopGatheringLocked()
	if count, gap := p.distances.Overlap(); count > 0 && !p.spacing {
		p.spacing = true
		time.AfterFunc(gap, p.endSpacing)
	}
	return items, p.term
}

func (p *Proposer) propose(items []Queued, term uint64) {
	commits := make([][]byte, len(items))
	for i := range items {
		commits[i] = items[i].Commit
	}
	began := time.Now()
	future := p.raft.ApplyLog(InTerm(core.EncodeEntry(p.header(), commits), term), EnqueueTimeout)
	p.running.Add(1)
	go func() {
		defer p.running.Done()
		err := shared.Await(future, p.raftStopped)
		p.finish(items, time.Since(began), err)
	}()
}

func (p *Proposer) finish(items []Queued, took time.Duration, err error) {
	p.mu.Lock()
	p.gatherLocked(took)
	p.flights--
	p.flying -= len(items)
	for i := range items {
		p.flyingBytes -= len(items[i].Commit)
	}
	p.announceLocked()
	p.wakeIfDueLocked()
	p.mu.Unlock()
	refusal := RefusalOf(err)
	for _, q := range items {
		switch {
		case refusal != nil:
			q.From.Refused(q.Index, refusal)
		case err != nil && q.Repeatable:
			// The next leader may or may not have the entry. The sender learns the outcome sooner by retrying than
			// by waiting for an entry that may never be applied.
			q.From.Refused(q.Index, ErrOutcomeUnknown(true))
		default:
			q.From.Settled(q.Index)
		}
	}
}

// RefusalOf returns an error if Raft certainly did not accept the entry, and nil otherwise. Only the four errors
// below occur before the entry is stored. errOtherTerm comes from this node's log. After any other error
// (ErrLeadershipLost, ErrRaftShutdown, a failed write), a later leader may still commit the entry.
func RefusalOf(err error) *event.Error {
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, errOtherTerm):
		return event.Errorf(event.CodeNotLeader, "this node does not lead")
	case errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return event.Errorf(event.CodeNotLeader, "leadership is being handed over")
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return event.Errorf(event.CodeOverloaded, "the raft loop did not accept an entry within %v", EnqueueTimeout)
	}
	return nil
}

// Waiting returns the number of commits that are queued or in flight.
func (p *Proposer) Waiting() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.queue) + p.flying
}

// RefuseAll tells the origin of each commit that it was not proposed.
func RefuseAll(items []Queued, err *event.Error) {
	for _, q := range items {
		q.From.Refused(q.Index, err)
	}
}

// ErrOutcomeUnknown returns the error for a commit that was proposed, but whose result is not known.
func ErrOutcomeUnknown(repeatable bool) *event.Error {
	if repeatable {
		return event.Errorf(event.CodeOutcomeUnknown, "the commit was proposed, but its outcome is not known; ask again with the same session and sequence")
	}
	return event.Errorf(event.CodeOutcomeUnknown, "the commit was proposed, but its outcome is not known: it may have taken effect, or may still do so; "+
		"events that you send again with the same source and id are stored once")
}
