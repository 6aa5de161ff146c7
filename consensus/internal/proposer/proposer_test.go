package proposer

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// Only an entry that Raft certainly did not take may be called refused: a later leader
// may still commit any other.
func TestOnlyThreeErrorsOfRaftAreRefusals(t *testing.T) {
	t.Parallel()
	refusals := map[error]event.Code{
		raft.ErrNotLeader:                    event.CodeNotLeader,
		raft.ErrLeadershipTransferInProgress: event.CodeNotLeader,
		raft.ErrEnqueueTimeout:               event.CodeOverloaded,
		errOtherTerm:                         event.CodeNotLeader, // of the log
	}
	for err, code := range refusals {
		if got := RefusalOf(fmt.Errorf("wrapped: %w", err)); got == nil || got.Code != code {
			t.Errorf("%v: got %v, want %s", err, got, code)
		}
	}
	for _, err := range []error{nil, raft.ErrLeadershipLost, raft.ErrRaftShutdown, raft.ErrAbortedByRestore, errors.New("write failed")} {
		if got := RefusalOf(err); got != nil {
			t.Errorf("%v: got refusal %v, want an open outcome", err, got)
		}
	}
}

// fakeRaft hands out futures that the test answers.
type fakeRaft struct {
	entries chan fakeFuture
}

type fakeFuture struct {
	entry []byte
	err   chan error
}

func (f fakeFuture) Error() error          { return <-f.err }
func (f fakeFuture) Response() interface{} { return nil }
func (f fakeFuture) Index() uint64         { return 0 }

func (r *fakeRaft) ApplyLog(entry raft.Log, _ time.Duration) raft.ApplyFuture {
	f := fakeFuture{entry.Data, make(chan error, 1)}
	r.entries <- f
	return f
}

// recorder is an origin that remembers the outcomes of its commits.
type recorder struct {
	mu       sync.Mutex
	settledN int
	refusals []event.Code
	changed  chan struct{}
}

func newRecorder() *recorder {
	return &recorder{changed: make(chan struct{}, 1024)}
}

func (r *recorder) Settled(int) {
	r.mu.Lock()
	r.settledN++
	r.mu.Unlock()
	r.changed <- struct{}{}
}

func (r *recorder) Refused(_ int, err *event.Error) {
	r.mu.Lock()
	r.refusals = append(r.refusals, err.Code)
	r.mu.Unlock()
	r.changed <- struct{}{}
}

func items(r *recorder, n, size int) []Queued {
	list := make([]Queued, n)
	for i := range list {
		list[i] = Queued{Commit: make([]byte, size), From: r, Index: i}
	}
	return list
}

func commitsOf(t *testing.T, entry []byte) int {
	t.Helper()
	e, err := core.DecodeEntry(entry)
	if err != nil {
		t.Fatal(err)
	}
	return e.Len()
}

func TestProposerCoalescesWhatWaitsWhileTwoEntriesFly(t *testing.T) {
	t.Parallel()
	fake := &fakeRaft{entries: make(chan fakeFuture, 8)}
	p := New(fake, make(chan struct{}), &shared.Distances{}, func() core.EntryHeader { return core.EntryHeader{Feature: core.FeatureLevel} }, func(bool) {})
	r := newRecorder()
	if err := p.Enqueue(items(r, 1, 10), 7); err == nil || err.Code != event.CodeNotLeader {
		t.Fatalf("before leading: got %v, want not_leader", err)
	}
	p.SetTerm(7)
	enqueue := func(n, size int) {
		t.Helper()
		if err := p.Enqueue(items(r, n, size), 7); err != nil {
			t.Fatal(err)
		}
	}
	enqueue(1, 10)
	first := <-fake.entries
	enqueue(1, 10)
	second := <-fake.entries
	enqueue(3, 10)
	enqueue(2, 600<<10)
	first.err <- nil
	third := <-fake.entries
	if got := []int{commitsOf(t, first.entry), commitsOf(t, second.entry), commitsOf(t, third.entry)}; got[0] != 1 || got[1] != 1 || got[2] != 4 {
		t.Errorf("entries hold %v commits, want 1, 1 and the four that fit into one", got)
	}
	second.err <- nil
	fourth := <-fake.entries
	if got := commitsOf(t, fourth.entry); got != 1 {
		t.Errorf("fourth entry holds %d commits, want the large one alone", got)
	}
	third.err <- raft.ErrNotLeader
	fourth.err <- raft.ErrLeadershipLost
	for range 7 {
		<-r.changed
	}
	p.Close()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.settledN != 3 || len(r.refusals) != 4 {
		t.Errorf("%d settled, refused %v; want 3 settled and the 4 of the entry that Raft refused", r.settledN, r.refusals)
	}
}

func TestAnEntryWaitsBesideACrowdedOneUntilItIsFull(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		fake, dead := &fakeRaft{entries: make(chan fakeFuture, 8)}, make(chan struct{})
		p := New(fake, dead, &shared.Distances{}, func() core.EntryHeader { return core.EntryHeader{Feature: core.FeatureLevel} }, func(bool) {})
		defer p.Close()
		defer close(dead)
		p.SetTerm(7)
		enqueue := func(n, size, wantEntries int) {
			t.Helper()
			if err := p.Enqueue(items(newRecorder(), n, size), 7); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			if got := len(fake.entries); got != wantEntries {
				t.Fatalf("got %d new entries, want %d", got, wantEntries)
			}
		}
		enqueue(crowdedCommits, 10, 1)
		crowded := <-fake.entries
		enqueue(1, 10, 0)
		enqueue(1, fullEntryBytes, 1)
		(<-fake.entries).err <- nil
		enqueue(1, 10, 0)
		crowded.err <- nil
		(<-fake.entries).err <- nil // the last commit needs no further one to follow
	})
}

// An entry that is lost with the leadership may be applied or not. Who has a session
// is told at once and asks again; who has none can only wait for apply.
func TestProposerTellsAtOnceOfUnknownOutcomesWhereTheyCanBeAskedForAgain(t *testing.T) {
	t.Parallel()
	fake := &fakeRaft{entries: make(chan fakeFuture, 1)}
	p := New(fake, make(chan struct{}), &shared.Distances{}, func() core.EntryHeader { return core.EntryHeader{Feature: core.FeatureLevel} }, func(bool) {})
	defer p.Close()
	p.SetTerm(7)
	r := newRecorder()
	list := items(r, 3, 10)
	list[1].Repeatable = true
	if err := p.Enqueue(list, 7); err != nil {
		t.Fatal(err)
	}
	entry := <-fake.entries
	entry.err <- raft.ErrLeadershipLost
	for range list {
		<-r.changed
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.settledN != 2 || len(r.refusals) != 1 || r.refusals[0] != event.CodeOutcomeUnknown {
		t.Errorf("%d settled, refused %v; want 2 settled and one outcome_unknown", r.settledN, r.refusals)
	}
}

func TestProposerRefusesWhatItsQueueCannotHold(t *testing.T) {
	t.Parallel()
	fake := &fakeRaft{entries: make(chan fakeFuture, 8)}
	p := New(fake, make(chan struct{}), &shared.Distances{}, func() core.EntryHeader { return core.EntryHeader{Feature: core.FeatureLevel} }, func(bool) {})
	p.SetTerm(7)
	r := newRecorder()
	for range proposerDepth {
		if err := p.Enqueue(items(r, 1, 1), 7); err != nil {
			t.Fatal(err)
		}
		f := <-fake.entries
		defer func() { f.err <- nil }()
	}
	if err := p.Enqueue(items(r, 1, maxQueuedBytes), 7); err != nil {
		t.Fatalf("the first in an empty queue: %v", err)
	}
	if err := p.Enqueue(items(r, 1, 1), 7); err == nil || err.Code != event.CodeOverloaded {
		t.Errorf("a full queue: got %v, want overloaded", err)
	}
	p.SetTerm(0)
	<-r.changed
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.refusals) != 1 || r.refusals[0] != event.CodeNotLeader {
		t.Errorf("queued when leadership ended: got %v, want not_leader", r.refusals)
	}
	go p.Close()
}
