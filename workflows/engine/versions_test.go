package engine

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/machinetest"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// setupVersions has a leader at the newest feature level, and workflow "order" with version 2.
func setupVersions(t *testing.T) *office {
	t.Helper()
	o := setupOffice(t)
	o.Apply(core.FeatureCommit(core.FeatureLevel, 0))
	o.define("order", 2)
	return o
}

// serve makes a worker of some versions of "order" one of the leader's.
func (o *office) serve(version uint32, held ...run.Held) *Session {
	o.Helper()
	s, err := o.engine.joinCurrent(run.Worker{
		Name: fmt.Sprint("v", version), Workflows: []run.Workflow{{Type: "order", Version: version}}, Credits: 9, Held: held,
	})
	if err != nil {
		o.Fatalf("join: %v", err)
	}
	o.pass(tick)
	return s
}

// live lets time pass for workers that show that they live.
func (o *office) live(d time.Duration, workers ...*Session) {
	o.Helper()
	for ; d > 0; d -= time.Second {
		o.pass(min(d, time.Second))
		for _, s := range workers {
			s.Heard(0)
		}
	}
	o.pass(0)
}

// started returns with which version a new run begins.
func (o *office) started(id string) uint32 {
	o.Helper()
	o.begin(&edriv1.StartRun{Id: id, Type: "order"})
	o.settle()
	return o.run(id).Version
}

func setVersionOp(name string, version uint32) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_SetWorkflowVersion{SetWorkflowVersion: &edriv1.SetWorkflowVersion{Name: name, Version: version}}}
}

func TestNewRunsBeginWithTheNewestVersionThatWorkersServe(t *testing.T) {
	t.Parallel()
	o := setupVersions(t)
	one := o.serve(1)
	equal(t, "version 2 is defined, and its worker may come", o.started("a"), 2)
	o.live(adoptionTime+2*moveEvery, one)
	equal(t, "it does not", o.started("z"), 1)
	equal(t, "version 1 has", o.told(one), "assign a@0 []+0, assign z@0 []+1")
	two := o.serve(2)
	equal(t, "as soon as one does", o.started("b"), 2)
	equal(t, "version 2 has", o.told(two), "assign b@0 []+1")
	o.define("order", 3)
	equal(t, "version 3 is defined before its worker comes", o.started("c"), 3)
	three := o.serve(3)
	equal(t, "version 3 has", o.told(three), "assign c@0 []+1")
	o.live(withdrawnAfter, one, two, three)
	four := o.serve(4)
	equal(t, "a worker comes before version 4 is defined", o.started("d"), 3)
	o.define("order", 4)
	o.live(adoptionTime, one, two, three, four)
	equal(t, "when it is", o.started("e"), 4)
	three.Leave(true)
	four.Leave(true)
	o.pass(tick) // it is told first that their runs stay
	o.pass(tick)
	o.live(withdrawnAfter-tick, one, two)
	equal(t, "while the worker may be back", o.started("f"), 4)
	o.pass(2 * tick)
	equal(t, "when it is withdrawn", o.started("g"), 2)
}

// A program that only starts runs may have defined the workflow, of a version that no worker has.
func TestTheFirstDefinitionIsNotWaitedForLongerThanOthers(t *testing.T) {
	t.Parallel()
	o := setupVersions(t)
	o.define("parcel", 2)
	o.begin(&edriv1.StartRun{Id: "p", Type: "parcel"})
	o.pass(time.Minute)
	one, err := o.engine.joinCurrent(run.Worker{Name: "v1", Workflows: []run.Workflow{{Type: "parcel", Version: 1}}, Credits: 9})
	if err != nil {
		t.Fatal(err)
	}
	o.live(adoptionTime, one)
	equal(t, "while a worker of version 2 may come", o.told(one), "")
	o.live(2*moveEvery, one)
	equal(t, "when none has", o.told(one), "assign p@0 []+0")
}

func TestRunsThatWaitForAWithdrawnVersionGoOnWithAnother(t *testing.T) {
	t.Parallel()
	o := setupVersions(t)
	one, two := o.serve(1), o.serve(2)
	o.begin(&edriv1.StartRun{Id: "begun", Type: "order"})
	o.told(two)
	o.work("begun", true, ownRecord(run.KindStepCompleted, "1"))
	two.Leave(true)
	equal(t, "free", o.started("free"), 2)
	o.begin(&edriv1.StartRun{Id: "asked", Type: "order", Version: 2})
	o.begin(&edriv1.StartRun{Id: "paused", Type: "order"})
	o.Must(pauseRun("paused", true, ""))
	o.begin(&edriv1.StartRun{Id: "delayed", Type: "order", Delay: int64(time.Hour)})
	o.Must(signalRun("free", "s", ""))
	o.pass(tick)
	o.live(withdrawnAfter-tick, one)
	equal(t, "while workers may be back", o.told(one), "")
	o.live(2*moveEvery, one)
	equal(t, "when it is withdrawn", o.told(one), "assign free@0 [1:signal.received]+0")
	equal(t, "history", o.history("free", o.run("free").Number), "started moved")
	for id, want := range map[string]uint32{"free": 1, "begun": 2, "asked": 2, "paused": 2, "delayed": 2} {
		equal(t, "version of "+id, o.run(id).Version, want)
	}
	o.Must(pauseRun("paused", false, ""))
	o.pass(moveEvery)
	equal(t, "when it is resumed", o.told(one), "assign paused@0 []+0")
	*o.now += int64(time.Hour)
	one.Heard(0)
	o.ring()
	o.pass(moveEvery)
	equal(t, "at its begin", o.told(one), "assign delayed@0 []+0")
	// It has begun now, with that version.
	o.work("free", false, entryRecord(1))
	one.Leave(true)
	o.serve(2)
	o.Must(signalRun("free", "s", ""))
	o.pass(moveEvery)
	equal(t, "after its begin", o.run("free").Version, 1)
}

// Nothing changes while all workers of a workflow are away, nor because one version is back first.
func TestRestartsDoNotWithdrawAVersion(t *testing.T) {
	t.Parallel()
	for name, restart := range map[string]func(*office, ...*Session){
		"of the workers": func(_ *office, sessions ...*Session) {
			for _, s := range sessions {
				s.Leave(true)
			}
		},
		"of the leader": func(o *office, _ ...*Session) { o.elect() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := setupVersions(t)
			one, two := o.serve(1), o.serve(2)
			two.Leave(true)
			o.live(withdrawnAfter-time.Second, one)
			restart(o, one)
			o.pass(time.Hour)
			equal(t, "while all are away", o.started("a"), 2)
			one = o.serve(1)
			o.live(withdrawnAfter-time.Second, one)
			equal(t, "while one is back", o.started("b"), 2)
			two = o.serve(2)
			equal(t, "when both are", o.told(two), "assign a@0 []+1, assign b@0 []+1")
		})
	}
}

// A worker that is gone may have called a run's code, and done something outside.
func TestRunWhoseCodeWasCalledStaysWithItsVersion(t *testing.T) {
	t.Parallel()
	o := setupVersions(t)
	o.serve(1)
	two := o.serve(2)
	number := o.begin(&edriv1.StartRun{Id: "called", Type: "order"})
	equal(t, "given", o.told(two), "assign called@0 []+1")
	two.Leave(false)
	o.begin(&edriv1.StartRun{Id: "refused", Type: "order"})
	closing := o.serve(2)
	equal(t, "given again", o.told(closing), "assign refused@0 []+1")
	closing.Leave(true) // it stops, and had no time to say that it does not take it
	o.elect()
	one := o.serve(1)
	o.live(withdrawnAfter+2*moveEvery, one)
	equal(t, "to version 1", o.told(one), "assign refused@0 [1:worker.lost]+0")
	equal(t, "that was called", o.run("called").Version, 2)

	// A person may move it. Whoever still has it comes too late.
	moved, err := o.engine.MoveRuns(t.Context(), "order", 2, 0)
	if moved != 1 || err != nil {
		t.Fatalf("%d runs are moved: %v", moved, err)
	}
	equal(t, "then", o.told(one), "assign called@0 [1:worker.lost]+0")
	late := o.serve(2, run.Held{Number: number})
	equal(t, "its worker of before", o.told(late), fmt.Sprint("revoke ", number))
	equal(t, "its advance", o.Code(advanceRunOp(&edriv1.AdvanceRun{
		Id: "called", Number: number, Advance: 1, Nonce: 7, Rules: 2, Version: 2, Records: []*edriv1.RunRecord{completeRecord("2")},
	})), "revision_conflict")
}

func TestAPersonSetsTheVersionOfNewRuns(t *testing.T) {
	t.Parallel()
	o := setupVersions(t)
	o.serve(1)
	o.serve(2)
	equal(t, "result", o.Must(setVersionOp("order", 1)).GetWorkflowDefined().GetVersion(), 1)
	o.pass(time.Second)
	equal(t, "set", o.started("a"), 1)
	o.define("order", 3)
	o.serve(3)
	equal(t, "with a newer one", o.started("b"), 1)
	o.Reopen()
	equal(t, "after a restart", o.started("c"), 1)
	equal(t, "result of automatic", o.Must(setVersionOp("order", 0)).GetWorkflowDefined().GetVersion(), 3)
	equal(t, "automatic", o.started("d"), 3)
	equal(t, "of a version that is not there", o.Code(setVersionOp("order", 4)), "not_found")
	equal(t, "of nothing", o.Code(setVersionOp("nothing", 1)), "not_found")
	equal(t, "without a name", o.refused(setVersionOp("", 1)), event.CodeInvalid)
}

func TestMoveRuns(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	o := setupVersions(t)
	for i := range 2*maxMoved + 1 {
		o.begin(&edriv1.StartRun{Id: fmt.Sprint("o-", i), Type: "order", Version: 1})
	}
	o.settle()
	o.pass(adoptionTime)
	o.work("o-0", true, ownRecord(run.KindStepCompleted, "1"))
	o.settle()
	for _, c := range []struct {
		typ      string
		from, to uint32
		want     event.Code
	}{{"nothing", 1, 2, event.CodeNotFound}, {"order", 1, 3, event.CodeNotFound}, {"order", 1, 1, event.CodeInvalid}, {"order", 2, 0, event.CodeInvalid}} {
		_, err := o.engine.MoveRuns(t.Context(), c.typ, c.from, c.to)
		equal(t, fmt.Sprint(c), event.CodeOf(err), c.want)
	}
	moved, err := o.engine.MoveRuns(t.Context(), "order", 1, 2)
	if moved != 2*maxMoved || err != nil {
		t.Errorf("%d runs are moved: %v", moved, err)
	}
	o.settle()
	equal(t, "versions", o.versions(), "order 2: v2 0 workers 2000 running 2000 waiting 2000 unbegun, v1 0 workers 1 running 1 waiting 0 unbegun")
	again, err := o.engine.MoveRuns(t.Context(), "order", 1, 2)
	if again != 0 || err != nil {
		t.Errorf("again %d runs are moved: %v", again, err)
	}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	o.d.node = &slowNode{plant: o.plant}
	if _, err := o.engine.MoveRuns(canceled, "order", 2, 1); err == nil {
		t.Error("it does not end with its context")
	}
	o.engine.leading.Store(nil)
	_, err = o.engine.MoveRuns(t.Context(), "order", 1, 2)
	equal(t, "where none leads", event.CodeOf(err), event.CodeNotLeader)
}

// versions renders the result of VersionsOf.
func (o *office) versions() string {
	o.Helper()
	v := o.View()
	defer v.Close()
	list, _, err := o.engine.VersionsOf(v, "")
	if err != nil {
		o.Fatalf("versions: %v", err)
	}
	var parts []string
	for _, w := range list {
		var versions []string
		for _, u := range w.Versions {
			versions = append(versions, fmt.Sprintf("v%d %d workers %d running %d waiting %d unbegun", u.Version, u.Workers, u.Running, u.Waiting, u.Unbegun))
		}
		set := map[bool]string{true: " (set)"}[w.Set]
		parts = append(parts, fmt.Sprintf("%s %d%s: %s", w.Workflow, w.NewRuns, set, strings.Join(versions, ", ")))
	}
	return strings.Join(parts, "; ")
}

func TestVersionsOf(t *testing.T) {
	t.Parallel()
	o := setupVersions(t)
	o.define("other", 7)
	o.serve(1)
	o.serve(1)
	o.begin(&edriv1.StartRun{Id: "a", Type: "order", Version: 1})
	o.begin(&edriv1.StartRun{Id: "b", Type: "order", Version: 2})
	o.begin(&edriv1.StartRun{Id: "c", Type: "order", Version: 2, Delay: 1e9})
	o.Must(setVersionOp("order", 1))
	o.settle()
	equal(t, "versions", o.versions(), "order 1 (set): v2 0 workers 2 running 1 waiting 1 unbegun, v1 2 workers 1 running 0 waiting 0 unbegun; "+
		"other 7: v7 0 workers 0 running 0 waiting 0 unbegun")
	v := o.View()
	defer v.Close()
	if list, _, err := o.engine.VersionsOf(v, "other"); err != nil || len(list) != 1 {
		t.Errorf("of one: %v, %v", list, err)
	}
	_, _, err := o.engine.VersionsOf(v, "nothing")
	equal(t, "of nothing", event.CodeOf(err), event.CodeNotFound)
	o.engine.leading.Store(nil)
	_, _, err = o.engine.VersionsOf(v, "")
	equal(t, "where none leads", event.CodeOf(err), event.CodeNotLeader)
}

// The leader's word on a version may get lost with it, or be refused: it is given again.
func TestVersionIsToldAgainWhenItWasNotTaken(t *testing.T) {
	t.Parallel()
	o := setupVersions(t)
	one := o.serve(1)
	o.live(adoptionTime+time.Second, one)
	number := o.begin(&edriv1.StartRun{Id: "called", Type: "order"})
	equal(t, "given", o.told(one), "assign called@0 []+1")
	o.d.node = refusing{o.plant}
	one.Leave(false)
	o.serve(2)
	free := func() bool {
		v := o.View()
		defer v.Close()
		r, err := rows.ViewRun(v, number)
		return err == nil && r.Marked(rows.MarkFree)
	}
	equal(t, "refused", o.versionOfNewRuns(), rows.NewRuns{Served: 1})
	equal(t, "refused: the run is free", free(), true)
	o.d.node = o.plant
	o.live(5 * time.Second)
	equal(t, "taken", o.versionOfNewRuns(), rows.NewRuns{Served: 2})
	equal(t, "taken: the run is free", free(), false)
	equal(t, "it stays", o.run("called").Version, 1)
}

func (o *office) versionOfNewRuns() rows.NewRuns {
	o.Helper()
	v := o.View()
	defer v.Close()
	n, err := rows.ViewNewRuns(v, []byte("order"))
	if err != nil {
		o.Fatalf("%v", err)
	}
	return n
}

// Below feature level 2 nodes do not know the operations, and runs wait as they did.
func TestOnlyAPersonMovesRunsFromBeforeWorkflowVersions(t *testing.T) {
	t.Parallel()
	p, now := setup(t)
	p.define("order", 2)
	p.begin(&edriv1.StartRun{Id: "old", Type: "order"})
	p.begin(&edriv1.StartRun{Id: "a", Type: "order"})
	p.Apply(core.FeatureCommit(feature.Floor, 0))
	o := &office{plant: p, now: now}
	o.elect()
	one := o.serve(1)
	o.live(2*withdrawnAfter+moveEvery, one)
	equal(t, "new runs", o.started("b"), 1)
	equal(t, "version 1 has", o.told(one), "assign b@0 []+1")
	// Runs of before do not say whether somebody asked for their version: a person moves them.
	if moved, err := o.engine.MoveRuns(t.Context(), "order", 2, 1); moved != 2 || err != nil {
		t.Errorf("%d runs are moved: %v", moved, err)
	}
	equal(t, "version 1 has at last", o.told(one), "assign old@0 [1:worker.lost]+0, assign a@0 [1:worker.lost]+0")
}

// Children and runs of schedules begin as all do; a run that continues or is reset keeps its
// version.
func TestVersionsOfRunsThatComeOfOthers(t *testing.T) {
	t.Parallel()
	o := setupVersions(t)
	o.serve(1)
	o.serve(2)
	o.begin(&edriv1.StartRun{Id: "old", Type: "order", Version: 1})
	o.settle()
	o.work("old", false, childRecord(1, &edriv1.StartRun{Id: "child", Type: "order"}, 0))
	equal(t, "child", o.run("child").Version, 2)
	o.work("old", false, continueRecord(&edriv1.StartRun{Type: "order"}))
	equal(t, "continued", o.run("old").Version, 1)

	o.begin(&edriv1.StartRun{Id: "moved", Type: "order", Version: 1, Delay: 1e9})
	*o.now += 1e9
	o.d.node = refusing{o.plant} // no worker gets it meanwhile
	o.Apply(machinetest.LeaderCommit(ops.MoveRuns, (&runop.Move{Runs: []uint64{o.run("moved").Number}, Version: 2}).Encode()))
	o.Must(resetRun("moved", 0, 1))
	r := o.run("moved")
	equal(t, "reset", r.Version, 2)
	equal(t, "its history", o.history("moved", r.Number), "started reset moved")
}

// A version may be defined while the leader's word on those before is on its way.
func TestVersionIsDefinedWhileTheLeaderSpeaks(t *testing.T) {
	t.Parallel()
	o := setupVersions(t)
	node := &slowNode{plant: o.plant}
	o.d.node = node
	o.serve(2)
	equal(t, "operations", len(node.pending), 1)
	o.define("order", 3)
	node.pending[0]()
	equal(t, "new runs", o.started("a"), 3)
}
