package workflows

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
)

// workerConfig has the settings of a worker. workflows.Config describes them.
type workerConfig struct {
	Name              string
	CacheSize, Steps  int
	StuckAfter, Grace time.Duration
	Log               warnings.Reporter // its Logger must be set
}

// A worker serves workflows in one or more sessions, which share its slots and its counts.
type worker struct {
	cfg    workerConfig
	slots  *stepSlots
	wanted atomic.Int64 // number of steps that are running or waiting to run
	stats  stats
}

// newWorker returns a worker that has no session yet.
func newWorker(cfg workerConfig) *worker { return &worker{cfg: cfg, slots: newStepSlots(cfg.Steps)} }

// Stats returns the worker's counts.
func (w *worker) Stats() Stats {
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

// work serves the workflows, which are sorted by ascending version, until ctx ends or a session fails permanently.
// When it returns, the worker holds no runs.
func (w *worker) work(ctx context.Context, c Cluster, epoch event.Epoch, defs []*definition) error {
	hosts := w.hosts(c, epoch, defs)
	errs := make([]error, len(hosts))
	var wg sync.WaitGroup
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for i, h := range hosts {
		h.alwaysReplays = checking.ReplaysEachTurn(ctx)
		wg.Go(func() {
			if errs[i] = h.work(ctx); errs[i] != nil {
				cancel()
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// hosts distributes the workflows over several sessions, which the leader sees as separate workers.
// Each session serves at most one version of each workflow. The first session gets the newest versions.
func (w *worker) hosts(c Cluster, epoch event.Epoch, defs []*definition) []*host {
	var hosts []*host
	nth := make(map[string]int)
	for _, d := range slices.Backward(defs) {
		n := nth[d.name]
		nth[d.name]++
		if n == len(hosts) {
			hosts = append(hosts, newHost(w, c))
			hosts[n].epoch = epoch
		}
		hosts[n].defs[Workflow{Type: d.name, Version: d.version}] = d
	}
	return hosts
}
