package consensus_test

import (
	"fmt"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// ruled returns the position up to which the only rule of a node has ended events, and the
// positions that are left.
func (c *simCluster) ruled(name string) (through, left event.Position) {
	c.Helper()
	v := c.node(name).View()
	defer v.Close()
	rules, err := v.Rules()
	if err != nil || len(rules) != 1 {
		c.Fatalf("rules %+v, %v", rules, err)
	}
	for p := v.Journal().First(); p <= v.Journal().Last(); p++ {
		if _, err := v.Journal().Get(p); err == nil {
			left++
		}
	}
	return rules[0].Through, left
}

// A rule follows the events in steps, since each is a commit, and a backup has it.
func TestARuleFollowsItsEventsInSteps(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		c.names = []string{"n1"}
		c.start("n1")
		c.eventually("n1 is ready", func() bool { return c.node("n1").Ready() == nil })
		rule := core.Rule{StreamPrefix: "s", Age: 10 * time.Minute}
		if err := c.node("n1").SetRule(t.Context(), rule); err != nil {
			t.Fatal(err)
		}
		steps, last := 0, event.Position(0)
		for i := range 30 * 6 {
			c.must(&edriv1.Commit{Ops: []*edriv1.Op{add("s", fmt.Sprint(i))}})
			time.Sleep(10 * time.Second)
			if through, _ := c.ruled("n1"); through != last {
				steps, last = steps+1, through
			}
		}
		// A twentieth of the age is half a minute.
		if through, left := c.ruled("n1"); steps < 35 || steps > 41 || left < 59 || left > 65 {
			t.Errorf("%d steps up to position %d, %d events are left", steps, through, left)
		}

		path := c.backUp("a", nil)
		c.end("n1", false)
		dir := simDir(t)
		if _, err := restoreWith(consensus.RestoreConfig{Dir: filepath.Join(dir, "n1"), Paused: true}, path); err != nil {
			t.Fatal(err)
		}
		r := newSimCluster(t)
		r.names, r.first, r.dir = []string{"n1"}, []string{"n1"}, dir
		defer r.endAll()
		r.start("n1")
		r.eventually("n1 is ready again", func() bool { return r.node("n1").Ready() == nil })
		before, _ := r.ruled("n1")
		time.Sleep(time.Hour)
		if through, _ := r.ruled("n1"); through != before || through < last {
			t.Errorf("the rule stood at %d, restored and paused at %d, then at %d", last, before, through)
		}
		if err := r.node("n1").Resume(t.Context()); err != nil {
			t.Fatal(err)
		}
		r.eventually("the rule goes on", func() bool {
			_, left := r.ruled("n1")
			return left == 0
		})
	})
}
