package connector

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/router/links"
)

// The tests run connectors on virtual time. Their clusters are real states in memory without Raft, and
// their lines carry the real calls without a network.

// cluster is a state in memory, as a Node.
type cluster struct {
	t       *testing.T
	world   *world
	name    string
	limits  event.Limits
	machine *links.Machine
	router  *router.Router
	mux     *core.Mux
	state   *core.State
	cutOff  atomic.Bool // from the other nodes

	mu         sync.Mutex
	history    []func(*core.State) // all changes; a backup is a part of it
	applied    chan struct{}
	alarms     map[string]string
	denied     string // a stream to which nobody may append
	duplicates int
	views      int
	leader     *leader
}

// leader is a connector that leads, and the calls that it serves.
type leader struct {
	*Connector
	ctx  context.Context
	stop func()
}

var _ Node = (*cluster)(nil)

// load makes a cluster of a history.
func (w *world) load(name string, history []func(*core.State)) *cluster {
	c := &cluster{t: w.t, world: w, name: name, limits: w.limits, machine: links.New(), applied: make(chan struct{}), alarms: map[string]string{}}
	table := timers.New()
	c.router = router.New(table, slog.New(slog.DiscardHandler))
	c.mux = must(core.NewMux(table, c.router, c.machine))
	c.state = must(core.Open("", core.Config{InMemory: true, Machines: c.mux}))
	for _, change := range history {
		c.changeLocked(change)
	}
	return c
}

// open starts a cluster in a new epoch: from a backup, or a new one without.
func (w *world) open(name string, history []func(*core.State)) *cluster {
	c := w.load(name, history)
	epoch := event.Epoch{15: byte(w.epochs.Add(1))}
	if history == nil {
		c.apply(core.LeadCommit("n", epoch, 0))
		c.apply(core.FeatureCommit(core.FeatureLevel, 0))
		c.apply(core.SettingCommit(core.SettingWindow, 1000, 0))
	} else {
		c.changeLocked(func(s *core.State) {
			if _, _, err := s.BeginLineage(core.Lineage{Epoch: epoch, Self: core.Member{ServerID: "n"}}); err != nil {
				panic(err)
			}
		})
	}
	return w.start(c)
}

func (w *world) start(c *cluster) *cluster {
	c.elect() // first, because whoever finds the cluster needs its leader
	w.clusters.Store(c.name, c)
	return c
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// elect starts a new leader, and returns the old one, which still runs.
func (c *cluster) elect() (old *leader) {
	ctx, cancel := context.WithCancel(c.world.ctx)
	l := &leader{ctx: ctx, stop: cancel, Connector: New(Config{
		Node: c, Links: c.machine, Router: c.router, KindOf: func(string) string { return "" }, Logger: slog.New(slog.DiscardHandler),
		Grants: func(string) (consensus.Grants, uint64) { return c, 0 },
	})}
	l.newTransport = func(*line) transport { return c.world }
	c.world.running.Go(func() { _ = l.each(ctx, func(l *links.Link) bool { return !l.Accepted }, l.runLink) })
	c.world.running.Go(func() { _ = l.maintain(ctx) })
	c.world.running.Go(func() { _ = l.receiveByDemand(ctx) })
	c.mu.Lock()
	defer c.mu.Unlock()
	old, c.leader = c.leader, l
	return old
}

func (c *cluster) leads() *leader {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.leader
}

func (c *cluster) backup() []func(*core.State) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.history)
}

func (c *cluster) changeLocked(change func(*core.State)) {
	c.history = append(c.history, change)
	change(c.state)
	c.state.Publish()
	c.state.Notify()
	close(c.applied)
	c.applied = make(chan struct{})
}

// apply executes a sealed commit.
func (c *cluster) apply(commit []byte) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	entry := core.EncodeEntry(core.EntryHeader{Feature: core.FeatureLevel, Epoch: c.Epoch(), Now: c.Now(), Stamp: c.Now()}, [][]byte{commit})
	results := make(chan []byte, 1)
	c.changeLocked(func(s *core.State) {
		result := must(s.Apply(s.Meta().Index+1, 1, entry))[0].Result
		if s == c.state {
			results <- result
		}
	})
	result, decoded := <-results, new(edriv1.CommitResult)
	if err := proto.Unmarshal(result, decoded); err != nil {
		panic(err)
	}
	for _, r := range decoded.Results {
		if r.GetAppended().GetDuplicate() {
			c.duplicates++
		}
	}
	return result
}

// seal checks a commit as a node does.
func (c *cluster) seal(commit []byte) ([]byte, *event.Error) {
	info, err := c.mux.CheckCommit(commit, c.limits)
	if err != nil {
		return nil, event.AsError(err)
	}
	v := c.state.View()
	defer v.Close()
	var denied *event.Error
	must(c.mux.Rights(v, commit, func(r core.Right) {
		if !c.Allows(r) {
			denied = r.LackedBy("anonymous", c.Allows)
		}
	}))
	return core.SealCommit(nil, commit, info, 0), denied
}

func (c *cluster) SubmitAs(_ consensus.Caller, commits [][]byte, done consensus.Done) {
	var result []byte
	sealed, err := c.seal(commits[0])
	if err == nil {
		result, err = c.world.commit(func() []byte { return c.apply(sealed) })
	}
	done(0, result, err)
}

func (c *cluster) Propose(_ context.Context, op uint32, body []byte) error {
	result, failed := c.world.commit(func() []byte { return c.apply(core.InternalCommit(op, body, 0)) })
	if failed == nil {
		failed = must(core.DecodeResultError(result))
	}
	if failed != nil {
		return failed
	}
	return nil
}

func (c *cluster) Everything() bool { return false }

func (c *cluster) Allows(r core.Right) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return r.Verb != core.Append || r.Name != c.denied
}

func (c *cluster) deny(stream string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.denied = stream
}

func (c *cluster) View() *core.View {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.views++
	return c.state.View()
}

func (c *cluster) Applied() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.applied
}

func (c *cluster) Await(ctx context.Context, _ bool, position event.Position) error {
	if position == 0 && c.cutOff.Load() {
		<-ctx.Done()
	}
	for position > 0 && ctx.Err() == nil {
		applied, v := c.Applied(), c.state.View()
		last := v.Journal().Last()
		v.Close()
		if last >= position {
			break
		}
		select {
		case <-applied:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

func (c *cluster) Epoch() event.Epoch { return c.state.Epoch() }
func (c *cluster) Now() int64         { return time.Now().UnixNano() }
func (c *cluster) Paused() error      { return nil }
func (c *cluster) Waiting() int       { return 0 }

func (c *cluster) Alarm(subject, what string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.alarms[subject] = what
}

func (c *cluster) ClearAlarms(_ string, keep []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.alarms, func(subject, _ string) bool { return !slices.Contains(keep, subject) })
}

// counts returns the alarms, and how many changes, duplicates and views the cluster has had.
func (c *cluster) counts() (alarms string, changes, duplicates, views int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return strings.Join(slices.Collect(maps.Values(c.alarms)), "\n"), len(c.history), c.duplicates, c.views
}

// put appends n events of a type to the stream of that name, and returns their ids.
func (c *cluster) put(typ string, n int, data ...byte) (ids []string) {
	for ; n > 0; n -= maxBatchEvents {
		var commit []byte
		for range min(n, maxBatchEvents) {
			e := event.Event{ID: fmt.Sprint(c.name, "-", c.world.ids.Add(1)), Source: "/" + c.name, Type: typ, Subject: typ, Data: data}
			commit = append(commit, wire.AppendOp(nil, 1, wire.AppendMessage(nil, fieldEvent, event.AppendEvent(nil, &e)), nil)...)
			ids = append(ids, e.ID)
		}
		c.apply(core.SealCommit(nil, commit, must(core.CheckCommit(commit, event.DefaultLimits())), 0))
	}
	return ids
}

// events returns the events of a type: the cluster's own, and the copies.
func (c *cluster) events(typ string) (own, copies []event.Event) {
	v := c.state.View()
	defer v.Close()
	r := v.Journal().Read((&selection{wants: wantsOf([]string{typ})}).query())
	for r.Next() {
		record := r.Record().Clone()
		if e := must(event.DecodeEvent(record.Event)); record.Origin == "" {
			own = append(own, e)
		} else {
			copies = append(copies, e)
		}
	}
	return own, copies
}

func idsOf(events []event.Event) (ids []string) {
	for _, e := range events {
		ids = append(ids, e.ID)
	}
	return ids
}

// has fails unless the copies of a type are these.
func (c *cluster) has(typ string, ids ...[]string) {
	c.t.Helper()
	if _, copies := c.events(typ); !slices.Equal(idsOf(copies), slices.Concat(ids...)) {
		c.t.Fatalf("%s has the copies %v, want %v", c.name, idsOf(copies), slices.Concat(ids...))
	}
}

// link makes the link to a cluster, under that cluster's name.
func (c *cluster) link(to string, config *edriv1.LinkConfig, from *edriv1.Start) {
	config.To, config.As = []string{to + ".invalid"}, c.name
	must(c.leads().Create(c.world.ctx, consensus.Caller{}, &edriv1.CreateLinkRequest{Name: to, Config: config, From: from}))
}

func (c *cluster) status(link string) *edriv1.Link { return must(c.leads().status(link)) }
