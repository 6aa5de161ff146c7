package engine

import (
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

func TestARepairKeepsAnUnreadFailureUntilTheWorkSucceeds(t *testing.T) {
	t.Parallel()
	repairs := map[string]func(*office){
		"reset": func(o *office) { o.Must(resetRun("child", 0, 1)) },
		"reset of the parent": func(o *office) {
			o.Must(resetRun("parent", 0, 1))
			o.mustStep("parent", startChildRecord(runop.CloseCancel))
		},
	}
	for name, repair := range repairs {
		t.Run(name, func(t *testing.T) {
			o := setupUnreadFailure(t, replayrules.Defaults07)
			for _, c := range []struct {
				end    edriv1.RunStatus
				listed string
			}{
				{edriv1.RunStatus_CANCELED, "[{order unfinished 1 0}]"},
				{edriv1.RunStatus_CANCELED, "[{order unfinished 1 0}]"},
				{edriv1.RunStatus_COMPLETED, "[]"},
				{edriv1.RunStatus_CANCELED, "[]"},
			} {
				repair(o)
				o.expectCounts("[]")
				o.endChild(c.end, replayrules.Defaults07)
				o.expectCounts(c.listed)
			}
		})
	}
}

func TestAnInheritedFailureEndsWhenItsChildIsRepeated(t *testing.T) {
	t.Parallel()
	for workflow, want := range map[string]string{"payout": "[]", "order": "[{order unfinished 1 0}]"} {
		o := setupUnreadFailure(t, replayrules.Defaults07)
		o.define("payout", 1)
		o.Must(resetRun("child", 0, 1))
		start := startChildRecord(runop.CloseCancel)
		start.GetStartChild().Start = &edriv1.StartRun{Id: "grandchild", Type: workflow}
		o.Must(advanceRunOp(&edriv1.AdvanceRun{Id: "child", Advance: 1, Nonce: 1, Rules: replayrules.Defaults07, Records: []*edriv1.RunRecord{start}}))
		o.Must(terminateRun("child", ""))
		o.expectCounts(want)
	}
}

func TestAnInheritedFailureThatTheWorkerReportsIsListedOnce(t *testing.T) {
	t.Parallel()
	o := setupUnreadFailure(t, replayrules.Defaults07)
	o.Must(resetRun("child", 0, 1))
	o.endChild(edriv1.RunStatus_CANCELED, replayrules.Defaults07, unreadPayout())
	equal(t, "the text", o.unresolved().Groups[0].Example.Error, "child payout has failed, and the code has not read its error")
}

func TestADismissedFailureIsNotInherited(t *testing.T) {
	t.Parallel()
	o := setupUnreadFailure(t, replayrules.Defaults07)
	o.Must(resetRun("child", 0, 1))
	o.endChild(edriv1.RunStatus_CANCELED, replayrules.Defaults07)
	o.Must(dismissRun("child"))
	o.Must(resetRun("child", 0, 1))
	o.endChild(edriv1.RunStatus_CANCELED, replayrules.Defaults07)
	o.expectCounts("[]")
}

func TestAResetDropsAnUnreadFailureWithoutTheNewestDefaults(t *testing.T) {
	t.Parallel()
	o := setupUnreadFailure(t, replayrules.HashedIDs)
	o.Must(resetRun("child", 0, 1))
	o.endChild(edriv1.RunStatus_CANCELED, replayrules.HashedIDs)
	o.expectCounts("[]")
}

// setupUnreadFailure makes a run "child" that has completed without reading the failure of its own child.
func setupUnreadFailure(t *testing.T, rules uint32) *office {
	o := setupOffice(t)
	o.beginFamily(runop.CloseCancel)
	o.endChild(edriv1.RunStatus_COMPLETED, rules, unreadPayout())
	o.expectCounts("[{order unfinished 1 0}]")
	return o
}

func unreadPayout() *edriv1.UnfinishedWork {
	return &edriv1.UnfinishedWork{Kind: unfinished.ChildFailureUnread, Name: "payout", Count: 1}
}

func (o *office) endChild(status edriv1.RunStatus, rules uint32, left ...*edriv1.UnfinishedWork) {
	o.Helper()
	end := ownRecord(run.KindCompleted, `{}`)
	if status == edriv1.RunStatus_CANCELED {
		end.Kind = run.KindCanceled
	}
	end.Do = &edriv1.RunRecord_End{End: &edriv1.EndRun{Status: status}}
	o.Must(advanceRunOp(&edriv1.AdvanceRun{Id: "child", Advance: 1, Nonce: 1, Rules: rules, Records: []*edriv1.RunRecord{end}, Unfinished: left}))
}
