package engine

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/worker/foreign"
)

const testFront = 10

// crowdedOffice is an office with short queues, and with the runs o-0 to o-59.
type crowdedOffice struct {
	*office
	started int
}

func setupCrowdedOffice(t *testing.T) *crowdedOffice {
	t.Helper()
	o := &crowdedOffice{office: setupOffice(t)}
	o.elect()
	for range 60 {
		o.startNext(0)
	}
	return o
}

func (o *crowdedOffice) elect() {
	o.Helper()
	o.d.close()
	o.d = o.engine.lead(o.plant)
	o.d.overflows.front = testFront
	if err := o.d.load(); err != nil {
		o.Fatalf("load: %v", err)
	}
	o.pass(time.Millisecond)
}

func (o *crowdedOffice) startNext(delay time.Duration) {
	o.Helper()
	o.begin(&edriv1.StartRun{Id: fmt.Sprint("o-", o.started), Type: "order", Delay: int64(delay)})
	o.started++
	o.settle()
}

func (o *crowdedOffice) worker(version uint32, held ...run.Held) *Session {
	o.Helper()
	s, err := o.engine.joinCurrent(run.Worker{Workflows: []run.Workflow{{Type: "order", Version: version}}, Held: held})
	if err != nil {
		o.Fatalf("join: %v", err)
	}
	return s
}

// wantWaiting checks the number of waiting runs, and the bound of the leader's memory.
func (o *crowdedOffice) wantWaiting(want, queues int) {
	o.Helper()
	o.settle()
	v := o.View()
	defer v.Close()
	stats, err := o.engine.Stats(v)
	if stats.Ready != want || err != nil {
		o.Fatalf("%d runs wait, want %d: %v", stats.Ready, want, err)
	}
	if got := len(o.d.tasks) - stats.PausedByRequest; got > queues*testFront*6/5 {
		o.Fatalf("the leader has %d tasks in %d queues", got, queues)
	}
}

// serveOne has a worker take a run, which then ends. It returns the run's id and how often it was noted as lost.
func (o *crowdedOffice) serveOne(s *Session) (id string, losses int) {
	o.Helper()
	s.Heard(1)
	for range 50 {
		o.pass(tick)
		if told, ok := strings.CutPrefix(o.told(s), "assign "); ok {
			id, _, _ = strings.Cut(told, "@")
			o.Must(terminateRun(id, ""))
			o.told(s)
			return id, strings.Count(told, run.KindWorkerLost)
		}
	}
	o.Fatalf("the worker gets no run")
	return "", 0
}

func TestWaitingRunsTakeBoundedMemoryAndKeepTheirOrder(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	o := setupCrowdedOffice(t)
	o.pass(unattendedLong + alarmInterval)
	if got := fmt.Sprint(o.alarms); !strings.Contains(got, "60 runs wait") {
		t.Errorf("the alarms are %s", got)
	}
	s := o.worker(1)
	for i := range 80 {
		o.wantWaiting(o.started-i, 1)
		id, losses := o.serveOne(s)
		equal(t, "run and losses", fmt.Sprint(id, " ", losses), fmt.Sprintf("o-%d 0", i))
		if o.started < 80 {
			o.startNext(0)
		}
	}
	o.wantWaiting(0, 0)
}

func TestANewLeaderNotesALossOnlyForOverflowThatAWorkerMayHaveHad(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	o := setupCrowdedOffice(t)
	o.startNext(time.Minute)
	o.elect()
	o.wantWaiting(60, 1)
	back := o.worker(1, run.Held{Number: o.run("o-58").Number}, run.Held{Number: o.run("o-59").Number, Advance: foreign.Attach})
	equal(t, "the worker that is back", o.told(back), "assign o-59@0 []+1")
	o.Must(terminateRun("o-58", ""))
	o.Must(terminateRun("o-59", ""))
	o.Must(signalRun("o-40", "s", ""))
	o.pass(time.Minute)
	o.ring()
	s := o.worker(1)
	for left := 59; left > 0; left-- {
		o.wantWaiting(left, 1)
		if id, losses := o.serveOne(s); losses > 1 || (losses == 0) != (id == "o-60") {
			t.Errorf("%s has lost %d workers", id, losses)
		}
	}
}

func TestAnOverflowMovesToAnotherVersion(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, byHand := range []bool{false, true} {
		o := setupCrowdedOffice(t)
		o.elect()
		o.pass(adoptionTime)
		o.define("order", 2)
		o.settle()
		if byHand {
			v := o.View()
			list, _, _ := o.engine.VersionsOf(v, "order")
			v.Close()
			equal(t, "version 1", list[0].Versions[1], Version{Version: 1, Running: 60, Waiting: 60, Unbegun: 60})
			moved, err := o.engine.MoveRuns(t.Context(), "order", 1, 2)
			equal(t, "moved", fmt.Sprint(moved, err), "60 <nil>")
		}
		s := o.worker(2)
		for left := 60; left > 0; left-- {
			o.pass(moveEvery)
			o.wantWaiting(left, 2)
			id, losses := o.serveOne(s)
			equal(t, "losses of "+id, losses, 1)
		}
	}
}

func TestNoRunIsLeftInAnOverflow(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for seed := range 2 {
		o := setupCrowdedOffice(t)
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		s := o.worker(1)
		// After an election, the runs that may have had a worker wait in memory beside the queue.
		for ended := map[string]bool{}; len(ended) < o.started; o.wantWaiting(o.started-len(ended), 2) {
			id := fmt.Sprint("o-", random.IntN(o.started))
			switch n := random.IntN(12); {
			case n == 0:
				o.elect()
				s = o.worker(1)
			case n < 3:
				o.startNext(0)
			case n < 6 || ended[id]:
				id, _ = o.serveOne(s)
				ended[id] = true
			case n < 8:
				o.Must(terminateRun(id, ""))
				ended[id] = true
			default:
				o.Must(pauseRun(id, true, ""))
				o.wantWaiting(o.started-len(ended)-1, 2)
				o.Must(pauseRun(id, false, ""))
			}
		}
	}
}
