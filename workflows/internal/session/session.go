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
	// host.work uses it only between sessions, and the receiving goroutine only during a session.
	leaderless outage.Outage

	mu      sync.Mutex
	conn    run.Session // nil while disconnected
	runs    map[uint64]*heldRun
	idle    *list.List // idle runs (*live), the most recently used first
	load    load
	closing bool
	// emptied is closed when the worker is stopping and holds no more runs.
	emptied chan struct{}
}

func newSession(w *Worker, c run.Cluster) *session {
	h := &session{
		Worker: w, cluster: c, defs: make(map[run.Workflow]*machine.Definition), turns: goroutines.NewPool(),
		runs: make(map[uint64]*heldRun), idle: list.New(), emptied: make(chan struct{}),
	}
	h.steps = attempt.Worker{Slots: w.slots, Cluster: c, Clock: &h.clock, Log: w.cfg.Log, Session: h}
	h.replayer = replay.Replayer{
		Cluster: c, Clock: &h.clock, Replays: &w.stats.replays,
		Config: machine.Config{StuckAfter: w.cfg.StuckAfter, Stuck: &w.stats.stuck, Logger: w.cfg.Log.Logger},
	}
	return h
}

// work connects to the leader and serves runs. It reconnects until ctx ends or an error is permanent.
func (h *session) work(ctx context.Context) error {
	h.base, h.stop = context.WithCancelCause(context.WithoutCancel(ctx))
	h.steps.Base, h.steps.Gate, h.replayer.Base = h.base, foreign.GateOf(ctx), h.base
	defer h.stop(attempt.ErrShutdown)
	defer h.leave()
	pauses := timing.Backoff{First: firstRetry, Max: longestRetry}
	for ctx.Err() == nil {
		s, end, err := h.connect(ctx)
		switch {
		case err == nil:
			pauses.Reset()
			h.serve(ctx, s)
			end()
		case ctx.Err() != nil:
		case isPermanent(err), h.steps.Gate == nil && isClosedClient(err): // an SDK must move to another host instead
			return fmt.Errorf("work: %w", err)
		default:
			h.warn("cluster is not reached", err, "retry_in", pauses.Pause())
		}
		if timing.Sleep(ctx, timing.Jitter(pauses.Next())) != nil {
			return nil
		}
	}
	return nil
}

// warn logs a connection problem. It logs a warning if the problem lasts, or if no planned stop of a node explains it.
func (h *session) warn(message string, err error, args ...any) {
	level, patience := slog.LevelDebug, time.Duration(0)
	if h.leaderless.Begin() {
		level = slog.LevelInfo
	}
	if outage.MayBePlanned(err) {
		patience = warnAfter
	}
	if h.leaderless.WarningDue(patience, warnEvery) {
		level = slog.LevelWarn
	}
	h.cfg.Log.Logger.Log(h.base, level, message, append([]any{"error", err}, args...)...)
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
func (h *session) connect(ctx context.Context) (s run.Session, end func(), err error) {
	life, end := context.WithCancel(context.WithoutCancel(ctx))
	unlink := context.AfterFunc(ctx, end)
	s, err = h.cluster.Work(life, h.asWorker())
	if err != nil {
		end()
		return nil, nil, err
	}
	if !unlink() {
		s.Close(true)
		return nil, nil, ctx.Err()
	}
	return s, end, nil
}

func (h *session) asWorker() run.Worker {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.load.begin()
	w := run.Worker{Name: h.cfg.Name, SDK: "go " + release.Version, Rules: replayrules.Newest, Epoch: h.epoch, Credits: max(0, h.cfg.CacheSize-len(h.runs))}
	w.FirstRules = replayrules.Newest
	for name := range h.defs {
		w.Workflows = append(w.Workflows, name)
	}
	slices.SortFunc(w.Workflows, func(a, b run.Workflow) int { return cmp.Compare(a.Type, b.Type) })
	for number, r := range h.runs {
		w.Held = append(w.Held, run.Held{Number: number, Advance: r.committed.Load()})
	}
	return w
}

// serve handles the leader's messages in one session, until the session or ctx ends.
func (h *session) serve(ctx context.Context, s run.Session) {
	h.begin(s)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for {
			messages, err := s.Receive()
			if err != nil {
				if ctx.Err() == nil {
					h.warn("session ended; the worker begins another", err)
				}
				return
			}
			h.contact.heard(s)
			h.leaderless.End()
			for i := range messages {
				if now := messages[i].Now; !now.IsZero() {
					h.clock.Set(now)
				}
				h.receive(&messages[i])
			}
		}
	}()
	tick := time.NewTicker(run.AliveEvery)
	defer tick.Stop()
	if _, ok := s.(nearby); ok {
		tick.Stop()
	} else {
		h.send(run.Reply{Alive: true}) // running steps need the answer soon; see task_timeouts.go
	}
	for {
		select {
		case <-ended:
			h.begin(nil)
			s.Close(false)
			return
		case <-tick.C:
			h.send(run.Reply{Alive: true})
		case <-ctx.Done():
			h.finishTasks(s, ended, tick)
			s.Close(true)
			<-ended
			h.begin(nil)
			return
		}
	}
}

// begin makes s the current session with the leader, and resends the messages that the leader may not have received.
func (h *session) begin(s run.Session) {
	h.mu.Lock()
	h.conn = s
	h.tellLoadLocked()
	runs := slices.Collect(maps.Values(h.runs))
	h.mu.Unlock()
	if s == nil {
		return
	}
	h.clock.ChangeLeader()
	for _, r := range runs {
		r.post(r.resendToNewLeader)
	}
}

// send sends a reply to the leader. If there is no session, the reply is dropped.
func (h *session) send(r run.Reply) {
	h.mu.Lock()
	s := h.conn
	h.tellLoadLocked()
	h.mu.Unlock()
	if s != nil {
		s.Send(r)
	}
}

// giveCredit lets the leader assign another run. A stopping worker gives no credit. Otherwise it would receive
// and release runs in a loop until its last step has ended.
func (h *session) giveCredit() {
	if !h.isClosing() {
		h.send(run.Reply{Credits: 1})
	}
}

// finishTasks is called when the worker stops. It gives running steps time to finish and to commit their results.
func (h *session) finishTasks(s run.Session, ended <-chan struct{}, tick *time.Ticker) {
	h.mu.Lock()
	h.closing = true
	runs := slices.Collect(maps.Values(h.runs))
	h.emptiedLocked()
	h.mu.Unlock()
	for _, r := range runs {
		r.post(r.driver.Drain)
	}
	grace := time.NewTimer(h.cfg.Grace)
	defer grace.Stop()
	if h.steps.Gate.IsClosed() {
		grace.Stop() // the SDK only moves to another host process, so its steps keep running
	}
	for patience := 2; patience > 0; {
		select {
		case <-h.emptied:
			return
		case <-ended:
			return
		case <-tick.C:
			h.send(run.Reply{Alive: true})
		case <-grace.C:
			// Cancel the steps, and give them another grace period to return their results.
			h.stop(attempt.ErrShutdown)
			grace.Reset(h.cfg.Grace)
			patience--
		}
	}
}

// emptiedLocked closes h.emptied if the worker is stopping and has no runs left.
func (h *session) emptiedLocked() {
	if h.closing && len(h.runs) == 0 {
		select {
		case <-h.emptied:
		default:
			close(h.emptied)
		}
	}
}

// leave drops the remaining runs, and waits for their steps for at most Config.Grace.
func (h *session) leave() {
	h.stop(attempt.ErrShutdown)
	h.mu.Lock()
	h.closing = true
	runs := slices.Collect(maps.Values(h.runs))
	h.mu.Unlock()
	for _, r := range runs {
		r.post(r.drop)
	}
	h.turns.Close()
	done := make(chan struct{})
	go func() {
		h.steps.Wait()
		close(done)
	}()
	grace := time.NewTimer(h.cfg.Grace)
	defer grace.Stop()
	select {
	case <-done:
	case <-grace.C:
		h.cfg.Log.Logger.Error("step functions do not return though their context ended", "steps", h.slots.Running())
	}
}
