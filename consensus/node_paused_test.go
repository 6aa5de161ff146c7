package consensus_test

import (
	"context"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// A restored cluster that is paused takes writes and does nothing by itself, whoever leads
// it and however it got there, until it is resumed.
func TestPausedClusterWaitsForItsResume(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		c.names = []string{"n1"}
		c.tune = func(_ string, cfg *consensus.Config) { cfg.FeatureLevel = 1 } // as f55ea19
		c.start("n1")
		c.eventually("n1 is ready", func() bool { return c.node("n1").Ready() == nil })
		one := uint64(1)
		if err := c.node("n1").SetRetention(t.Context(), consensus.RetentionChange{Events: &one}); err != nil {
			t.Fatal(err)
		}
		c.must(&edriv1.Commit{Ops: []*edriv1.Op{add("s", "a")}})
		path := c.backUp("a", nil)
		c.end("n1", false)

		dir := simDir(t)
		if _, err := restoreWith(consensus.RestoreConfig{Dir: filepath.Join(dir, "n1"), Paused: true}, path); err != nil {
			t.Fatal(err)
		}
		var leading atomic.Int32
		r := newSimCluster(t)
		r.names, r.first, r.dir = []string{"n1"}, []string{"n1"}, dir
		r.tune = func(_ string, cfg *consensus.Config) {
			cfg.Leading = []func(context.Context, *consensus.Node) error{func(ctx context.Context, _ *consensus.Node) error {
				leading.Add(1)
				defer leading.Add(-1)
				<-ctx.Done()
				return nil
			}}
		}
		defer r.endAll()
		r.start("n1")
		r.join("n2")
		r.join("n3")
		r.eventuallyMembers("n1 n2 n3")
		r.must(&edriv1.Commit{Ops: []*edriv1.Op{add("s", "b")}})
		r.end("n1", true)
		r.eventually("another leads", func() bool { return r.leader() != "" })
		r.start("n1")
		r.eventually("all are ready", r.allReady)
		time.Sleep(10 * time.Second)
		if got := leading.Load(); got != 0 {
			t.Errorf("%d loops of a leader run in a paused cluster", got)
		}
		for _, name := range r.names {
			status, err := r.node(name).Status()
			if err != nil || !status.Paused || event.CodeOf(r.node(name).Paused()) != event.CodeUnavailable || status.FirstPosition != 1 {
				t.Errorf("%s: paused %v, %v, first position %d, %v", name, status.Paused, r.node(name).Paused(), status.FirstPosition, err)
			}
		}
		follower := r.node(r.others(r.leader())[0])
		for range 2 { // to repeat it is safe
			if err := follower.Resume(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		r.eventually("the leader's loop runs", func() bool { return leading.Load() == 1 })
		r.eventually("retention goes on", func() bool {
			status, err := follower.Status()
			return err == nil && status.FirstPosition == 2
		})
	})
}

// The old effect of the setting is replicated state.
func TestPausedIsNoSettingBelowItsLevel(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		c.names = []string{"n1"}
		c.tune = func(_ string, cfg *consensus.Config) { cfg.FeatureLevel = 1 }
		c.start("n1")
		defer c.endAll()
		c.eventually("n1 is ready", func() bool { return c.node("n1").Ready() == nil })
		if err := c.node("n1").Resume(t.Context()); err != nil {
			t.Errorf("a cluster that is not paused: %v", err)
		}
		err := c.node("n1").SetSetting(t.Context(), core.SettingPaused, 0)
		if event.CodeOf(err) != event.CodeInvalid || err.Error() != `invalid: unknown setting "paused"` {
			t.Errorf("got %v", err)
		}
	})
}
