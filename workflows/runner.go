package workflows

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows/internal/machine"
	"github.com/edri-io/edri/workflows/internal/replay"
	"github.com/edri-io/edri/workflows/internal/session"
)

// Bounds and defaults of a Config.
const (
	DefaultCacheSize  = 1000
	DefaultSteps      = 100
	DefaultStuckAfter = machine.DefaultStuckAfter
	DefaultGrace      = 5 * time.Second
)

// Config says how a Runner works. The zero Config has the defaults.
type Config struct {
	// Name is the worker's name, for display; default hostname and process id.
	Name string
	// CacheSize is how many runs stay in memory between their inputs; default 1000. If a workflow
	// has several versions, the limit applies to each. A run that is not in memory needs a replay.
	CacheSize int
	// Steps is how many step functions run at a time; default 100. In addition, the same number of timed-out
	// functions may keep running if they ignore their contexts.
	Steps int
	// StuckAfter is how long a workflow's code may run, or block, without waiting for an operation
	// of this package; default 10 s. Then the run is blocked, and the goroutine is abandoned.
	StuckAfter time.Duration
	// Grace is how long steps may continue after the context of Run ends; default 5 s. Their
	// contexts are then canceled, and they have another Grace to return.
	Grace time.Duration
	// Silence lists the codes of warnings that are not logged, separated by commas; see docs/reference/warnings.md.
	Silence string
	// Logger gets failures, such as blocked runs or an unreachable cluster; default slog.Default().
	Logger *slog.Logger
	// Defaults is the oldest release whose behavior the program needs, such as "0.7". NewRunner fails if this package
	// is older. It selects no behavior. Default: any release.
	Defaults string
}

func (c Config) normalised() (Config, error) {
	if c.CacheSize < 0 || c.Steps < 0 || c.StuckAfter < 0 || c.Grace < 0 {
		return c, event.Errorf(event.CodeInvalid,
			"runner config: CacheSize (%d), Steps (%d), StuckAfter (%v) and Grace (%v) must not be negative",
			c.CacheSize, c.Steps, c.StuckAfter, c.Grace)
	}
	if err := defaults.Check(c.Defaults); err != nil {
		return c, err
	}
	if c.Name == "" {
		hostname, _ := os.Hostname() // the name is only for display, so an error does not matter
		c.Name = fmt.Sprintf("%s/%d", hostname, os.Getpid())
	}
	c.CacheSize = cmp.Or(c.CacheSize, DefaultCacheSize)
	c.Steps = cmp.Or(c.Steps, DefaultSteps)
	c.StuckAfter = cmp.Or(c.StuckAfter, DefaultStuckAfter)
	c.Grace = cmp.Or(c.Grace, DefaultGrace)
	c.Logger = cmp.Or(c.Logger, slog.Default())
	return c, nil
}

// Runner is a worker of workflows: it runs their code and their steps.
type Runner struct {
	cfg    Config
	defs   []*machine.Definition // sorted by ascending version
	worker *session.Worker
}

// NewRunner returns a runner for the workflows. They may include several versions of one workflow.
func NewRunner(cfg Config, workflows ...Defined) (*Runner, error) {
	cfg, err := cfg.normalised()
	if err != nil {
		return nil, err
	}
	warnings.SilenceInProcess(cfg.Silence)
	r := &Runner{cfg: cfg, worker: session.NewWorker(session.Config{
		Name: cfg.Name, CacheSize: cfg.CacheSize, Steps: cfg.Steps, StuckAfter: cfg.StuckAfter, Grace: cfg.Grace,
		Log: warnings.Reporter{Logger: cfg.Logger, Silence: cfg.Silence},
	})}
	if len(workflows) == 0 {
		return nil, event.Errorf(event.CodeInvalid, "a runner needs a workflow; pass at least one to NewRunner")
	}
	for _, w := range workflows {
		d := w.definition()
		if d.Err != nil {
			return nil, d.Err
		}
		for _, other := range r.defs {
			if other.Name == d.Name && other.Version == d.Version {
				return nil, event.Errorf(event.CodeInvalid, "workflow %s: version %d is given twice; pass each version to NewRunner once", d.Name, d.Version)
			}
		}
		r.defs = append(r.defs, d)
	}
	slices.SortStableFunc(r.defs, func(a, b *machine.Definition) int { return cmp.Compare(a.Version, b.Version) })
	return r, nil
}

// Stats returns the runner's counts.
func (r *Runner) Stats() session.Stats { return r.worker.Stats() }

// longSilence is how long a worker waits for the cluster's answer before it logs a warning.
const longSilence = 5 * time.Second

// Run registers the workflows and executes their runs until ctx ends. Then steps have Config.Grace
// to finish, their results are committed, and the runs go to other workers. It returns nil when ctx
// has ended, and an error only if a retry cannot help. It leaves no goroutines behind, except those
// of functions that do not return.
//
// If c is a managers.EpochReader and the cluster is restored or replaced, Run drops its runs and
// starts again.
//
// If CheckEnv is set, Run replays the histories in that folder instead, and returns.
func (r *Runner) Run(ctx context.Context, c Cluster) error {
	if check := checking.Of(ctx); check != nil {
		return replay.CheckInstead(check, r.defs)
	}
	for {
		epoch, err := r.define(ctx, c)
		if ctx.Err() != nil {
			return nil
		}
		if _, tooOld := errors.AsType[*defaults.OldNodeError](err); tooOld {
			r.cfg.Logger.Warn("worker waits until the cluster is upgraded", "error", err)
			_ = timing.Sleep(ctx, longSilence) // define notices the end of ctx
			continue
		}
		if err == nil {
			err = r.worker.Work(ctx, c, epoch, r.defs)
		}
		if event.CodeOf(err) != event.CodeEpochChanged {
			return err
		}
		r.cfg.Logger.Warn("cluster was restored or is a new one; the worker makes its workflows known there")
	}
}

// define registers the workflows and queues, and returns the cluster's epoch. The epoch is zero if c cannot report it.
func (r *Runner) define(ctx context.Context, c Cluster) (epoch event.Epoch, err error) {
	// Read the epoch first. If the cluster is replaced while the workflows are registered, Work then notices the
	// change.
	if e, ok := c.(managers.EpochReader); ok {
		err := r.ask(r.defs[0], func() (err error) {
			epoch, err = e.Epoch(ctx)
			return err
		})
		if err != nil {
			return epoch, err
		}
	}
	if err := r.declareQueues(ctx, c); err != nil {
		return epoch, err
	}
	for _, d := range r.defs {
		err := r.ask(d, func() error { return c.Define(ctx, d.ForCluster()) })
		if err != nil && event.CodeOf(err) != event.CodeExists { // CodeExists means that a newer version is defined
			return epoch, err
		}
	}
	return epoch, nil
}

// ask makes a call that is needed to register a workflow. The client retries while no node answers, so ask logs a
// warning if the call takes long.
func (r *Runner) ask(d *machine.Definition, call func() error) error {
	silent := time.AfterFunc(longSilence, func() {
		r.cfg.Logger.Warn("cluster has not answered yet; the worker goes on asking", "workflow", d.Name)
	})
	defer silent.Stop()
	if err := call(); err != nil {
		return fmt.Errorf("define workflow %s: %w", d.Name, err)
	}
	return nil
}

// Stats count a Runner's work since it was made.
type Stats = session.Stats
