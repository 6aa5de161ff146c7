package consensus_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/machines"
)

// healBySnapshot ends a partition when only a snapshot can bring the follower up to date.
func (c *simCluster) healBySnapshot(behind string) {
	c.Helper()
	time.Sleep(time.Minute) // so that the leader keeps no log for the follower
	for _, name := range c.others(behind) {
		c.eventually(name+" truncates its log", func() bool { return c.node(name).Compact() == nil })
	}
	c.net.heal()
	c.settle()
	if _, err := os.Stat(filepath.Join(c.dir, behind, "data-000002", "origin.json")); err != nil {
		c.Fatalf("%s did not install a snapshot: %v", behind, err)
	}
}

// dawdler is a machine that takes its time to open a state. So whoever is woken too early reads the old one.
type dawdler struct{}

func (dawdler) StateMachine() core.StateMachine {
	s := core.StateMachine{Name: "dawdler"}
	s.Opened = func(*core.View) error {
		for range 1000 {
			runtime.Gosched()
		}
		return nil
	}
	return s
}

// withMachines gives every node all state machines, and returns them by the nodes' names.
func (c *simCluster) withMachines() map[string]*machines.Set {
	sets := map[string]*machines.Set{}
	logger := slog.New(slog.DiscardHandler)
	c.tune = func(name string, cfg *consensus.Config) {
		set := machines.New(event.DefaultLimits(), logger)
		sets[name] = set
		mux, err := core.NewMux(append(set.List(), dawdler{})...)
		if err != nil {
			c.Fatalf("mux: %v", err)
		}
		cfg.Machines = mux
		cfg.Leading = []func(context.Context, *consensus.Node) error{
			func(ctx context.Context, n *consensus.Node) error { return set.Timers.Run(ctx, n, logger) },
			func(ctx context.Context, n *consensus.Node) error { return set.Router.Lead(ctx, n) },
			func(ctx context.Context, n *consensus.Node) error { return set.Workflows.Lead(ctx, n) },
		}
	}
	return sets
}

// A request and a run time out while the node of their callers is cut off.
func TestASnapshotWakesThoseWhoWaitAtTheNode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		sets := c.withMachines()
		c.startAll()
		c.eventually("all are ready", c.allReady)
		const timeout = int64(30 * time.Second)
		question := add("", "question").GetAppend().Event
		question.Attributes = map[string]*edriv1.CloudEvent_CloudEventAttributeValue{
			event.AttrKind: {Attr: &edriv1.CloudEvent_CloudEventAttributeValue_CeString{CeString: event.KindRequest}},
		}
		c.must(alone(&edriv1.Op{Op: &edriv1.Op_SendRequest{SendRequest: &edriv1.SendRequest{Event: question, Timeout: timeout}}}))
		c.must(alone(&edriv1.Op{Op: &edriv1.Op_DefineWorkflow{DefineWorkflow: &edriv1.DefineWorkflow{Name: "order", Version: 1}}}))
		c.must(alone(&edriv1.Op{Op: &edriv1.Op_StartRun{StartRun: &edriv1.StartRun{Id: "r", Type: "order", Timeout: timeout}}}))
		c.settle()
		behind := c.others(c.leader())[0]
		node, set := c.node(behind), sets[behind]
		c.net.partition([]string{behind}, c.others(behind))

		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
		defer cancel()
		var waiting sync.WaitGroup
		defer waiting.Wait()
		waiting.Go(func() {
			if r, err := set.Router.Await(ctx, node, 1); err != nil || r.State != router.RequestExpired {
				t.Errorf("the request is %v, %v", r.State, err)
			}
		})
		waiting.Go(func() {
			if o, err := set.Workflows.Await(ctx, node, "r", 0); err != nil || o.Status != "timed_out" {
				t.Errorf("the run is %v, %v", o.Status, err)
			}
		})
		const missed = 60
		waiting.Go(func() {
			select {
			case <-set.Links.Changed():
			case <-ctx.Done():
			}
			v := node.View()
			defer v.Close()
			if ctx.Err() != nil || v.Mark.Last < missed {
				t.Errorf("the links are read again at position %d, %v", v.Mark.Last, ctx.Err())
			}
		})
		for i := range missed {
			c.must(alone(add("s", fmt.Sprint(i))))
		}
		c.healBySnapshot(behind)
	})
}
