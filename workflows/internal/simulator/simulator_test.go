package simulator

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

var (
	firstSeed     = flag.Uint64("sim.seed", 0, "the first seed")
	seedCount     = flag.Uint64("sim.seeds", 0, "how many seeds each test draws; 0: its default")
	showHistories = flag.Bool("sim.histories", false, "print the histories of a scenario that fails")
)

// seeds says how many scenarios a test draws in make test, make test-all and make soak.
type seeds struct{ short, all, soak uint64 }

func (s seeds) count(t *testing.T) uint64 {
	switch {
	case *seedCount > 0:
		return *seedCount
	case os.Getenv("EDRI_SOAK") != "":
		return s.soak
	case slow.Shortened(t):
		return s.short
	}
	return s.all
}

func TestAnyProgramKeepsTheBooksRightUnderAnyActs(t *testing.T) {
	simulate(t, seeds{70, 500, 100_000}, drawMixed, playMixed)
}

func TestARepairThatAcceptsNoRiskRepeatsOnlyTheListedCalls(t *testing.T) {
	simulate(t, seeds{40, 300, 50_000}, drawUnasked, playMixed)
}

func TestAfterAnyChangeOfCodeTheBooksAreRightOrTheRunIsPaused(t *testing.T) {
	simulate(t, seeds{20, 130, 20_000}, drawRelease, playMixed)
}

func TestEveryEndingSettlesTheRunsWork(t *testing.T) {
	simulate(t, seeds{20, 130, 20_000}, drawEnding, playMixed)
}

func TestARetriedRunEndsLikeOneWithASlowStep(t *testing.T) {
	simulate(t, seeds{10, 100, 3000}, drawOneFailure, playOneFailure)
}

func TestACancelAtAnyPointUndoesEachBookingOnce(t *testing.T) {
	simulate(t, seeds{5, 50, 1000}, drawUndoable, playCancels)
}

func TestWithoutItsExcuseABreachIsFoundAndShrunk(t *testing.T) {
	t.Parallel()
	play := func(t *testing.T, s scenario) *report {
		r := playMixed(t, s)
		r.breaches = r.excused
		return r
	}
	g := newGenerator(0, time.Second)
	s := g.scenario(g.part(order, g.part(sleep), g.part(child, g.part(book), g.failing(charge)), g.part(note)))
	s.acts = []act{{verb: failover}, {verb: retryAll, after: time.Minute, accept: workflows.AllRisks}, {verb: notify}}
	r := play(t, s)
	if !r.breaks(bookedTwice) {
		t.Fatalf("got the breaches %v, want a second booking", r.breaches)
	}
	s, r = shrink(t, play, s, r)
	if len(s.acts) != 1 || len(s.program.parts[0].walk()) != 3 {
		t.Errorf("got %s\nwant one act, and an order with two steps", describe(s, r))
	}
}

func playMixed(t *testing.T, s scenario) *report { return inWorld(t, s, (*world).playActs) }

// simulate plays scenarios. For each broken rule, it shrinks and prints the first one.
func simulate(t *testing.T, n seeds, draw func(seed uint64) scenario, play player) {
	t.Parallel()
	count := n.count(t)
	failed, done := map[rule][]uint64{}, map[verb]int{}
	var withExcuse, excused int
	for seed := *firstSeed; seed < *firstSeed+count; seed++ {
		s := draw(seed)
		r := play(t, s)
		withExcuse += min(len(r.excuses), 1)
		excused += min(len(r.excused), 1)
		for _, v := range r.done {
			done[v]++
		}
		if len(r.breaches) == 0 {
			continue
		}
		broken := r.breaches[0].rule
		if failed[broken] == nil {
			t.Logf("seed %d, shrunk: %s", seed, describe(shrink(t, play, s, r)))
		} else {
			t.Logf("seed %d: %v", seed, r.breaches[0])
		}
		failed[broken] = append(failed[broken], seed)
	}
	t.Logf("%d scenarios, %d with an excuse, %d that needed it; acts: %v", count, withExcuse, excused, done)
	for broken, list := range failed {
		t.Errorf("invariant %s, for the %d seeds %v", broken, len(list), list)
	}
}

func describe(s scenario, r *report) string {
	return fmt.Sprintf("%v\n%v\nrules: %s, retention: %v\n%s", r.breaches[0], s.program, s.rules, s.retention, strings.Join(r.lines, "\n"))
}
