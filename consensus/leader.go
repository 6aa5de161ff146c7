package consensus

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// establishPause is the wait before a new leader retries its first command, if Raft refused it.
const establishPause = 10 * time.Millisecond

// leader is the part of a node that works only while the node is the leader. It commits the first entry of each new
// term, and runs the leader's background loops.
type leader struct {
	shared
	sessionTTL time.Duration
	settings   [][]byte                      // commits with which a cluster begins
	epoch      event.Epoch                   // the epoch that the cluster gets if this node is its first leader
	loops      []func(context.Context) error // see Config.Leading
	health     leaderHealth
	writes     leaderWrites
	// Only the goroutine of Node.maintain uses these fields.
	old   oldStreams
	looks ruleCheckTimes
}

func newLeader(s shared, sessionTTL time.Duration, settings [][]byte, writes leaderWrites, health leaderHealth) *leader {
	return &leader{shared: s, sessionTTL: sessionTTL, settings: settings, health: health, writes: writes}
}

// leaderHealth gives the leader the cluster's time and feature level. The type health implements it.
type leaderHealth interface {
	Now() int64
	awaitClocks(r *raft.Raft)
	firstLevel(r *raft.Raft) []byte
}

// leaderWrites lets the leader propose its own commits.
type leaderWrites struct {
	proposeIn      func(term uint64)
	stamp          func() core.EntryHeader
	submitInternal func(build func(waiter uint64) []byte, done func(result []byte, err *event.Error))
}

// watchLeadership enables proposals and starts the leader's loops when this node becomes the leader. It stops both when
// the node loses the leadership.
func (l *leader) watchLeadership(r *raft.Raft) {
	defer l.tasks.Done()
	resign := func() {}
	defer func() { resign() }()
	for {
		select {
		case leading := <-r.LeaderCh():
			l.writes.proposeIn(0)
			resign()
			resign = func() {}
			l.logger.Info("leadership changed", "leading", leading, "term", r.CurrentTerm())
			if leading && l.establish(r) {
				resign = l.lead()
			}
		case <-l.closing:
			return
		}
	}
}

// lead starts the work that only the leader does. The returned function stops that work and waits for it to end.
func (l *leader) lead() (resign func()) {
	ctx, cancel := context.WithCancel(l.lifetime)
	var running sync.WaitGroup
	running.Go(func() {
		if !l.awaitResume(ctx) {
			return
		}
		for _, run := range l.loops {
			running.Go(func() {
				if err := run(ctx); err != nil && ctx.Err() == nil {
					l.fail(err)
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
func (l *leader) establish(r *raft.Raft) bool {
	l.health.awaitClocks(r)
	began := time.Now()
	for r.State() == raft.Leader {
		header, commits := l.writes.stamp(), [][]byte{core.LeadCommit(string(l.serverID), l.epoch, 0)}
		if header.Epoch.IsZero() {
			// The cluster's first leader also commits the initial settings. If another leader's epoch was committed
			// first, these commits have the wrong epoch and are refused.
			header.Epoch = l.epoch
			commits = append(commits, l.settings...)
			if level := l.health.firstLevel(r); level != nil {
				commits = append(commits, level)
			}
		}
		term := r.CurrentTerm()
		err := await(r.ApplyLog(inTerm(core.EncodeEntry(header, commits), term), enqueueTimeout), l.raftStopped)
		if err == nil {
			l.writes.proposeIn(term)
			return true
		}
		if refusalOf(err) == nil {
			return false // leadership was lost, or the node stops
		}
		if errors.Is(err, raft.ErrLeadershipTransferInProgress) && time.Since(began) > transferLimit {
			l.failWith(exitError, errTransferStuck)
			return false
		}
		if !l.pause(establishPause) {
			return false
		}
	}
	return false
}

// expireSessions ends the client sessions that have been idle for sessionTTL. When the commit is applied, each session
// is checked again, and stays if it was used in the meantime.
func (l *leader) expireSessions() {
	if !l.leads() {
		return
	}
	view := l.core.View()
	idle, err := view.IdleSessions(l.health.Now()-int64(l.sessionTTL), maxExpirePerCommit)
	view.Close()
	if err != nil {
		l.fail(err)
		return
	}
	if len(idle) == 0 {
		return
	}
	l.writes.submitInternal(func(waiter uint64) []byte {
		return core.ExpireSessionsCommit(idle, waiter)
	}, logRefusal(l.logger, "expire sessions"))
}

const maxExpirePerCommit = 1000

func logRefusal(logger *slog.Logger, what string) func([]byte, *event.Error) {
	return func(_ []byte, err *event.Error) {
		if err != nil {
			logger.Debug("internal commit was not executed", "what", what, "error", err)
		}
	}
}

// awaitResume waits while the cluster is paused after a restore. It returns false if ctx ends first.
func (l *leader) awaitResume(ctx context.Context) bool {
	for told := false; ; told = true {
		changed := l.progress.watch()
		if !l.core.Load().Paused() {
			return true
		}
		if !told {
			l.logger.Warn("the cluster is paused: schedules, delayed events, subscriptions and runs wait for 'edri cluster resume'")
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}
