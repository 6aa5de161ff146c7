package host

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// errDone ends a connection whose work has stopped gracefully.
var errDone = errors.New("the worker has stopped")

// Host has what the connections of one process share. An idle Host has no goroutine.
type Host struct {
	// Alarms is nil outside of a node. Set it before Serve.
	Alarms Alarms

	logger *slog.Logger
	limits limits
	// conns counts the connections, and bytes what they kept at their last ticks.
	conns, bytes atomic.Int64
	starts       foreign.Starts

	mu      sync.Mutex
	closed  bool
	serving sync.WaitGroup
	// lateAlarms has the timer that clears each alarm, by its subject.
	lateAlarms map[string]*time.Timer
}

// New returns a Host. The logger learns of connections; the runner's warnings go to each SDK.
func New(logger *slog.Logger) *Host {
	return &Host{logger: logger, limits: defaultLimits, lateAlarms: map[string]*time.Timer{}}
}

// Load returns the number of connections, and about the bytes that they keep.
func (h *Host) Load() (conns, bytes int64) { return h.conns.Load(), h.bytes.Load() }

// FinishStarts prepares a planned stop. The host records no further start of an at-most-once step, and waits
// until the SDKs have been sent the steps that are recorded, or until ctx ends. Call it once.
func (h *Host) FinishStarts(ctx context.Context) { h.starts.Finish(ctx) }

// Wait refuses further connections, and waits for the calls of Serve. End their contexts first.
func (h *Host) Wait() {
	h.mu.Lock()
	h.closed = true
	for _, timer := range h.lateAlarms {
		timer.Stop()
	}
	h.mu.Unlock()
	h.serving.Wait()
}

func (h *Host) enter() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.closed {
		h.serving.Add(1)
	}
	return !h.closed
}

// conn is one connection of an SDK.
type conn struct {
	host   *Host
	socket io.ReadWriteCloser
	life   context.Context
	end    context.CancelCauseFunc // the first cause counts
	// stop ends stopping, which asks the runner and the members to stop gracefully.
	stopping context.Context
	stop     context.CancelFunc
	began    time.Time

	out    outbox
	budget budget
	pulse  pulse
	// starved says that credits are held back, and leaving that the SDK has said bye.
	starved, leaving atomic.Bool
	gate             foreign.Gate
	wantsMove        chan struct{} // has a token after the SDK has said move

	hello   *hello
	members foreign.Members[managers.Cluster] // nil: the hello names no subscription
	epoch   event.Epoch
	// welcomed is closed after the host's hello.
	welcomed chan struct{}
	name     string // makes this connection's keys unique
	// replays has a token for each replay of a large history.
	replays chan struct{}

	mu        sync.Mutex
	last      uint64 // number of a copy or an attempt
	copies    map[uint64]*codeCopy
	calls     map[uint64]*call // attempts without a result, by id
	attempts  int              // that the SDK keeps for the assigned runs
	unclaimed int              // attempts from another host whose run is assigned, but has not claimed them yet
	// takesHeld says that the hello has attempts which are not in held yet.
	takesHeld bool
	held      map[uint64][]claim // attempts from another host, until their run is assigned
	inboxes   map[uint64]*inbox  // of the assigned runs
	sessions  map[*budgetedSession]struct{}
}

var _ foreign.Worker = (*conn)(nil)

// Serve serves one connection until it ends, and closes it. If ctx ends, the SDK is told its cause, and to
// try another host. The runner's context has the values of ctx. For subscriptions, the cluster must be a
// managers.Cluster too. The error is nil after a graceful stop.
func (h *Host) Serve(ctx context.Context, socket io.ReadWriteCloser, cluster workflows.Cluster) error {
	if !h.enter() {
		return errors.Join(whyStopped(ctx), socket.Close())
	}
	defer h.serving.Done()
	c := &conn{
		host: h, socket: socket, began: time.Now(), name: rand.Text()[:6], replays: make(chan struct{}, largeReplays), welcomed: make(chan struct{}),
		copies: map[uint64]*codeCopy{}, calls: map[uint64]*call{}, held: map[uint64][]claim{},
		inboxes: map[uint64]*inbox{}, sessions: map[*budgetedSession]struct{}{}, wantsMove: make(chan struct{}, 1),
	}
	c.out.init()
	c.life, c.end = context.WithCancelCause(context.WithoutCancel(ctx))
	c.stopping, c.stop = context.WithCancel(c.life)
	defer context.AfterFunc(ctx, func() { c.end(stopped{whyStopped(ctx)}) })()
	h.conns.Add(1)
	defer h.conns.Add(-1)

	var tasks sync.WaitGroup
	tasks.Go(c.write)
	tasks.Go(c.watch)
	lines := newLines(c)
	err := c.greet(lines)
	if err == nil {
		tasks.Go(func() { c.end(c.read(lines)) })
		if len(c.hello.Workflows) > 0 {
			tasks.Go(func() { c.watchCluster(cluster) })
		}
		tasks.Go(c.serveMoves)
		err = c.work(foreign.WithGate(c.stopping, &c.gate), cluster)
	}
	c.end(err)
	tasks.Wait()
	return c.report(context.Cause(c.life))
}

// stopped is the cause of a connection that the host ends for a reason of its own.
type stopped struct{ why *event.Error }

func (s stopped) Error() string { return s.why.Error() }
func (s stopped) Unwrap() error { return s.why }

func whyStopped(ctx context.Context) *event.Error {
	if why, ok := errors.AsType[*event.Error](context.Cause(ctx)); ok {
		return why
	}
	return event.Errorf(event.CodeUnavailable, "the host is stopping")
}

// report logs the end of a connection, and returns the result of Serve.
func (c *conn) report(cause error) error {
	if cause == errDone {
		cause = nil
	}
	switch {
	case c.hello == nil:
		c.host.logger.Debug("a connection has brought no worker", "error", cause)
	case cause == nil:
		c.host.logger.Debug("worker has left its host", "worker", c.hello.Name)
	default:
		c.host.logger.Info("worker has lost its host", "worker", c.hello.Name, "error", cause)
	}
	return cause
}

// work runs the runner and the members until all have returned, and returns errDone. The first failure ends
// the connection.
func (c *conn) work(ctx context.Context, cluster workflows.Cluster) (err error) {
	runner, err := c.newRunner()
	if err != nil {
		return err
	}
	if reader, ok := cluster.(managers.EpochReader); ok {
		if c.epoch, err = reader.Epoch(ctx); err != nil && ctx.Err() == nil {
			return err
		}
	}
	if ctx.Err() != nil {
		return errDone
	}
	var parts sync.WaitGroup
	run := func(part func() error) {
		parts.Go(func() {
			if err := part(); err != nil {
				c.end(err)
			}
			c.stop()
		})
	}
	if checking.Of(ctx) == nil { // a program that is checked handles no events
		c.runMembers(ctx, cluster, run)
	}
	welcome := sync.OnceFunc(c.welcome)
	if runner == nil || checking.Of(ctx) != nil { // nothing is defined
		welcome()
	}
	if runner != nil {
		run(func() error {
			err := runner.Run(ctx, hostedCluster{cluster, c, welcome})
			if err == nil { // it may have stopped before its first session, and deliveries wait for the hello
				welcome()
			}
			return err
		})
	}
	parts.Wait()
	return errDone
}

// welcome answers the hello. The workflows are defined by now: a program that is told hello may start a run.
func (c *conn) welcome() {
	answer := hostHello{Protocol: protocol, Features: features}
	if !c.epoch.IsZero() {
		answer.Epoch = c.epoch.String()
	}
	c.send("hello", answer)
	close(c.welcomed)
	c.takeHeld()
	c.leave()
}

// leave begins the graceful stop that the SDK has asked for. Attempts from another host get their runs
// first, or their results would be lost.
func (c *conn) leave() {
	if !c.leaving.Load() {
		return
	}
	c.mu.Lock()
	waits := c.takesHeld || len(c.held) > 0
	c.mu.Unlock()
	if !waits || time.Since(c.began) > resumeTime {
		c.stop()
	}
}

// newRunner returns the runner of the hello's workflows; nil: it has none.
func (c *conn) newRunner() (*workflows.Runner, error) {
	h := c.hello
	if len(h.Workflows) == 0 {
		return nil, nil
	}
	code := make([]workflows.Defined, len(h.Workflows))
	for i, w := range h.Workflows {
		code[i] = workflows.DefineForeign(w, c)
	}
	return workflows.NewRunner(workflows.Config{Name: h.Name, CacheSize: h.Runs, Steps: h.Steps, Grace: h.GraceMs.Duration(), Logger: c.logger()}, code...)
}
