package session

import (
	"cmp"
	"container/list"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/outage"
	"github.com/edri-io/edri/internal/base/release"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/workflows/internal/attempt"
	"github.com/edri-io/edri/workflows/internal/clustertime"
	"github.com/edri-io/edri/workflows/internal/goroutines"
	"github.com/edri-io/edri/workflows/internal/machine"
	"github.com/edri-io/edri/workflows/internal/replay"
)

const (
	firstRetry   = 50 * time.Millisecond
	longestRetry = 2 * time.Second
	// warnAfter is how long a worker may lack a leader without a warning, as during a restart of the leader.
	warnAfter = 3 * time.Second
	// warnEvery is the least time between two warnings about the connection. Without a leader,
	// a worker tries many times a second.
	warnEvery    = 10 * time.Second
	awaitEntries = time.Second // how long to wait for the unread inputs that made the cluster refuse a run's end
)

// nearby is a Session with a cluster in the same process. It needs no keep-alive messages, so a test can skip a
// month of virtual time at no cost.
type nearby interface{ Nearby() }

// session is one worker as the leader sees it. It serves at most one version of each workflow, and keeps its runs
// when it reconnects.
type session struct {
	*Worker
	cluster run.Cluster
	epoch   event.Epoch // the cluster's epoch, or zero if it is not known
	defs    map[run.Workflow]*machine.Definition
	// serves are the workflows of defs that have not moved to another session, sorted by name. Only work uses them.
	serves []run.Workflow
	// split starts another session for some workflows.
	split func(...*machine.Definition)

	// alwaysReplays makes the worker discard a run's state whenever the run's code waits, so that the run
	// is replayed before each input.
	alwaysReplays bool

	clock    clustertime.Clock
	contact  contact
	turns    *goroutines.Pool // the goroutines that process runs and queries
	steps    attempt.Worker
	replayer replay.Replayer

	base context.Context // the context for work that continues while the worker shuts down
	stop context.CancelCauseFunc
	// leaderless begins when a session fails, and ends with the next message from a leader. It needs no lock:
	// session.work uses it only between sessions, and the receiving goroutine only during a session.
	leaderless outage.Outage

	mu      sync.Mutex
	conn    run.Session       // nil while disconnected
	guard   run.RevisionGuard // the last connection, if it is one
	runs    map[uint64]*heldRun
	idle    *list.List // idle runs (*heldRun), the most recently used first
	load    load
	closing bool
	// emptied is closed when the worker is stopping and holds no more runs.
	emptied chan struct{}
}

func newSession(w *Worker, c run.Cluster) *session {
	s := &session{
		Worker: w, cluster: c, defs: make(map[run.Workflow]*machine.Definition), turns: goroutines.NewPool(),
		runs: make(map[uint64]*heldRun), idle: list.New(), emptied: make(chan struct{}),
	}
	s.steps = attempt.Worker{Slots: w.slots, Cluster: c, Clock: &s.clock, Log: w.cfg.Log, Session: s}
	s.replayer = replay.Replayer{
		Cluster: c, Clock: &s.clock, Replays: &w.stats.replays,
		Config: machine.Config{StuckAfter: w.cfg.StuckAfter, Stuck: &w.stats.stuck, Logger: w.cfg.Log.Logger},
	}
	return s
}

// work connects to the leader and serves runs. It reconnects until ctx ends or an error is permanent.
func (s *session) work(ctx context.Context) error {
	s.base, s.stop = context.WithCancelCause(context.WithoutCancel(ctx))
	s.steps.Base, s.steps.Gate, s.replayer.Base = s.base, foreign.GateOf(ctx), s.base
	defer s.stop(attempt.ErrShutdown)
	defer s.leave()
	s.serves = slices.SortedFunc(maps.Keys(s.defs), func(a, b run.Workflow) int { return cmp.Compare(a.Type, b.Type) })
	pauses := timing.Backoff{First: firstRetry, Max: longestRetry}
	for ctx.Err() == nil {
		conn, end, err := s.connect(ctx)
		switch {
		case err == nil:
			err = s.serve(ctx, conn)
			end()
			if staysDenied := s.ended(err); !staysDenied {
				pauses.Reset()
			}
		case ctx.Err() != nil:
		case isPermanent(err), s.steps.Gate == nil && isClosedClient(err): // an SDK must move to another host instead
			return fmt.Errorf("work: %w", err)
		default:
			s.warn("cluster is not reached", err, "retry_in", pauses.Pause())
		}
		if timing.Sleep(ctx, timing.Jitter(pauses.Next())) != nil {
			return nil
		}
	}
	return nil
}

// ended handles the error with which a connection has ended, and reports whether the next one needs another permission.
// A denied workflow gives up its runs and moves to a session of its own, so that the other workflows go on.
func (s *session) ended(err error) (staysDenied bool) {
	if event.CodeOf(err) != event.CodeDenied {
		if err != nil {
			s.warn("session ended; the worker begins another", err)
		}
		return false
	}
	at := slices.IndexFunc(s.serves, func(w run.Workflow) bool {
		return strings.Contains(err.Error(), fmt.Sprintf("workflows: [%q]", w.Type)) // only the message names the permission
	})
	if at >= 0 {
		s.dropRunsOf(s.serves[at].Type)
	}
	if at < 0 || len(s.serves) == 1 {
		s.warn("worker lacks a permission for a workflow; it keeps trying, and goes on with its other work", err)
		return true
	}
	s.split(s.defs[s.serves[at]])
	s.serves = slices.Delete(s.serves, at, at+1)
	return false
}

func (s *session) dropRunsOf(workflow string) {
	s.mu.Lock()
	runs := maps.Clone(s.runs)
	s.mu.Unlock()
	for number, r := range runs {
		if r.run.Type == workflow {
			s.revoke(&run.Revoke{Number: number, Reason: "the worker may not work on its workflow"})
		}
	}
}

// warn logs a connection problem. It logs a warning if the problem lasts, or if no planned stop of a node explains it.
func (s *session) warn(message string, err error, args ...any) {
	level, patience := slog.LevelDebug, time.Duration(0)
	if s.leaderless.Begin() {
		level = slog.LevelInfo
	}
	if outage.MayBePlanned(err) {
		patience = warnAfter
	}
	if s.leaderless.WarningDue(patience, warnEvery) {
		level = slog.LevelWarn
	}
	s.cfg.Log.Logger.Log(s.base, level, message, append([]any{"error", err}, args...)...)
}

// isPermanent reports whether a retry would fail with the same error.
func isPermanent(err error) bool {
	switch event.CodeOf(err) {
	case event.CodeInvalid, event.CodeDenied, event.CodeUnauthenticated, event.CodeTooLarge,
		event.CodeEpochChanged:
		return true
	}
	return false
}

// isClosedClient reports whether err wraps client.ErrClosed.
func isClosedClient(err error) bool {
	var closed interface{ ClientIsClosed() }
	return errors.As(err, &closed)
}

// connect opens a session with the leader, which lasts until the caller calls the returned function. The session
// outlives ctx and the contexts of steps, because canceled steps may still have results to commit.
func (s *session) connect(ctx context.Context) (conn run.Session, end func(), err error) {
	life, end := context.WithCancel(context.WithoutCancel(ctx))
	unlink := context.AfterFunc(ctx, end)
	conn, err = s.cluster.Work(life, s.asWorker())
	if err != nil {
		end()
		return nil, nil, err
	}
	if !unlink() {
		conn.Close(true)
		return nil, nil, ctx.Err()
	}
	return conn, end, nil
}

func (s *session) asWorker() run.Worker {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.load.begin()
	w := run.Worker{Name: s.cfg.Name, SDK: "go " + release.Version, Rules: replayrules.Newest, Epoch: s.epoch, Credits: max(0, s.cfg.CacheSize-len(s.runs))}
	w.FirstRules = replayrules.Newest
	w.Workflows = slices.Clone(s.serves)
	for number, r := range s.runs {
		w.Held = append(w.Held, run.Held{Number: number, Advance: r.committed.Load()})
	}
	return w
}

// serve handles the leader's messages in one session, until the session or ctx ends. It returns why the session
// has ended, or nil if ctx has.
func (s *session) serve(ctx context.Context, conn run.Session) error {
	var why error
	s.begin(conn)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for {
			messages, err := conn.Receive()
			if err != nil {
				if ctx.Err() == nil {
					why = err
				}
				return
			}
			s.contact.heard(conn)
			s.leaderless.End()
			for i := range messages {
				if now := messages[i].Now; !now.IsZero() {
					s.clock.Set(now)
				}
				s.receive(&messages[i])
			}
		}
	}()
	tick := time.NewTicker(run.AliveEvery)
	defer tick.Stop()
	if _, ok := conn.(nearby); ok {
		tick.Stop()
	} else {
		s.send(run.Reply{Alive: true}) // running steps need the answer soon; see workflows/internal/attempt/timeouts.go
	}
	for {
		select {
		case <-ended:
			s.begin(nil)
			conn.Close(false)
			return why
		case <-tick.C:
			s.send(run.Reply{Alive: true})
		case <-ctx.Done():
			s.finishTasks(conn, ended, tick)
			conn.Close(true)
			<-ended
			s.begin(nil)
			return nil
		}
	}
}

// begin makes conn the current connection to the leader, and resends the messages that the leader may not have received.
func (s *session) begin(conn run.Session) {
	s.mu.Lock()
	s.conn = conn
	if guard, ok := conn.(run.RevisionGuard); ok {
		s.guard = guard
	}
	s.tellLoadLocked()
	runs := slices.Collect(maps.Values(s.runs))
	s.mu.Unlock()
	if conn == nil {
		return
	}
	s.clock.ChangeLeader()
	for _, r := range runs {
		r.post(r.resendToNewLeader)
	}
}

// send sends a reply to the leader. If there is no session, the reply is dropped.
func (s *session) send(r run.Reply) {
	s.mu.Lock()
	conn := s.conn
	s.tellLoadLocked()
	s.mu.Unlock()
	if conn != nil {
		conn.Send(r)
	}
}

// giveCredit lets the leader assign another run. A stopping worker gives no credit. Otherwise it would receive
// and release runs in a loop until its last step has ended.
func (s *session) giveCredit() {
	if !s.isClosing() {
		s.send(run.Reply{Credits: 1})
	}
}

// finishTasks is called when the worker stops. It gives running steps time to finish and to commit their results.
func (s *session) finishTasks(conn run.Session, ended <-chan struct{}, tick *time.Ticker) {
	s.mu.Lock()
	s.closing = true
	runs := slices.Collect(maps.Values(s.runs))
	s.emptiedLocked()
	s.mu.Unlock()
	for _, r := range runs {
		r.post(r.driver.Drain)
	}
	grace := time.NewTimer(s.cfg.Grace)
	defer grace.Stop()
	if s.steps.Gate.IsClosed() {
		grace.Stop() // the SDK only moves to another host process, so its steps keep running
	}
	for patience := 2; patience > 0; {
		select {
		case <-s.emptied:
			return
		case <-ended:
			return
		case <-tick.C:
			s.send(run.Reply{Alive: true})
		case <-grace.C:
			// Cancel the steps, and give them another grace period to return their results.
			s.stop(attempt.ErrShutdown)
			grace.Reset(s.cfg.Grace)
			patience--
		}
	}
}

// emptiedLocked closes s.emptied if the worker is stopping and has no runs left.
func (s *session) emptiedLocked() {
	if s.closing && len(s.runs) == 0 {
		select {
		case <-s.emptied:
		default:
			close(s.emptied)
		}
	}
}

// leave drops the remaining runs, and waits for their steps for at most Config.Grace.
func (s *session) leave() {
	s.stop(attempt.ErrShutdown)
	s.mu.Lock()
	s.closing = true
	runs := slices.Collect(maps.Values(s.runs))
	s.mu.Unlock()
	for _, r := range runs {
		r.post(r.drop)
	}
	s.turns.Close()
	done := make(chan struct{})
	go func() {
		s.steps.Wait()
		close(done)
	}()
	grace := time.NewTimer(s.cfg.Grace)
	defer grace.Stop()
	select {
	case <-done:
	case <-grace.C:
		s.cfg.Log.Logger.Error("step functions do not return though their context ended", "steps", s.slots.Running())
	}
}
