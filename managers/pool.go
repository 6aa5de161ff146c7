package managers

import (
	"context"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// Waits before a process is started again. The first holds after one that has answered
// a delivery; then they double, but for one that died alone with a delivery that had
// failed before: that is the event's fault, and others are not to wait for it.
const (
	firstRestart = 100 * time.Millisecond
	maxRestart   = 30 * time.Second
)

// pool keeps the instances of a process running and gives each delivery to one that is
// free.
type pool struct {
	manager      *Manager
	process      Process
	socket       *foreign.Socket // stands in the place of the process; nil: none
	subscription string
	source       string
	logger       *slog.Logger

	cancel      context.CancelFunc
	supervisors sync.WaitGroup // one for each instance

	mu   sync.Mutex
	keys KeyReader // nil: keys cannot be read
	// ready are the instances that said hello and were not given up.
	ready []*instance
	// answers has the types of unrecorded requests that the last hello named.
	answers []string
	// tunnels says that the last hello asked for tunnels.
	tunnels bool
	// line has who waits for a place, in the order in which they came.
	line []*place
	// answered has the last attempts that the worker failed by its own word.
	answered map[attemptOf]int
	// empty is called when none is left; nil: nobody asked.
	empty func()
	// changed is closed, and replaced, when an instance got ready.
	changed chan struct{}
}

func newPool(m *Manager, p Process, keys KeyReader) *pool {
	return &pool{
		manager:      m,
		process:      p,
		keys:         keys,
		subscription: m.cfg.Subscription.Name,
		source:       m.cfg.Source,
		logger:       m.cfg.Logger.With("manager", m.name),
		answered:     make(map[attemptOf]int),
		changed:      make(chan struct{}),
	}
}

// start starts the instances, which run until stop is called. They outlive ctx, to finish
// their deliveries.
func (p *pool) start(ctx context.Context) {
	ctx, p.cancel = context.WithCancel(context.WithoutCancel(ctx))
	for n := range p.process.Instances {
		p.supervisors.Go(func() { p.supervise(ctx, n) })
	}
}

// stop asks all instances to end, wait waits until they have.
func (p *pool) stop() { p.cancel() }
func (p *pool) wait() { p.supervisors.Wait() }

// supervise runs instance n, again and again.
func (p *pool) supervise(ctx context.Context, n int) {
	// Linux kills a child when the thread that started it ends, not the process: this
	// one must last as long as the child, see procgroup.Attributes.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	pauses := timing.Backoff{First: firstRestart, Max: maxRestart}
	for {
		i := newInstance(p, n)
		err := i.run(ctx)
		if ctx.Err() != nil {
			return
		}
		if i.hasServed() {
			pauses.Reset()
		}
		p.logger.Warn("worker process ended", "worker", i.name(), "instance", n, "error", err, "restart_in", pauses.Pause())
		if timing.Sleep(ctx, pauses.Pause()) != nil {
			return
		}
		if !i.diedOfEvent() {
			pauses.Next()
		}
	}
}

// answersNow returns the types of unrecorded requests that the processes answer.
func (p *pool) answersNow() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.answers
}

// greeted makes an instance one that is ready, for so many deliveries and tunnels at a time, and for
// unrecorded requests of the types in answers.
func (p *pool) greeted(i *instance, capacity, tunnels int, answers []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.answers, p.tunnels = answers, tunnels > 0
	if i.retired {
		return // its hello was read when it had ended already
	}
	i.capacity, i.free, i.tunnelSlots = capacity, capacity, tunnels
	p.ready = append(p.ready, i)
	p.placeLocked()
	close(p.changed)
	p.changed = make(chan struct{})
}

// retire takes an instance out of service.
func (p *pool) retire(i *instance) {
	p.mu.Lock()
	i.retired = true
	at := slices.Index(p.ready, i)
	if at < 0 {
		p.mu.Unlock()
		return
	}
	p.ready = slices.Delete(p.ready, at, at+1)
	p.placeLocked() // who waited for it to be free looks for another
	var tell func()
	if len(p.ready) == 0 {
		tell = p.empty
	}
	p.mu.Unlock()
	if tell != nil {
		tell()
	}
}

// awaitReady waits for an instance and returns how many deliveries all of them take.
func (p *pool) awaitReady(ctx context.Context) (capacity int, err error) {
	for {
		p.mu.Lock()
		if len(p.ready) > 0 {
			capacity = p.ready[0].capacity * p.process.Instances
		}
		changed := p.changed
		p.mu.Unlock()
		if capacity > 0 {
			return capacity, nil
		}
		select {
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-changed:
		}
	}
}

// onEmpty has tell called when no instance is ready, at once if that is so now, until
// forget is called.
func (p *pool) onEmpty(tell func()) (forget func()) {
	p.mu.Lock()
	p.empty = tell
	now := len(p.ready) == 0
	p.mu.Unlock()
	if now {
		tell()
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.empty = nil
	}
}
