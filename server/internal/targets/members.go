package targets

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/worker/nodeconsumer"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/managers/push"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/config"
)

const (
	// targetAgain is how long the node waits before it reads the targets again, or joins again, after an error.
	targetAgain = time.Second
	// worksAfter is how long a member must run before its alarm ends.
	worksAfter = 5 * time.Second
	// targetAlarm and a subscription's name are the subject of its alarm.
	targetAlarm = "target of "
	// goneNote is the note of a subscription that a 410 has paused. The alarm lasts as long as that pause.
	goneNote = "the receiver answered 410 Gone"
)

// Parts are the parts of a node that the members use.
type Parts struct {
	Node     *consensus.Node
	Router   *router.Router
	Settings config.Config
	Logger   *slog.Logger
	// ClientAs returns a client with the current rights of a principal.
	ClientAs func(principal string) (*client.Client, error)
	// GrantsOf returns the current rights of a principal, and their edition.
	GrantsOf func(principal string) (consensus.Grants, uint64)
}

// Members makes this node a member of every subscription that has a target.
type Members struct {
	Parts
	running sync.WaitGroup

	mu      sync.Mutex
	members map[string]*member      // by subscription
	clients map[string]*makerClient // by maker
}

// member serves one definition of a subscription. A change of the definition replaces it.
type member struct {
	router.Subscription
	push *push.Member // nil: the target is a run
	stop context.CancelFunc
	err  error // why it is no member at present; under targets.mu
}

// makerClient is the client that the members of one maker share.
type makerClient struct {
	*client.Client
	users int
}

// New returns the members of a node. Call run next.
func New(p Parts) *Members {
	return &Members{Parts: p, members: map[string]*member{}, clients: map[string]*makerClient{}}
}

// Run follows the subscriptions until ctx ends, and then waits for its members.
func (t *Members) Run(ctx context.Context) {
	defer t.running.Wait()
	var again <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.Router.TargetsChanged():
		case <-again:
		}
		again = nil
		if err := t.follow(ctx); err != nil {
			t.Logger.Debug("the targets of subscriptions are not known yet", "error", err)
			again = time.After(targetAgain)
		}
	}
}

// follow starts and stops members, so that they are those of the present state.
func (t *Members) follow(ctx context.Context) error {
	// A node that has just started must not push to the URL of an old definition.
	if err := t.Node.Await(ctx, true, 0); err != nil {
		return err
	}
	v := t.Node.View()
	defer v.Close()
	wanted := map[string]router.Subscription{}
	for s, err := range router.Targets(v) {
		if err != nil {
			return err
		}
		s.Cursor = 0 // no part of the definition
		wanted[s.Config.Name] = s
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for name, m := range t.members {
		if !reflect.DeepEqual(m.Subscription, wanted[name]) {
			m.stop()
			delete(t.members, name)
			t.Node.ClearAlarm(targetAlarm + name)
		}
	}
	for name, s := range wanted {
		if t.members[name] == nil {
			t.members[name] = t.startLocked(ctx, s)
			t.alarmLocked(t.members[name])
		}
	}
	return nil
}

func (t *Members) startLocked(ctx context.Context, s router.Subscription) *member {
	m := &member{Subscription: s}
	ctx, m.stop = context.WithCancel(ctx)
	target, cfg := s.Config.Target, t.Settings
	if target.Push != "" {
		m.push, m.err = push.New(push.Config{
			Subscription: s.Config, Name: cfg.NodeID, Allow: cfg.PushAllow,
			Secret:  cfg.SecretsDir().Reader(target.Secret),
			Headers: cfg.SecretsDir().Reader(target.Headers),
			Proxy:   cfg.PushProxy.ForReceiver(target.Push, cfg.SecretsDir()),
			Permit:  func() error { return t.permit(target) },
			Changed: func() { t.fail(m, nil) },
		})
	}
	if m.err == nil && !s.Paused {
		t.running.Go(func() { t.keepServing(ctx, m) })
	}
	return m
}

// keepServing is a member until ctx ends. An error is an alarm, since the maker's rights may come back.
func (t *Members) keepServing(ctx context.Context, m *member) {
	for {
		works := time.AfterFunc(worksAfter, func() { t.fail(m, nil) })
		err := t.serve(ctx, m)
		works.Stop()
		if ctx.Err() != nil {
			return
		}
		if event.CodeOf(err) != event.CodeNotFound { // then follow is about to stop the member
			t.fail(m, err)
		}
		if timing.Sleep(ctx, targetAgain) != nil {
			return
		}
	}
}

func (t *Members) serve(ctx context.Context, m *member) error {
	err := t.as(m.Config.Target.Maker, func(c *client.Client) error {
		cluster := OneGeneration{c, m.Generation}
		if m.push == nil {
			return t.serveRuns(ctx, cluster, &m.Config)
		}
		return m.push.Run(ctx, cluster)
	})
	if !errors.Is(err, push.ErrGone) {
		return err
	}
	return t.as(access.Local, func(c *client.Client) error { // the maker need not have the right to pause
		_, err := c.PauseSubscription(ctx, m.Config.Name, goneNote)
		return err
	})
}

// as calls use with the client of a maker.
func (t *Members) as(maker string, use func(*client.Client) error) error {
	t.mu.Lock()
	c := t.clients[maker]
	if c == nil {
		made, err := t.ClientAs(maker)
		if err != nil {
			t.mu.Unlock()
			return err
		}
		c = &makerClient{Client: made}
		t.clients[maker] = c
	}
	c.users++
	t.mu.Unlock()
	err := use(c.Client)
	t.mu.Lock()
	c.users--
	last := c.users == 0
	if last {
		delete(t.clients, maker)
	}
	t.mu.Unlock()
	if last {
		_ = c.Close() // never fails
	}
	return err
}

// permit returns the right to a URL or a secret that the maker of a push has lost.
func (t *Members) permit(target *event.Target) error {
	maker := target.Maker
	grants, _ := t.GrantsOf(maker)
	if !grants.Allows(core.Right{Verb: core.Push, Object: core.URLs, Name: target.Push}) {
		return fmt.Errorf("its maker %s lacks the right push on the URL", maker) // whose path may be secret
	}
	for _, secret := range [...]string{target.Secret, target.Headers} {
		if use := (core.Right{Verb: core.Use, Object: core.Secrets, Name: secret}); secret != "" && !grants.Allows(use) {
			return fmt.Errorf("its maker %s lacks the right %s", maker, use)
		}
	}
	return nil
}

// fail notes why a member is none, or nil, and brings its alarm up to date.
func (t *Members) fail(m *member, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	m.err = err
	if t.members[m.Config.Name] == m {
		t.alarmLocked(m)
	}
}

func (t *Members) alarmLocked(m *member) {
	name := m.Config.Name
	if what, alarm := m.troubleLocked(); alarm {
		core.PrivateAlarm{
			Text: fmt.Sprintf("subscription %q: %s", name, what), Object: core.Subscriptions, Name: name,
			Public: fmt.Sprintf("subscription %q: its target takes no events", name),
		}.Raise(t.Node, targetAlarm+name)
	} else {
		t.Node.ClearAlarm(targetAlarm + name)
	}
}

// troubleLocked says why events do not reach the target, and whether a person must act.
func (m *member) troubleLocked() (what string, alarm bool) {
	switch {
	case m.Paused && m.Note == goneNote:
		return "is paused because " + goneNote + "; change its URL and resume it, or remove it", true
	case m.PausedByRestore():
		return "its push is paused because " + m.Note + "; resume it, or pause it yourself to end this alarm", true
	case m.err != nil:
		return m.err.Error(), true
	case m.push != nil:
		s := m.push.Status()
		return s.Trouble, s.Alarm
	}
	return "", false
}

// Trouble implements api.Config.TargetError.
func (t *Members) Trouble(subscription string) (what string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if m := t.members[subscription]; m != nil {
		what, _ = m.troubleLocked()
	}
	return what
}

// Pushes returns the push of each member, by subscription. It is nil if the target is a run.
func (t *Members) Pushes() map[string]*push.Member {
	t.mu.Lock()
	defer t.mu.Unlock()
	pushes := make(map[string]*push.Member, len(t.members))
	for name, m := range t.members {
		pushes[name] = m.push
	}
	return pushes
}

// OneGeneration is a cluster whose members handle only the events of one generation. While this node
// lags, another subscription may have taken the name, and its events are not for this target.
type OneGeneration struct {
	*client.Client
	Generation uint64
}

// Consume implements managers.Cluster.
func (c OneGeneration) Consume(member context.Context, subscription string, k managers.Consumer) error {
	handle := k.Handle
	k.Handle = func(ctx context.Context, d managers.Delivery) managers.Settlement {
		if d.Generation == c.Generation {
			return handle(ctx, d)
		}
		select { // follow is about to stop the member
		case <-member.Done():
		case <-ctx.Done():
		}
		return managers.Settlement{Verb: managers.Nak, InNode: nodeconsumer.GiveBack()}
	}
	return c.Client.Consume(member, subscription, k)
}
