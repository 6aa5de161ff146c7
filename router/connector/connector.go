package connector

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/wake"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/router/links"
)

// lookEvery is how often the leader updates the alarms of links, and checks whether a link has delayed retention for
// too long. Without links, there are no checks.
const lookEvery = time.Second

// Node is the part of consensus.Node that the connector uses.
type Node interface {
	View() *core.View
	Applied() <-chan struct{}
	Await(ctx context.Context, linearizable bool, min event.Position) error
	Epoch() event.Epoch
	Now() int64
	Paused() error
	SubmitAs(caller consensus.Caller, commits [][]byte, done consensus.Done)
	Propose(ctx context.Context, op uint32, body []byte) error
	Waiting() int
	Alarm(subject, what string)
	ClearAlarms(kind string, keep []string)
}

// Config has what a connector needs. All fields are required.
type Config struct {
	Node Node // the node on which the connector runs
	// NodeName is the node's human-readable name.
	NodeName string
	Links    *links.Machine // the state machine that stores the links
	Router   *router.Router // the state machine that stores the subscriptions
	// KindOf returns the kind of an event type, such as request. It returns "" if the type is not registered.
	KindOf func(typ string) string
	// ClientAs returns a client of this cluster that acts with the current permissions of a principal.
	ClientAs func(principal string) (*client.Client, error)
	// Secrets is the path of the node's secrets directory.
	Secrets string
	// Grants returns the current permissions of a principal. It also returns a version number, which rises whenever any
	// permission is taken away. The empty principal is anonymous.
	Grants func(principal string) (consensus.Grants, uint64)
	Logger *slog.Logger // receives the log messages
}

// Connector runs and serves the links of one node.
type Connector struct {
	cfg          Config
	watcher      *wake.Watcher
	gate         *gate
	joining      sync.Map // has the id of each cluster to which a new link is connecting; see claim
	subscribed   sync.Map // by link name, the revision whose subscriptions were set up; see hasSubscribed
	newTransport func(*line) transport

	mu      sync.Mutex
	leads   bool
	states  map[string]*state
	demands map[string]*wanted
}

// New returns the connector of a node. It starts no goroutines.
func New(cfg Config) *Connector {
	return &Connector{
		cfg: cfg, watcher: wake.New(watchedNode{cfg.Node}), gate: newGate(cfg.Node.Waiting), newTransport: (*line).newTransport,
		states: map[string]*state{}, demands: map[string]*wanted{},
	}
}

// Lead copies the events of all links until ctx ends. Call it while the node is the leader. Only a storage error
// makes it return earlier.
func (c *Connector) Lead(ctx context.Context) error {
	c.reset(true)
	defer c.reset(false)
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	var running sync.WaitGroup
	running.Go(func() { end(c.each(ctx, func(l *links.Link) bool { return !l.Accepted }, c.runLink)) })
	running.Go(func() { end(c.receiveByDemand(ctx)) })
	running.Go(func() { end(c.maintain(ctx)) })
	running.Go(func() { end(c.removeUnused(ctx)) })
	running.Wait()
	c.cfg.Node.ClearAlarms(alarmKind, nil)
	return context.Cause(ctx)
}

func (c *Connector) reset(leads bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leads = leads
	if !leads {
		clear(c.states)
		clear(c.demands)
	}
}

// This method keeps one goroutine running for each selected link. The first callback selects the links, and the second
// runs in the goroutine. If a link changes (see links.Link.Revision), its goroutine is canceled, awaited and started
// again. The method returns when ctx and all goroutines have ended.
func (c *Connector) each(ctx context.Context, wants func(*links.Link) bool, run func(context.Context, *links.Link)) error {
	type task struct {
		revision uint64
		stop     func()
	}
	tasks := map[string]task{}
	defer func() {
		for _, t := range tasks {
			t.stop()
		}
	}()
	for {
		changed := c.cfg.Links.Changed()
		list, err := c.all()
		if err != nil {
			return err
		}
		list = slices.DeleteFunc(list, func(l *links.Link) bool { return !wants(l) })
		for name, t := range tasks {
			if !slices.ContainsFunc(list, func(l *links.Link) bool { return l.Revision == t.revision }) {
				t.stop()
				delete(tasks, name)
			}
		}
		for _, l := range list {
			if _, runs := tasks[l.Name]; !runs {
				ctx, cancel := context.WithCancel(ctx)
				var running sync.WaitGroup
				running.Go(func() { run(ctx, l) })
				tasks[l.Name] = task{l.Revision, func() { cancel(); running.Wait() }}
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

func (c *Connector) all() ([]*links.Link, error) {
	v := c.cfg.Node.View()
	defer v.Close()
	return links.All(v)
}

// maintain updates the alarms of links until ctx ends. It also lets retention delete unsent events that a link has held
// beyond its MaxHoldAge or MaxHoldBytes.
func (c *Connector) maintain(ctx context.Context) error {
	for {
		changed := c.cfg.Links.Changed()
		list, err := c.forgetDeleted()
		if err != nil {
			return err
		}
		c.alarm(list)
		var tick <-chan time.Time
		if len(list) > 0 {
			tick = time.After(lookEvery)
		}
		select {
		case <-tick:
			if err := c.release(ctx, list); err != nil {
				return err
			}
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

// release lets retention delete the unsent events that a link has held beyond its MaxHoldAge or MaxHoldBytes.
func (c *Connector) release(ctx context.Context, list []*links.Link) error {
	holds, err := c.passedHolds(list)
	if event.CodeOf(err) == event.CodeCompacted {
		return nil // Retention deleted a file during the check.
	}
	for _, h := range holds {
		if c.propose(ctx, h) != nil {
			break // The next check tries again.
		}
	}
	return err
}

func (c *Connector) passedHolds(list []*links.Link) (holds []*links.Hold, _ error) {
	v, now := c.cfg.Node.View(), c.cfg.Node.Now()
	defer v.Close()
	wanted, err := v.Wanted(now)
	if err != nil {
		return nil, err
	}
	for _, l := range list {
		if l.Pin == 0 || l.Pin >= wanted {
			continue
		}
		age, bytes := l.Config.Hold()
		held, err := v.Bound(now, age, bytes)
		if err != nil {
			return nil, err
		}
		if keep := min(held, wanted); keep > l.Pin {
			holds = append(holds, &links.Hold{Name: l.Name, Revision: l.Revision, Release: keep})
		}
	}
	return holds, nil
}

func (c *Connector) propose(ctx context.Context, o links.Op) error {
	number, body := links.Encode(o)
	return c.cfg.Node.Propose(ctx, number, body)
}

// maker returns the identity with which a link acts in this cluster.
func (c *Connector) maker(l *links.Link) consensus.Caller {
	return consensus.Caller{Principal: l.Actor, Grants: func() (consensus.Grants, uint64) { return c.cfg.Grants(l.Actor) }}
}

// needs returns an error if the caller lacks one of the permissions.
func needs(caller consensus.Caller, rights ...core.Right) error {
	if caller.Grants == nil {
		return nil
	}
	grants, _ := caller.Grants()
	for _, r := range rights {
		if !grants.Everything() && !grants.Allows(r) {
			return r.LackedBy(cmp.Or(caller.Principal, "anonymous"), grants.Allows)
		}
	}
	return nil
}
