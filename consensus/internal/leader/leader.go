package leader

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/proposer"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/consensus/internal/succession"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// establishPause is the wait before a new leader retries its first command, if Raft refused it.
const establishPause = 10 * time.Millisecond

// Leader is the part of a node that works only while the node is the leader. It commits the first entry of each new
// term, and runs the leader's background loops.
type Leader struct {
	shared.Env
	sessionTTL time.Duration
	settings   [][]byte                      // commits with which a cluster begins
	Epoch      event.Epoch                   // the epoch that the cluster gets if this node is its first leader
	Loops      []func(context.Context) error // see Config.Leading
	health     Health
	writes     Writes
	// Only the goroutine of Node.maintain uses these fields.
	old   oldStreams
	looks ruleCheckTimes
}

// New returns a Leader. The settings are the commits with which a new cluster begins. Set Epoch and Loops before use.
func New(s shared.Env, sessionTTL time.Duration, settings [][]byte, writes Writes, health Health) *Leader {
	return &Leader{Env: s, sessionTTL: sessionTTL, settings: settings, health: health, writes: writes}
}

// Health gives the leader the cluster's time and feature level. Package health implements it.
type Health interface {
	Now() int64
	AwaitClocks(r *raft.Raft)
	FirstLevel(r *raft.Raft) uint32
}

// Writes lets the leader propose its own commits.
type Writes struct {
	ProposeIn      func(term uint64)
	Stamp          func() core.EntryHeader
	SubmitInternal func(build func(waiter uint64) []byte, done func(result []byte, err *event.Error))
}

// WatchLeadership enables proposals and starts the leader's loops when this node becomes the leader. It stops both when
// the node loses the leadership.
func (l *Leader) WatchLeadership(r *raft.Raft) {
	defer l.Tasks.Done()
	resign := func() {}
	defer func() { resign() }()
	for {
		select {
		case leading := <-r.LeaderCh():
			l.writes.ProposeIn(0)
			resign()
			resign = func() {}
			l.Logger.Info("leadership changed", "leading", leading, "term", r.CurrentTerm())
			if leading && l.establish(r) {
				resign = l.lead()
			}
		case <-l.Closing:
			return
		}
	}
}

// lead starts the work that only the leader does. The returned function stops that work and waits for it to end.
func (l *Leader) lead() (resign func()) {
	ctx, cancel := context.WithCancel(l.Lifetime)
	var running sync.WaitGroup
	running.Go(func() {
		if !l.awaitResume(ctx) {
			return
		}
		for _, run := range l.Loops {
			running.Go(func() {
				if err := run(ctx); err != nil && ctx.Err() == nil {
					l.Fail(err)
				}
			})
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// establish proposes the first command of a leader's term, and returns true once it is applied. By then, all entries
// that earlier leaders committed are applied too. Only then may the leader propose other commits and serve linearizable
// reads.
//
// The Raft library does not report this moment: its own no-op never reaches the state machine, and raft.AppliedIndex
// includes entries that are still queued.
func (l *Leader) establish(r *raft.Raft) bool {
	l.health.AwaitClocks(r)
	began := time.Now()
	for r.State() == raft.Leader {
		term := r.CurrentTerm()
		err := shared.Await(r.ApplyLog(proposer.InTerm(l.firstEntry(r), term), proposer.EnqueueTimeout), l.RaftStopped)
		if err == nil && l.BelowFloor() != nil {
			continue // the entry had the wrong epoch, because this node had not applied the cluster's first entry yet
		}
		if err == nil {
			l.writes.ProposeIn(term)
			return true
		}
		if proposer.RefusalOf(err) == nil {
			return false // leadership was lost, or the node stops
		}
		if errors.Is(err, raft.ErrLeadershipTransferInProgress) && time.Since(began) > succession.TransferLimit {
			l.FailWith(shared.ExitError, succession.ErrTransferStuck)
			return false
		}
		if !l.Pause(establishPause) {
			return false
		}
	}
	return false
}

// firstEntry returns the first entry of a term. It raises the feature level to the floor without waiting for the other
// members' reports, because a member may be down for good.
func (l *Leader) firstEntry(r *raft.Raft) []byte {
	header := l.writes.Stamp()
	commits := [][]byte{core.LeadCommit(string(l.ServerID), l.Epoch, 0)}
	level := l.Floor
	if header.Epoch.IsZero() {
		// The cluster's first leader also commits the initial settings. If another leader's epoch was committed first,
		// these commits have the wrong epoch and are refused.
		header.Epoch = l.Epoch
		commits = append(commits, l.settings...)
		level = max(level, l.health.FirstLevel(r))
	}
	if level > header.Feature {
		commits = append(commits, core.FeatureCommit(level, 0))
	}
	return core.EncodeEntry(header, commits)
}

// ExpireSessions ends the client sessions that have been idle for sessionTTL. When the commit is applied, each session
// is checked again, and stays if it was used in the meantime.
func (l *Leader) ExpireSessions() {
	if !l.Leads() {
		return
	}
	view := l.Core.View()
	idle, err := view.IdleSessions(l.health.Now()-int64(l.sessionTTL), maxExpirePerCommit)
	view.Close()
	if err != nil {
		l.Fail(err)
		return
	}
	if len(idle) == 0 {
		return
	}
	l.writes.SubmitInternal(func(waiter uint64) []byte {
		return core.ExpireSessionsCommit(idle, waiter)
	}, shared.LogRefusal(l.Logger, "expire sessions"))
}

const maxExpirePerCommit = 1000

// awaitResume waits while the cluster is paused after a restore. It returns false if ctx ends first.
func (l *Leader) awaitResume(ctx context.Context) bool {
	for told := false; ; told = true {
		changed := l.Progress.Watch()
		if !l.Core.Load().Paused() {
			return true
		}
		if !told {
			l.Logger.Warn("the cluster is paused: schedules, delayed events, subscriptions and runs wait for 'edri cluster resume'")
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}
