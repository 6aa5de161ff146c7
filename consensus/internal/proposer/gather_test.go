package proposer

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
)

// loaded is a leader's proposer, whose first entry has just ended.
type loaded struct {
	*Proposer
	t         *testing.T
	raft      *fakeRaft
	announced atomic.Bool
}

func afterAnEntry(t *testing.T, commits int, took time.Duration) *loaded {
	l := &loaded{t: t, raft: &fakeRaft{entries: make(chan fakeFuture, 8)}}
	header := func() core.EntryHeader { return core.EntryHeader{Feature: core.FeatureLevel} }
	l.Proposer = New(l.raft, make(chan struct{}), &shared.Distances{}, header, l.announced.Store)
	t.Cleanup(l.Close)
	l.SetTerm(7)
	l.enqueue(commits, 10)
	first := <-l.raft.entries
	time.Sleep(took)
	first.err <- nil
	synctest.Wait()
	return l
}

func (l *loaded) enqueue(commits, size int) {
	l.t.Helper()
	if err := l.Enqueue(items(newRecorder(), commits, size), 7); err != nil {
		l.t.Fatal(err)
	}
}

// expect checks the number of commits in the next entry, where 0 means no entry, and whether one more is announced.
func (l *loaded) expect(commits int, announced bool) {
	l.t.Helper()
	synctest.Wait()
	got := 0
	if len(l.raft.entries) > 0 {
		next := <-l.raft.entries
		l.t.Cleanup(func() { next.err <- nil })
		got = commitsOf(l.t, next.entry)
	}
	if got != commits || l.announced.Load() != announced {
		l.t.Errorf("got %d commits and the announcement %t, want %d and %t", got, l.announced.Load(), commits, announced)
	}
}

func TestAnEntryWaitsForTheCallersOfACrowdedOne(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]func(t *testing.T){
		"until most are back": func(t *testing.T) {
			l := afterAnEntry(t, 40, time.Millisecond)
			l.enqueue(35, 10)
			l.expect(0, true)
			l.enqueue(1, 10)
			l.expect(36, true)
		},
		"as long as the last entry took": func(t *testing.T) {
			l := afterAnEntry(t, 40, time.Millisecond)
			l.enqueue(1, 10)
			time.Sleep(time.Millisecond - time.Nanosecond)
			l.expect(0, true)
			time.Sleep(time.Nanosecond)
			l.expect(1, false)
		},
		"not long after a slow entry": func(t *testing.T) {
			l := afterAnEntry(t, 40, time.Second)
			l.enqueue(1, 10)
			time.Sleep(maxGathering)
			l.expect(1, false)
		},
		"not if it is full": func(t *testing.T) {
			l := afterAnEntry(t, 40, time.Millisecond)
			l.enqueue(1, fullEntryBytes)
			l.expect(1, false)
		},
		"not under a light load": func(t *testing.T) {
			l := afterAnEntry(t, crowdedCommits-1, time.Millisecond)
			l.expect(0, false)
			l.enqueue(1, 10)
			l.expect(1, false)
		},
		"and nobody comes": func(t *testing.T) {
			l := afterAnEntry(t, 40, time.Millisecond)
			l.expect(0, true)
			time.Sleep(time.Millisecond)
			l.expect(0, false)
		},
		"but not for a while after it has waited in vain": func(t *testing.T) {
			l := afterAnEntry(t, 40, time.Millisecond)
			time.Sleep(time.Millisecond)
			for range restEntries + 1 {
				l.expect(0, false) // no wait is announced
				l.enqueue(40, 10)
				next := <-l.raft.entries
				time.Sleep(time.Millisecond)
				next.err <- nil
			}
			l.expect(0, true)
		},
		"and the leadership ends": func(t *testing.T) {
			l := afterAnEntry(t, 40, time.Millisecond)
			l.enqueue(1, 10)
			l.SetTerm(0)
			l.expect(0, false)
		},
	} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
	}
}
