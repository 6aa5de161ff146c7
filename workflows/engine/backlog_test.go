package engine

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// setupLedger returns a run that waits for the first of three events, which a rule is to delete.
func setupLedger(t *testing.T, level uint32) *lookbackScene {
	t.Helper()
	o := setupLookbackSceneAt(t, level, "a", "b", "c")
	o.Apply(core.SetRuleCommit(core.Rule{StreamPrefix: "s", Age: time.Second}, 0))
	return o
}

// passRule lets the rule delete all that it may, and returns how many of the three events are left.
func (o *lookbackScene) passRule() (left int) {
	o.Helper()
	v := o.View()
	due, err := v.DueRules(*o.now+int64(time.Minute), func(*core.Rule) bool { return true })
	v.Close()
	if err != nil {
		o.Fatalf("rules: %v", err)
	}
	o.Apply(core.PassRulesCommit(due, 0))
	v = o.View()
	defer v.Close()
	invariants(o, v)
	for p := o.start + 1; p <= o.start+3; p++ {
		if _, err := v.Journal().Get(event.Position(p)); err == nil {
			left++
		}
	}
	return left
}

func TestARunThatContinuesAsNewKeepsItsBacklog(t *testing.T) {
	t.Parallel()
	o := setupLedger(t, feature.ChainBacklogs)
	o.mustStep("o-1", continuesRecord()) // before the leader has searched
	for i, want := range []string{"a", "b", "c"} {
		o.passRule()
		o.mustStep("o-1", awaitAfter(1, "", o.start+uint64(i)))
		o.looks()
		equal(t, "it has", o.got(), want)
		o.mustStep("o-1", entryRecord(1), continuesRecord())
		o.mustStep("o-1", continuesRecord()) // a run that reads nothing
		equal(t, "events that are kept", o.passRule(), 3-i)
	}
	r := o.run("o-1")
	o.Must(resetRun("o-1", r.Number, uint64(r.History[0].From)))
	equal(t, "after a reset", o.passRule(), 1)
	o.mustStep("o-1", completeRecord("1"))
	o.Must(deleteRun("o-1", r.Number))
	equal(t, "after the end", o.passRule(), 0)
}

func TestAChainThatReadsNoMoreLetsItsBacklogGo(t *testing.T) {
	t.Parallel()
	o := setupLedger(t, feature.ChainBacklogs)
	o.mustStep("o-1", continuesRecord())
	*o.now += int64(waits.BacklogKept + time.Second)
	equal(t, "while the next run lasts", o.passRule(), 3)
	o.mustStep("o-1", continuesRecord())
	equal(t, "after it", o.passRule(), 0)
}

func TestWaitsForOtherTypesLeaveTheBacklog(t *testing.T) {
	t.Parallel()
	o := setupLedger(t, feature.ChainBacklogs)
	o.mustStep("o-1", continuesRecord())
	for i := range 40 { // more types than a row tells apart
		o.mustStep("o-1", awaitRecord(1, fmt.Sprint("closed.", i), "", ""))
		o.mustStep("o-1", continuesRecord())
	}
	equal(t, "events that are kept", o.passRule(), 3)
	*o.now += int64(waits.BacklogKept + time.Second)
	o.mustStep("o-1", awaitRecord(1, "closed.0", "", ""))
	o.mustStep("o-1", continuesRecord())
	equal(t, "a week later", o.passRule(), 0)
}

func TestAWaitFailsIfTheBacklogOfItsChainIsDeleted(t *testing.T) {
	t.Parallel()
	for level, forgotten := range map[uint32]bool{feature.TellLosses: false, feature.ChainBacklogs: true} {
		o := setupLedger(t, level)
		first := o.run("o-1").Number
		o.mustStep("o-1", continuesRecord())
		*o.now += int64(waits.BacklogKept + time.Second)
		o.mustStep("o-1", continuesRecord())
		if forgotten {
			o.Must(deleteRun("o-1", first))
		}
		equal(t, "events that are kept", o.passRule(), 0)
		o.news("later")
		o.mustStep("o-1", awaitAfter(1, "", o.start))
		o.looks()
		equal(t, "it has", o.got(), "compacted")
	}
}

func TestAWaitSkipsDeletedEventsFromBeforeAForgottenFirstRun(t *testing.T) {
	t.Parallel()
	for _, level := range []uint32{feature.TellLosses, feature.ChainBacklogs} {
		o := setupLedger(t, level)
		o.mustStep("o-1", completeRecord("1"))
		o.Must(deleteRun("o-1", o.run("o-1").Number))
		equal(t, "events that are kept", o.passRule(), 0)
		o.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
		first := o.run("o-1").Number
		o.mustStep("o-1", continuesRecord())
		o.Must(deleteRun("o-1", first))
		o.news("later")
		o.mustStep("o-1", awaitAfter(1, "", o.start))
		o.looks()
		equal(t, "it has", o.got(), "later")
	}
}
