package push

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/webhook"
	"github.com/edri-io/edri/internal/worker/nodeconsumer"
	"github.com/edri-io/edri/managers"
)

const (
	// maxConcurrency is how many requests one member has under way.
	maxConcurrency = 64
	// The wait before a probe doubles from firstWait to longestWait.
	firstWait   = time.Second
	longestWait = 30 * time.Second
	// alarmAfter is how long a receiver may be down before a person is told.
	alarmAfter = time.Minute
	// forgetAfter is how long a probe waits for an event. Then no event waits for the receiver, and the trouble is over.
	forgetAfter = 10 * time.Second
	// cutAfter is how long requests may go on after the member was told to end. A node's stop allows no more.
	cutAfter = 400 * time.Millisecond
)

// ErrGone says that the receiver answered 410: it wants no more events.
var ErrGone = errors.New("the receiver answered 410 Gone")

// Config configures a Member.
type Config struct {
	// Subscription has a Target with Push. Its AckWait limits each request.
	Subscription event.Subscription
	// Name is the member's name, for people.
	Name string
	// Secret returns the text of the target's secret, if it has one. It is called for each request.
	Secret func() (string, error)
	// Headers does the same for the secret with the target's headers.
	Headers func() (string, error)
	// Proxy returns the URL of an HTTP proxy, with its user and password. It is called for each request; nil: no proxy.
	Proxy func() (*url.URL, error)
	// Permit returns why nothing may be pushed now. It is called for each request; nil: always allowed.
	Permit func() error
	// Allow are the networks that may be dialled although they are loopback or link-local.
	Allow []netip.Prefix
	// Changed is called after the trouble in Status may have changed; it may be nil.
	Changed func()
}

// Status is how a member is.
type Status struct {
	// Trouble says why events wait; empty: the member pushes them. Alarm: a person should act.
	Trouble string
	Alarm   bool
	// Requests by outcome. Returned ones were handed back without an attempt.
	Succeeded, Failed, Returned uint64
	// Spent is the time that all requests took together.
	Spent time.Duration
}

// Member pushes the events of one subscription.
type Member struct {
	cfg       Config
	host      string
	guard     *guard
	transport *http.Transport
	large     chan struct{} // has a token for each large answer that is being read
	// proxyAnswers is true if an answer may be the proxy's own. With HTTPS, the connection fails instead.
	proxyAnswers bool

	mu     sync.Mutex
	status Status
	since  time.Time // when the trouble began
}

// New returns a member, or an error if the subscription is not valid or has no URL.
func New(cfg Config) (*Member, error) {
	var err error
	if cfg.Subscription, err = cfg.Subscription.Normalised(); err != nil {
		return nil, err
	}
	target := cfg.Subscription.Target
	if target == nil || target.Push == "" || target.Secret != "" && cfg.Secret == nil {
		return nil, errors.New("push: the subscription needs a Target with Push, and a target with a secret needs Config.Secret")
	}
	if target.Headers != "" && cfg.Headers == nil {
		return nil, errors.New("push: a target with headers needs Config.Headers")
	}
	receiver, err := url.Parse(target.Push)
	if err != nil {
		return nil, err
	}
	m := &Member{cfg: cfg, host: receiver.Host, guard: newGuard(cfg.Allow)}
	m.transport = newTransport(m.guard)
	m.large = make(chan struct{}, largeAnswers)
	if cfg.Proxy != nil {
		m.useProxy(receiver)
	}
	return m, nil
}

// Status may be called from any goroutine.
func (m *Member) Status() Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.status
}

// Run pushes events until ctx ends, and then returns nil. Otherwise it returns ErrGone or the error of
// Consume. The cluster must be a client.Client, which alone hands deliveries back.
func (m *Member) Run(ctx context.Context, c managers.Cluster) error {
	defer m.transport.CloseIdleConnections()
	cut, cutNow := context.WithCancel(context.WithoutCancel(ctx))
	defer cutNow()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(cutAfter, cutNow) })()
	var down *outage // nil: the receiver is up
	pauses := timing.Backoff{First: firstWait, Max: longestWait}
	for ctx.Err() == nil {
		var err error
		switch down, err = m.join(ctx, cut, c, down); {
		case err != nil || ctx.Err() != nil:
			return err
		case down == nil:
			pauses.Reset()
			m.setTrouble(nil, 0)
			continue
		case errors.Is(down.why, ErrGone):
			return ErrGone
		case down.local:
			pauses.Reset() // to look again costs nothing
		}
		wait := max(pauses.Next(), time.Until(down.until))
		m.setTrouble(down, wait)
		_ = timing.Sleep(ctx, wait)
	}
	return nil
}

// outage says why the receiver cannot get any event at present.
type outage struct {
	why   error
	until time.Time // by Retry-After; zero: not said
	local bool      // nothing was sent, because of a secret or a right
	// refused is the event that got 429 or 503, and so may be the cause; 0: no event reached the receiver.
	refused event.Position
}

// join is a member until ctx ends or there is an outage, which it returns. After the outage last, it is a
// member for one request, the probe. Requests end with cut.
func (m *Member) join(ctx, cut context.Context, c managers.Cluster, last *outage) (down *outage, _ error) {
	if _, err := m.prepare(); err != nil {
		return &outage{why: err, local: true}, nil
	}
	ctx, leave := context.WithCancel(ctx)
	defer leave()
	s := &m.cfg.Subscription
	k := managers.Consumer{
		Member: m.cfg.Name, Answers: exactTypes(&s.Filter), Concurrency: min(s.MaxInFlight, maxConcurrency),
		Timeout: s.AckWait, Grace: s.AckWait + cutAfter,
	}
	var mu sync.Mutex // guards down
	k.Handle = func(ctx context.Context, d managers.Delivery) managers.Settlement {
		settlement, out := m.handle(ctx, cut, &d)
		if out != nil {
			leave()
			mu.Lock()
			defer mu.Unlock()
			if down == nil || !errors.Is(down.why, ErrGone) && (errors.Is(out.why, ErrGone) || out.until.After(down.until)) {
				down = out
			}
		}
		return settlement
	}
	if last != nil {
		idle := time.AfterFunc(forgetAfter, func() { m.setTrouble(nil, 0) })
		defer idle.Stop()
		k = probing(ctx, k, last.refused, func() { idle.Stop(); leave() })
	}
	err := c.Consume(ctx, s.Name, k)
	return down, err
}

// handle pushes one event and counts the outcome.
func (m *Member) handle(ctx, cut context.Context, d *managers.Delivery) (managers.Settlement, *outage) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(cut, cancel)()
	began := time.Now()
	effects, down, err := m.post(ctx, d)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.status.Spent += time.Since(began)
	switch {
	case down != nil || err != nil && cut.Err() != nil:
		m.status.Returned++
		return managers.Settlement{Verb: managers.Nak, InNode: nodeconsumer.GiveBack()}, down
	case err != nil:
		m.status.Failed++
		return managers.Settlement{Verb: managers.Nak, Reason: err.Error()}, nil
	}
	m.status.Succeeded++
	return managers.Settlement{Verb: managers.Ack, Effects: effects}, nil
}

// prepare returns the credentials of a request, or why nothing may be sent.
func (m *Member) prepare() (c credentials, err error) {
	if m.cfg.Permit != nil {
		if err := m.cfg.Permit(); err != nil {
			return c, err
		}
	}
	if m.cfg.Proxy != nil {
		if _, err := m.cfg.Proxy(); err != nil {
			return c, err
		}
	}
	target := m.cfg.Subscription.Target
	if c.keys, err = readSecret(target.Secret, m.cfg.Secret, webhook.StandardKeys); err != nil {
		return c, err
	}
	c.header, err = readSecret(target.Headers, m.cfg.Headers, parseHeaders)
	return c, err
}

// setTrouble notes an outage that lasts at least for wait, or with nil the end of the trouble.
func (m *Member) setTrouble(down *outage, wait time.Duration) {
	m.mu.Lock()
	if m.status.Trouble == "" {
		m.since = time.Now()
	}
	m.status.Trouble, m.status.Alarm = "", false
	if down != nil {
		m.status.Trouble = fmt.Sprintf("events wait since %s: %v", m.since.UTC().Format(time.RFC3339), down.why)
		m.status.Alarm = down.local || errors.Is(down.why, errRefused) || time.Since(m.since)+wait >= alarmAfter
	}
	m.mu.Unlock()
	if m.cfg.Changed != nil {
		m.cfg.Changed()
	}
}

// exactTypes returns the types that a filter names. The member answers their unrecorded requests.
func exactTypes(f *event.Filter) (types []string) {
	if typ := f.Exact["type"]; typ != "" {
		types = append(types, typ)
	}
	for _, parts := range [...][]event.Filter{f.All, f.Any} {
		for i := range parts {
			types = append(types, exactTypes(&parts[i])...)
		}
	}
	return types
}
