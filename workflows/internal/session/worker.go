package session

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/attempt"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// Config has the settings of a worker. workflows.Config describes them.
type Config struct {
	Name              string
	CacheSize, Steps  int
	StuckAfter, Grace time.Duration
	Log               warnings.Reporter // its Logger must be set
}

// A Worker serves workflows in one or more sessions, which share its slots and its counts.
type Worker struct {
	cfg    Config
	slots  *attempt.Slots
	wanted atomic.Int64 // number of steps that are running or waiting to run
	stats  stats
}

// NewWorker returns a worker that has no session yet.
func NewWorker(cfg Config) *Worker {
	return &Worker{cfg: cfg, slots: attempt.NewSlots(cfg.Steps)}
}

// Stats returns the worker's counts.
func (w *Worker) Stats() Stats {
	s := &w.stats
	return Stats{
		Held: s.held.Load(), Steps: w.slots.Running(), Replays: s.replays.Load(),
		Advances: s.advances.Load(), Blocked: s.blocked.Load(), Stuck: s.stuck.Load(),
	}
}

// Stats count a Runner's work since it was made.
type Stats struct {
	Held     int64 // runs in memory
	Steps    int64 // step functions that run
	Replays  int64 // runs whose code was run again over their history
	Advances int64 // successful commits of the runs' progress
	Blocked  int64 // runs paused by a replay mismatch, a panic, stuck code or a step without attempts left
	Stuck    int64 // abandoned goroutines that have not ended
}

type stats struct{ held, replays, advances, blocked, stuck atomic.Int64 }

// Work serves the workflows, which are sorted by ascending version, until ctx ends or a session fails permanently.
// When it returns, the worker holds no runs.
func (w *Worker) Work(ctx context.Context, c run.Cluster, epoch event.Epoch, defs []*machine.Definition) error {
	var wg sync.WaitGroup
	var mu sync.Mutex // guards errs
	var errs []error
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var start func(defs ...*machine.Definition)
	start = func(defs ...*machine.Definition) {
		for _, s := range w.sessions(c, epoch, defs) {
			s.alwaysReplays, s.split = checking.ReplaysEachTurn(ctx), start
			wg.Go(func() {
				if err := s.work(ctx); err != nil {
					cancel()
					mu.Lock()
					defer mu.Unlock()
					errs = append(errs, err)
				}
			})
		}
	}
	start(defs...)
	wg.Wait()
	return errors.Join(errs...)
}

// sessions distributes the workflows over several sessions, which the leader sees as separate workers.
// Each session serves at most one version of each workflow. The first session gets the newest versions.
func (w *Worker) sessions(c run.Cluster, epoch event.Epoch, defs []*machine.Definition) []*session {
	var sessions []*session
	nth := make(map[string]int)
	for _, d := range slices.Backward(defs) {
		n := nth[d.Name]
		nth[d.Name]++
		if n == len(sessions) {
			sessions = append(sessions, newSession(w, c))
			sessions[n].epoch = epoch
		}
		sessions[n].defs[run.Workflow{Type: d.Name, Version: d.Version}] = d
	}
	return sessions
}
