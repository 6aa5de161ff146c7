package engine

import (
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
)

func TestASeenCancelAndAPauseReachTheNextRun(t *testing.T) {
	t.Parallel()
	continued := func(level uint32) *plant {
		p, _ := setup(t)
		p.Apply(core.FeatureCommit(level, 0))
		p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
		p.Must(cancelRunOp("o-1", "enough"))
		p.Must(pauseRun("o-1", true, "wait"))
		p.mustStep("o-1", entryRecord(1), continueRecord(&edriv1.StartRun{}))
		return p
	}
	p := continued(feature.CancelChains - 1)
	equal(t, "inbox at the level before", p.inbox("o-1"), "")
	equal(t, "history at the level before", p.history("o-1", p.run("o-1").Number), "started")

	p = continued(feature.CancelChains)
	equal(t, "inbox", p.inbox("o-1"), `1 cancel.requested {"reason":"the run before it was asked to end"}`)
	p.Must(pauseRun("o-1", false, ""))
	equal(t, "history", p.history("o-1", p.run("o-1").Number), "started paused resumed")
	p.mustStep("o-1", entryRecord(1), continueRecord(&edriv1.StartRun{}))
	equal(t, "after the cancel was ignored again", p.run("o-1").Status, run.Canceled)
}

func TestATerminatedRunDoesNotContinue(t *testing.T) {
	t.Parallel()
	p, _ := setup(t)
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.Must(terminateRun("o-1", ""))
	p.step("o-1", continueRecord(&edriv1.StartRun{}))
	equal(t, "status", p.run("o-1").Status, run.Terminated)
}
