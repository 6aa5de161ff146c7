package simulator

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/internal/hooks"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// world plays one scenario in virtual time. One goroutine uses it; the workers share only bank, facts and report.
type world struct {
	scenario
	*report
	t     *testing.T
	bank  *bank
	facts *facts
	post  *post
	code  code

	cluster    *workflowstest.Cluster
	hooks      hooks.Hooks
	stopWorker func()
	workers    int      // how many have started
	callers    []func() // each ends a caller of an update

	runs    []*seenRun // by number, including the forgotten runs
	started int        // how many orders
	backups []backup

	releasedAt time.Time
	forecasts  map[uint64]forecast // by the number of a run that was open at the release
}

// inWorld starts the first order, calls play, and judges the outcome.
func inWorld(t *testing.T, s scenario, play func(*world)) *report {
	r := new(report)
	synctest.Test(t, func(t *testing.T) {
		r.began = time.Now()
		w := &world{scenario: s, report: r, t: t, facts: new(facts)}
		w.bank = &bank{report: r, fixed: make(chan struct{}), balances: map[string]int{}}
		w.post = &post{report: r, calls: map[string][]mail{}}
		w.code = code{parts: map[string]*part{}, bank: w.bank, facts: w.facts, post: w.post}
		for _, p := range s.program.walk() {
			w.code.parts[p.label] = p
		}
		w.open(nil)
		defer w.close()
		w.do(act{verb: start})
		play(w)
		w.judge()
		if *showHistories {
			w.logHistories()
		}
	})
	return r
}

// playActs plays the acts, and lets all runs end.
func (w *world) playActs() {
	for _, a := range w.acts {
		w.do(a)
	}
	w.pass(30 * time.Second)
	w.do(act{verb: endOutage})
	w.feedUntil(func() bool { return false })
	w.pass(5 * time.Minute)
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// open starts a cluster from the entries of a backup, and a worker.
func (w *world) open(entries []hooks.Entry) {
	w.cluster = workflowstest.NewCluster()
	w.must(hooks.Of(w.cluster).Restore(entries))
	w.hooks = hooks.Of(w.cluster)
	w.handleQuotes(w.quotes())
	w.startWorker()
}

func (w *world) close() {
	w.handleQuotes(nil)
	w.stopWorker()
	for _, stop := range w.callers {
		stop()
	}
}

// connection is a worker's way to the cluster. A crashed worker must not connect again while it stops.
type connection struct {
	workflows.Cluster
	cut atomic.Bool
}

func (c *connection) Work(ctx context.Context, w run.Worker) (run.Session, error) {
	if c.cut.Load() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return c.Cluster.Work(ctx, w)
}

// startWorker starts a worker with empty memory. stopWorker makes it crash.
func (w *world) startWorker() {
	c := w.code
	c.crashed = make(chan struct{})
	w.workers++
	var older uint32
	if w.rules == rules5 || w.rules == alternating && (w.workers+len(c.parts))%2 == 0 {
		older = replayrules.HashedIDs
	}
	w.hooks.Engine.TestRules.Store(older)
	runner, err := workflows.NewRunner(workflows.Config{Name: "worker", Logger: slog.New(slog.DiscardHandler)}, c.define(w.retention))
	w.must(err)
	conn := &connection{Cluster: w.cluster}
	stop := w.background(func(ctx context.Context) {
		if err := runner.Run(ctx, conn); err != nil {
			w.t.Error(err)
		}
	})
	w.stopWorker = sync.OnceFunc(func() {
		conn.cut.Store(true)
		w.cluster.LoseWorkers()
		close(c.crashed)
		stop()
	})
}

// background runs f until it blocks. stop cancels it, and waits for its end.
func (w *world) background(f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(w.t.Context())
	var group sync.WaitGroup
	group.Go(func() { f(ctx) })
	synctest.Wait()
	return func() {
		cancel()
		group.Wait()
	}
}

// pass lets time pass. It looks at the runs often enough to see each end before retention forgets it.
func (w *world) pass(d time.Duration) {
	for d > 0 {
		step := min(d, w.retention/2)
		<-time.After(step)
		d -= step
		synctest.Wait()
		w.look()
	}
}

func (w *world) execute(op int32, m proto.Message) error {
	body, err := proto.Marshal(m)
	if err != nil {
		return err
	}
	return w.hooks.Execute(w.t.Context(), op, body)
}
