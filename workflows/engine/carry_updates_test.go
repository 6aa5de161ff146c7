package engine

import (
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

// unhandled is how workers of all versions reject an update behind their code's end.
const unhandled = `{"type":"edri.unhandled","message":"the run ended before it had an answer"}`

// deferring starts a run at a feature level. It has answered u-1, rejected u-2 as unhandled and
// consumed a signal; u-3 is unread.
func deferring(t *testing.T, level uint32) (p *plant, number uint64) {
	p, _ = setup(t)
	p.Apply(core.FeatureCommit(level, 0))
	number = p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.Must(updateRun("o-1", "u-1", "add", "1"))
	p.Must(updateRun("o-1", "u-2", "add", "2"))
	p.Must(signalRun("o-1", "s", ""))
	p.Must(updateRun("o-1", "u-3", "add", "3"))
	p.mustStep("o-1", entryRecord(1), rejectRecord(2, unhandled), entryRecord(3), finishRecord("u-1", "1"))
	p.check1(t)
	return p, number
}

func TestADeferredUpdateGoesToTheNextRunBeforeLaterOnes(t *testing.T) {
	t.Parallel()
	p, first := deferring(t, feature.UpdatesAcrossRuns)
	p.mustStep("o-1", continueRecord(&edriv1.StartRun{}))
	equal(t, "inbox", p.inbox("o-1"), `1 update.accepted {"id":"u-2","name":"add","input":2} | 2 update.accepted {"id":"u-3","name":"add","input":3}`)
	p.mustStep("o-1", entryRecord(1), finishRecord("u-2", "3"))
	equal(t, "u-2", p.answerOf(first, "u-2"), "3")
	p.check1(t)
}

func TestADeferredUpdateFailsIfItsRunDoesNotContinue(t *testing.T) {
	t.Parallel()
	p, first := deferring(t, feature.UpdatesAcrossRuns)
	equal(t, "before the end", p.answerOf(first, "u-2"), "open")
	p.Must(terminateRun("o-1", ""))
	equal(t, "after the end", p.answerOf(first, "u-2"), "failed "+unhandled)
	p.Must(deleteRun("o-1", first))
	equal(t, "rows", p.rows(), "")
}

func TestAChainKnowsAnUpdateUntilItsRunIsForgotten(t *testing.T) {
	t.Parallel()
	p, first := deferring(t, feature.UpdatesAcrossRuns)
	for range 3 {
		p.mustStep("o-1", continueRecord(&edriv1.StartRun{}))
	}
	p.Must(updateRun("o-1", "u-1", "add", "1"))
	equal(t, "entries after a repeat", p.run("o-1").Unread, 2)
	p.check1(t)
	p.Must(deleteRun("o-1", first))
	p.check1(t)
	p.Must(updateRun("o-1", "u-1", "add", "1"))
	equal(t, "entries after the run was forgotten", p.run("o-1").Unread, 3)
}

func TestAnotherChainOfTheIDKnowsNoUpdates(t *testing.T) {
	t.Parallel()
	p, _ := deferring(t, feature.UpdatesAcrossRuns)
	p.mustStep("o-1", continueRecord(&edriv1.StartRun{}))
	p.Must(terminateRun("o-1", ""))
	p.Must(updateRun("o-1", "u-1", "add", "1")) // a repeat, and not run_ended
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.mustStep("o-1", continueRecord(&edriv1.StartRun{}))
	p.Must(updateRun("o-1", "u-1", "add", "1"))
	equal(t, "entries", p.run("o-1").Unread, 1)
}

// Entries of the log from before the level must come to the state that they came to then.
func TestUpdatesBelowTheLevelOfChains(t *testing.T) {
	t.Parallel()
	p, first := deferring(t, feature.UpdatesAcrossRuns-1)
	equal(t, "u-2", p.answerOf(first, "u-2"), "failed "+unhandled)
	p.mustStep("o-1", continueRecord(&edriv1.StartRun{}))
	p.Must(updateRun("o-1", "u-1", "add", "1"))
	equal(t, "inbox", p.inbox("o-1"), `1 update.accepted {"id":"u-3","name":"add","input":3} | 2 update.accepted {"id":"u-1","name":"add","input":1}`)
}
