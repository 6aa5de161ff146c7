package managers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/nilerror"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/effect"
	"github.com/edri-io/edri/internal/worker/nodeconsumer"
)

// upgradePause is the time between a manager's attempts while the nodes are too old.
const upgradePause = 5 * time.Second

// run is a manager while it runs on a cluster.
type run struct {
	*Manager
	pools   []*pool
	byType  map[string]*pool
	rest    *pool // of types without handler; nil: there is none
	serving serving
}

// Run creates or updates the subscription, and handles its events until ctx ends. Handlers then
// have Config.Grace to finish, and unsettled events go to other members. No goroutine or process is
// left when Run returns, except for a handler that hangs; see Cluster.Consume.
//
// Run returns nil when ctx has ended, ErrSuperseded if a newer version of the manager exists, and
// ErrDeleted after a deletion of the subscription. It returns other errors only if a retry cannot help.
//
// If c is an EpochReader and the cluster is restored or replaced, Run creates the subscription again.
// If the nodes are too old for this SDK, Run waits and logs why.
//
// Under `edri workflow check`, Run only waits until ctx ends.
func (m *Manager) Run(ctx context.Context, c Cluster) error {
	if checking.On() {
		<-ctx.Done()
		return nil
	}
	err := m.runOn(ctx, c)
	for errors.As(err, new(*defaults.OldNodeError)) {
		m.cfg.Logger.Warn("manager waits until the cluster is upgraded", "manager", m.name, "error", err)
		if timing.Sleep(ctx, upgradePause) != nil {
			return nil
		}
		err = m.runOn(ctx, c)
	}
	if err != nil {
		return fmt.Errorf("manager %s: %w", m.name, err)
	}
	return nil
}

func (m *Manager) runOn(ctx context.Context, c Cluster) error {
	s, err := m.subscription()
	if err != nil {
		return err
	}
	epoch, err := m.subscribe(ctx, c, s)
	if err != nil {
		return m.ended(ctx, err)
	}
	keys, _ := c.(KeyReader)
	ctx = context.WithValue(ctx, clusterKey{}, c)
	r := m.start(ctx, keys)
	defer r.close()
	defer r.serving.begin(ctx, m.cfg.Grace)()
	for {
		err := r.consume(ctx, c, epoch)
		if epoch.IsZero() || event.CodeOf(err) != event.CodeEpochChanged {
			return m.ended(ctx, err)
		}
		m.cfg.Logger.Warn("cluster was restored or is a new one; the manager makes its subscription there", "manager", m.name)
		if epoch, err = m.subscribe(ctx, c, s); err != nil {
			return m.ended(ctx, err)
		}
	}
}

// subscribe makes the subscription, and returns the epoch of the cluster that has it; zero:
// it does not matter, or is not known.
func (m *Manager) subscribe(ctx context.Context, c Cluster, s event.Subscription) (epoch event.Epoch, err error) {
	if m.cfg.Existing {
		return epoch, nil
	}
	// Asked before: if the cluster changes in between, Consume finds another epoch.
	if e, ok := c.(EpochReader); ok {
		if epoch, err = e.Epoch(ctx); err != nil {
			return epoch, err
		}
	}
	return epoch, c.Subscribe(ctx, s, m.cfg.Start)
}

// ended returns the result of Run after an error of the cluster.
func (m *Manager) ended(ctx context.Context, err error) error {
	switch {
	case ctx.Err() != nil && isContextError(err):
		return nil
	case event.CodeOf(err) == event.CodeExists:
		m.cfg.Logger.Warn("manager is superseded", "manager", m.name, "version", m.cfg.Subscription.Version, "error", err)
		return fmt.Errorf("%w: %w", ErrSuperseded, err)
	case event.CodeOf(err) == event.CodeNotFound && !m.cfg.Existing:
		// Subscribe also fails in this way, if the deletion comes between the creation and its answer.
		return fmt.Errorf("%w: %w", ErrDeleted, err)
	}
	return err
}

func isContextError(err error) bool {
	switch event.CodeOf(err) {
	case event.CodeUnavailable, event.CodeDeadlineExceeded, event.CodeOutcomeUnknown:
		return true
	}
	return false
}

// start starts the manager's processes.
func (m *Manager) start(ctx context.Context, keys KeyReader) *run {
	r := &run{Manager: m, byType: make(map[string]*pool)}
	for _, route := range m.processes {
		p := newPool(m, route.process, keys)
		r.pools = append(r.pools, p)
		if len(route.types) == 0 {
			r.rest = p
		}
		for _, typ := range route.types {
			r.byType[typ] = p
		}
		p.start(ctx)
	}
	return r
}

// close ends the processes and waits for them.
func (r *run) close() {
	for _, p := range r.pools {
		p.stop()
	}
	for _, p := range r.pools {
		p.wait()
	}
}

// consume consumes until ctx ends. While a pool has no process that is ready the
// manager is no member, so that no event is charged with an attempt for it.
func (r *run) consume(ctx context.Context, c Cluster, epoch event.Epoch) error {
	for {
		concurrency := r.cfg.Concurrency
		for _, p := range r.pools {
			capacity, err := p.awaitReady(ctx)
			if err != nil {
				return nil
			}
			if r.cfg.Concurrency == 0 {
				concurrency += capacity
			}
		}
		if err := r.member(ctx, c, epoch, max(1, min(concurrency, maxConcurrency))); err != nil || ctx.Err() != nil {
			return err
		}
	}
}

// answers returns the types of requests that are handled though they are not recorded: all types that
// a handler names, and those that a process named in its hello.
func (r *run) answers() []string {
	types, _ := r.types()
	if r.rest != nil {
		types = append(types, r.rest.answersNow()...)
	}
	return types
}

// errNoProcess ends a membership.
var errNoProcess = errors.New("no worker process is ready")

// member consumes until ctx ends or a pool has no process left.
func (r *run) member(ctx context.Context, c Cluster, epoch event.Epoch, concurrency int) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	for _, p := range r.pools {
		forget := p.onEmpty(func() { cancel(errNoProcess) })
		defer forget()
	}
	err := c.Consume(ctx, r.cfg.Subscription.Name, Consumer{
		Member:      r.cfg.Member,
		Version:     r.cfg.Subscription.Version,
		Epoch:       epoch,
		Answers:     r.answers(),
		Concurrency: concurrency,
		Await:       r.await,
		Handle:      r.handle,
		Timeout:     r.cfg.Timeout,
		Grace:       r.cfg.Grace,
		Refused:     r.refused,
	})
	if err == nil && ctx.Err() == nil {
		return event.Errorf(event.CodeInternal, "the cluster stopped delivering events")
	}
	return err
}

func (r *run) refused(d Delivery, err error) {
	r.cfg.Logger.Warn("settlement was refused", r.fields(&d, "error", err)...)
}

// await waits until a process has room for the delivery, if one handles it.
func (r *run) await(ctx context.Context, d Delivery) context.Context {
	if p := r.poolOf(d.Type); p != nil && !p.servesTunnel(&d) {
		return p.await(ctx, &d)
	}
	return ctx
}

// poolOf returns the pool that handles events of a type; nil: none does.
func (r *run) poolOf(typ string) *pool {
	if p := r.byType[typ]; p != nil || r.handlers[typ] != nil || r.tunnels[typ] != nil {
		return p
	}
	return r.rest
}

// handle executes a delivery and says how it ends.
func (r *run) handle(ctx context.Context, d Delivery) Settlement {
	began := time.Now()
	ctx = context.WithValue(ctx, deliveryKey{}, &d)
	effects, err := r.call(ctx, &d)
	if ops := effect.EncodedOps(&effects); ops != nil {
		return Settlement{Verb: Ack, InNode: nodeconsumer.Commit(ops)}
	}
	if err == nil {
		effects, err = origin{source: r.cfg.Source, delivery: &d}.complete(effects)
	}
	if err == nil {
		r.cfg.Logger.Debug("event handled", r.fields(&d, "took", time.Since(began))...)
		return Settlement{Verb: Ack, Effects: effects}
	}
	if isHostStopping(err) || errors.Is(err, errDeclined) {
		return Settlement{Verb: Nak, InNode: nodeconsumer.GiveBack()}
	}
	s := settlementOf(ctx, err)
	switch {
	case s.Verb == Park || s.Verb == Nak && d.Last:
		r.cfg.Logger.Log(ctx, levelOf(err), "event is given up", r.fields(&d, "reason", s.Reason)...)
	case s.Verb == Nak:
		r.cfg.Logger.Warn("event comes again", r.fields(&d, "reason", s.Reason)...)
	}
	return s
}

// call calls the handler and makes an error of a panic.
func (r *run) call(ctx context.Context, d *Delivery) (_ Effects, err error) {
	h := r.withMiddleware(r.handlers[d.Type])
	if p := r.poolOf(d.Type); p != nil {
		h = p.handle
		if ctx.Value(placeKey{}) == nil { // await has found that it is a tunnel
			return r.handleTunnel(ctx, p, d)
		}
	}
	if h == nil {
		h = r.tunnelHandlerOf(d)
	}
	if h == nil {
		// Of another version of the manager, which may be running elsewhere.
		return Effects{}, fmt.Errorf("no handler of type %q", d.Type)
	}
	defer func() {
		if p := recover(); p != nil {
			r.cfg.Logger.Error("handler panicked", r.fields(d, "panic", fmt.Sprint(p), "stack", string(debug.Stack()))...)
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	effects, err := h(ctx, d)
	return effects, cmp.Or(nilerror.Check(err), err)
}

func (r *run) fields(d *Delivery, more ...any) []any {
	return append([]any{"manager", r.name, "position", d.Position, "type", d.Type, "attempt", d.Attempt}, more...)
}
