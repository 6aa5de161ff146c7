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

// After a refusal by the raft loop.
const establishPause = 10 * time.Millisecond

// leader is the part of a node that works while it leads: it begins the leadership and runs the
// loops that only the leader has.
type leader struct {
	shared
	sessionTTL time.Duration
	settings   [][]byte                      // commits with which a cluster begins
	epoch      event.Epoch                   // of the cluster, should this be its first leader
	loops      []func(context.Context) error // see Config.Leading
	health     leaderHealth
	writes     leaderWrites
	// For maintain alone.
	old   oldStreams
	looks ruleLooks
}

func newLeader(s shared, cfg Config, writes leaderWrites, health leaderHealth) *leader {
	return &leader{shared: s, sessionTTL: cfg.SessionTTL, settings: cfg.firstSettings(), health: health, writes: writes}
}

// leaderHealth tells a leader the time and the level of its cluster; see health.
type leaderHealth interface {
	Now() int64
	awaitClocks(r *raft.Raft)
	firstLevel(r *raft.Raft) []byte
}

// leaderWrites takes the leader's commits; see writes.
type leaderWrites interface {
	proposeIn(term uint64)
	stamp() core.EntryHeader
	submitInternal(build func(waiter uint64) []byte, done func(result []byte, err *event.Error))
}

// watchLeadership opens the proposer when this node has become leader and closes
// it when it is no longer.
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

// lead starts the work that only the leader does. resign stops it and waits for its end.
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

// establish proposes the leader's own command. When that is applied, all entries that
// earlier leaders committed are applied too. Only then may this leader propose for others
// and serve linearizable reads, and establish returns true. (Raft's own no-op never reaches
// the state machine, and raft.AppliedIndex counts entries still queued for it.)
func (l *leader) establish(r *raft.Raft) bool {
	l.health.awaitClocks(r)
	began := time.Now()
	for r.State() == raft.Leader {
		header, commits := l.writes.stamp(), [][]byte{core.LeadCommit(string(l.serverID), l.epoch, 0)}
		if header.Epoch.IsZero() {
			// The first leader of all also brings the settings. If another's epoch
			// got in before, these belong to no epoch and are refused.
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
			l.failWith(ExitError, errTransferStuck)
			return false
		}
		if !l.pause(establishPause) {
			return false
		}
	}
	return false
}

// expireSessions ends the sessions that nobody has used for the TTL. Apply
// looks again: one that was used in the meantime stays.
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

// awaitResume returns when the cluster is not paused, false if ctx ended before.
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
