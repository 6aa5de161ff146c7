package connector

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/router/links"
)

// A story has a site and a hub, whose link copies both ways. A step is a commit of either connector: a
// join, a batch or a hold. One fault strikes at one step.
type story struct {
	*world
	mu      sync.Mutex
	backups map[string][][]func(*core.State) // of each cluster, before each step
	steps   atomic.Int32
	// What the operator does.
	resumes, skips atomic.Bool
}

// fault takes the place of the commit at its step.
type fault func(s *story, apply func() []byte) ([]byte, *event.Error)

var errLost = event.Errorf(event.CodeOutcomeUnknown, "the answer is lost")

func (s *story) after(d time.Duration, do func()) {
	s.running.Go(func() {
		if timing.Sleep(s.ctx, d) == nil {
			do()
		}
	})
}

func crashOf(name string) fault {
	return func(s *story, apply func() []byte) ([]byte, *event.Error) {
		apply()
		s.cluster(name).elect().stop()
		return nil, errLost
	}
}

// restoreOf restores clusters from the backups that were made at a part of the steps so far.
func restoreOf(part float64, names ...string) fault {
	return func(s *story, apply func() []byte) ([]byte, *event.Error) {
		apply()
		s.resumes.Store(true)
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, name := range names {
			old, backups := s.cluster(name), s.backups[name]
			s.open(name, backups[int(part*float64(len(backups)-1))]).put("order", 2)
			old.leads().stop()
		}
		return nil, errLost
	}
}

func refusalAt(name string, skips bool) fault {
	return func(s *story, apply func() []byte) ([]byte, *event.Error) {
		s.cluster(name).deny("order.large")
		if s.skips.Store(skips); !skips {
			s.after(3*time.Second, func() { s.cluster(name).deny("") })
		}
		return apply(), nil
	}
}

var faults = map[string]fault{
	"a lost answer": func(_ *story, apply func() []byte) ([]byte, *event.Error) {
		apply()
		return nil, errLost
	},
	"a lost commit": func(*story, func() []byte) ([]byte, *event.Error) { return nil, errLost },
	"a late commit": func(s *story, apply func() []byte) ([]byte, *event.Error) {
		s.after(1500*time.Millisecond, func() { apply() })
		return nil, errLost
	},
	"two leaders": func(s *story, apply func() []byte) ([]byte, *event.Error) {
		s.after(3*time.Second, s.cluster("site").elect().stop)
		return apply(), nil
	},
	"a crash of the site":             crashOf("site"),
	"a crash of the hub":              crashOf("hub"),
	"a refusal at the site that ends": refusalAt("site", false),
	"a refusal at the hub that lasts": refusalAt("hub", true),
	"a restore of the site":           restoreOf(0.5, "site"),
	"a restore of the hub":            restoreOf(0.5, "hub"),
	"a restore of both":               restoreOf(0.7, "site", "hub"),
	"the site's first backup":         restoreOf(0, "site"),
	"the hub's first backup":          restoreOf(0, "hub"),
}

func TestTheCopySurvivesEachFaultAtEachStep(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	rounds := 2
	if os.Getenv("EDRI_SOAK") != "" {
		rounds = 8
	}
	for name, f := range faults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			step := 1
			for ; !t.Failed() && tell(t, rounds, step, f); step++ {
			}
			if step < 5*rounds && !t.Failed() {
				t.Errorf("the story has only %d steps", step)
			}
		})
	}
}

// tell runs a story, and reports whether it has come to the step of its fault.
func tell(t *testing.T, rounds, step int, f fault) (struck bool) {
	inWorld(t, func(t *testing.T, w *world) {
		s := &story{world: w, backups: map[string][][]func(*core.State){}}
		w.limits.Ops = 3 // so that a few events are several batches
		w.commit = func(apply func() []byte) ([]byte, *event.Error) {
			s.backUp()
			if int(s.steps.Add(1)) == step {
				return f(s, apply)
			}
			return apply(), nil
		}
		w.open("hub", nil).put("order", 1)
		site, patterns := w.open("site", nil), []string{"order*"}
		number, body := links.Encode(&links.Set{
			Name: "hub", Create: true, From: "\x08\x01", // first
			Config: links.Config{To: []string{"hub.invalid"}, Send: patterns, Receive: patterns},
		})
		site.apply(core.InternalCommit(number, body, 0)) // no step, so each backup of the site has the link
		for round := range rounds + 7 {
			for _, name := range []string{"site", "hub"} {
				if c := w.cluster(name); round < rounds {
					c.put("order", 1)
					c.put("other", 1)
					c.put("order.large", 1)
					c.put("order", 1)
				}
			}
			time.Sleep(time.Second)
			s.operate()
		}
		struck = int(s.steps.Load()) >= step
		for range 3 * rounds { // time for a fault at the last steps, and for each skip
			time.Sleep(time.Second)
			s.operate()
		}
		s.check(t, fmt.Sprint("step ", step))
	})
	return struck
}

func (s *story) backUp() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range []string{"site", "hub"} {
		s.backups[name] = append(s.backups[name], s.cluster(name).backup())
	}
}

// operate does what the alarms say, if the fault needs a person.
func (s *story) operate() {
	l := s.cluster("site").leads()
	switch m := must(l.status("hub")); {
	case m.Sent.Refused != nil && s.skips.Load():
		must(l.Skip(s.ctx, "hub", 0))
	case (m.State == stateStopped || m.State == statePaused) && s.resumes.Load():
		must(l.Resume(s.ctx, "hub"))
	}
}

// check wants each event of a source once at the destination, in its order, or named as skipped. The
// destination may also have events that the source has lost by a restore.
func (s *story) check(t *testing.T, when string) {
	site, hub := s.cluster("site"), s.cluster("hub")
	if m := site.status("hub"); m.State != stateConnected || m.Sent.Behind+m.Received.Behind != 0 {
		t.Errorf("%s: the link is %v", when, m)
	}
	for from, to := range map[*cluster]*cluster{site: hub, hub: site} {
		own, _ := from.events("order*")
		_, copies := to.events("order*")
		skipped, _ := to.events("edri.link.*")
		want := slices.DeleteFunc(idsOf(own), func(id string) bool {
			return s.skips.Load() && slices.ContainsFunc(skipped, func(e event.Event) bool { return strings.Contains(string(e.Data), `"`+id+`"`) })
		})
		got := slices.DeleteFunc(idsOf(copies), func(id string) bool { return s.resumes.Load() && !slices.Contains(want, id) })
		_, others := to.events("other")
		_, _, duplicates, _ := to.counts()
		if !slices.Equal(got, want) || len(want)+len(skipped) != len(own) || duplicates+len(others) > 0 {
			t.Errorf("%s: %s has %v, want %v; %d skipped, %d duplicates, %d others", when, to.name, got, want, len(skipped), duplicates, len(others))
		}
	}
}
