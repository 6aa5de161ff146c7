package tunnels

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/router"
)

// failer has the common methods of *testing.T and *rapid.T.
type failer interface {
	Helper()
	Errorf(string, ...any)
	Fatalf(string, ...any)
}

// latency is the time of each message and each commit.
const latency = time.Millisecond

var testEpoch = event.Epoch{1}

// cluster is some nodes without Raft, in a synctest bubble. They apply one log, each at its own pace.
type cluster struct {
	failer
	ctx         context.Context
	cancel      context.CancelFunc
	running     sync.WaitGroup
	nodes       []*node
	peerStreams []*connection
	clients     []*client
	depose      func()
	ahead       atomic.Int64 // of the cluster's time
	tickets     atomic.Int64
	queue       chan proposal
	alarms      sync.Map // by subject
	// barred is the verb that nobody has any more; nil: all have all rights.
	barred atomic.Pointer[core.Verb]
	// revokedCredential is a string.
	revokedCredential atomic.Value

	mu     sync.Mutex
	log    [][]byte
	leader *node
	term   uint64
	terms  []uint64 // of the entries
	// loses makes every second commit of an end lose its answer.
	loses, lost bool
}

type proposal struct {
	commit []byte
	done   func(*event.Error)
}

type node struct {
	*cluster
	state   *core.State
	mux     *core.Mux
	dir     string
	timers  *timers.Table
	router  *router.Router
	tunnels *Tunnels
	// staysBehind makes Await return without catching up.
	staysBehind atomic.Bool
	// Guarded by the cluster's mu.
	index   int
	lags    bool
	applied chan struct{}
}

func newCluster(t failer, size int) *cluster {
	c := &cluster{failer: t, queue: make(chan proposal, 10_000), depose: func() {}}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	logger := slog.New(slog.DiscardHandler)
	for range size {
		n := &node{cluster: c, timers: timers.New(), applied: make(chan struct{})}
		n.router = router.New(n.timers, logger)
		n.tunnels = New(n.timers, n.router, logger)
		n.mux = must(core.NewMux(n.timers, n.router, n.tunnels))
		n.dir = must(os.MkdirTemp("", "tunnels"))
		n.state = must(core.Open(n.dir, core.Config{Machines: n.mux, InitialMmap: 1 << 24}))
		c.nodes = append(c.nodes, n)
	}
	c.running.Go(func() {
		for {
			select {
			case p := <-c.queue:
				p.done(c.apply(p.commit))
			case <-c.ctx.Done():
				return
			}
		}
	})
	c.elect(0)
	c.ok(c.commit(core.FeatureCommit(core.FeatureLevel, 0)))
	c.ok(c.do(ops.CreateSubscription, &edriv1.CreateSubscription{
		Name: "s", Config: &edriv1.SubscriptionConfig{MaxDeliver: 100, Backoff: []int64{int64(time.Second)}},
		Start: &edriv1.Start{Start: &edriv1.Start_Now{Now: true}},
	}))
	synctest.Wait()
	for i, from := range c.nodes {
		for j, to := range c.nodes {
			if from != to {
				c.peerStreams = append(c.peerStreams, c.connect(func() (near, *Session, func()) {
					k := from.tunnels.PeerStreamTo(fmt.Sprint(j))
					return near{k.Take, k.Ready(), k.Accept}, to.tunnels.ConnectMember(to, fmt.Sprint(i)), k.Close
				}))
			}
		}
	}
	return c
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (c *cluster) ok(err error) {
	c.Helper()
	if err != nil {
		c.Fatalf("%v", err)
	}
}

// close ends everything. The bubble then fails if a goroutine is left.
func (c *cluster) close() {
	c.cancel()
	c.running.Wait()
	time.Sleep(time.Minute) // the last commits of ends give up
	for _, n := range c.nodes {
		if r := n.tunnels.relay; len(r.tunnels)+len(r.local)+len(r.early)+len(r.peerStreams)+r.queued != 0 {
			c.Errorf("a relay is not empty: %+v", r)
		}
		_ = n.state.Close()
		_ = os.RemoveAll(n.dir)
	}
}

// elect makes a node the leader of a new term.
func (c *cluster) elect(i int) {
	c.depose()
	n := c.nodes[i]
	c.mu.Lock()
	c.leader, c.term, n.lags = n, c.term+1, false
	c.mu.Unlock()
	c.ok(c.commit(core.LeadCommit(fmt.Sprint(i), testEpoch, 0)))
	ctx, cancel := context.WithCancel(c.ctx)
	var loops sync.WaitGroup
	for _, loop := range []func() error{
		func() error { return n.timers.Run(ctx, n, slog.New(slog.DiscardHandler)) },
		func() error { return n.router.Lead(ctx, n) },
		func() error { return n.tunnels.Lead(ctx, n, c) },
	} {
		loops.Add(1)
		c.running.Go(func() {
			defer loops.Done()
			if err := loop(); err != nil {
				c.Errorf("a loop of the leader: %v", err)
			}
		})
	}
	c.depose = func() { cancel(); loops.Wait() }
	synctest.Wait()
}

func (c *cluster) leading() *node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.leader
}

// apply appends an entry, and returns the leader's result.
func (c *cluster) apply(commit []byte) (result *event.Error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	header := core.EntryHeader{Feature: core.FeatureLevel, Epoch: testEpoch, Now: c.Now(), Stamp: c.Now()}
	c.log, c.terms = append(c.log, core.EncodeEntry(header, [][]byte{commit})), append(c.terms, c.term)
	for _, n := range c.nodes {
		if err := n.catchUpLocked(); n == c.leader {
			result = err
		}
	}
	return result
}

func (n *node) catchUpLocked() (last *event.Error) {
	for ; !n.lags && n.index < len(n.log); n.index++ {
		outcomes := must(n.state.Apply(uint64(n.index+1), n.terms[n.index], n.log[n.index]))
		last = must(core.DecodeResultError(outcomes[0].Result))
		n.state.Publish()
		n.state.Notify()
		close(n.applied)
		n.applied = make(chan struct{})
	}
	return last
}

// lag makes a follower stop applying entries, or catch up.
func (n *node) lag(lags bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.lags = lags && n != n.leader
	_ = n.catchUpLocked()
}

func (c *cluster) Now() int64                    { return time.Now().UnixNano() + c.ahead.Load() }
func (n *node) View() *core.View                 { return n.state.View() }
func (c *cluster) Alarm(subject, what string)    { c.alarms.Store(subject, what) }
func (c *cluster) ticket() []byte                { return fmt.Appendf(nil, "%016d", c.tickets.Add(1)) }
func (c *cluster) row(id event.Position) *Tunnel { return must(c.leading().row(id)) }

func (c *cluster) ClearAlarms(kind string, keep []string) {
	for key := range c.alarms.Range {
		if subject := key.(string); strings.HasPrefix(subject, kind) && !slices.Contains(keep, subject) {
			c.alarms.Delete(subject)
		}
	}
}

func (c *cluster) alarm(subject string) string {
	value, _ := c.alarms.Load(subject)
	what, _ := value.(string)
	return what
}

func (n *node) row(id event.Position) (*Tunnel, error) {
	v := n.View()
	defer v.Close()
	return Get(v, id)
}

func (n *node) Applied() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.applied
}

func (n *node) Await(context.Context, bool, event.Position) error {
	if !n.staysBehind.Load() {
		n.lag(false)
	}
	return nil
}

// Edition implements Rights.
func (c *cluster) Edition() uint64 {
	if c.revokedCredential.Load() != nil {
		return 1000
	}
	if c.barred.Load() == nil {
		return 0
	}
	return 1
}

// Revoked implements Credentials.
func (c *cluster) Revoked(credential string) bool { return c.revokedCredential.Load() == credential }

// Allows implements Rights.
func (c *cluster) Allows(_ string, r core.Right) bool {
	verb := c.barred.Load()
	return verb == nil || *verb != r.Verb
}

func (c *cluster) Enqueue(op uint32, body []byte, done func(*event.Error)) {
	c.queue <- proposal{core.InternalCommit(op, body, 0), done}
}

func (c *cluster) Propose(_ context.Context, op uint32, body []byte) error {
	return c.commit(core.InternalCommit(op, body, 0))
}

func (c *cluster) commit(commit []byte) error {
	result := make(chan *event.Error, 1)
	c.queue <- proposal{commit, func(err *event.Error) { result <- err }}
	select {
	case err := <-result:
		if err != nil {
			return err
		}
		return nil
	case <-c.ctx.Done():
		return event.Errorf(event.CodeUnavailable, "the test is over")
	}
}

// do commits a client's operation, with the checks of a node.
func (c *cluster) do(op uint32, message proto.Message) error {
	return c.submit(op, must(proto.Marshal(message)))
}

func (c *cluster) submit(op uint32, body []byte) error {
	n, commit := c.leading(), core.InternalCommit(op, body, 0)
	if machine := n.tunnels.StateMachine(); op >= ops.OpenTunnel {
		if err := machine.Check(op, body); err != nil {
			return err
		}
	}
	if err := n.mux.Admit(commit, nil); err != nil {
		return err
	}
	return c.commit(commit)
}

// write implements frames.Config.Commit.
func (c *cluster) write(_ context.Context, write []byte, effects frames.Effects) error {
	time.Sleep(latency)
	if effects != nil {
		_, err := effects() // only refusals are simulated
		return err
	}
	err := c.submit(ops.WriteTunnel, write)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lost = c.loses && !c.lost; c.lost && c.ctx.Err() == nil {
		return event.Errorf(event.CodeOutcomeUnknown, "the answer is lost")
	}
	return err
}
