package engine

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/bulk"
)

func setupCutoffs(t *testing.T) *office {
	o := setupOffice(t)
	return o
}

func (o *office) previewBulk(b run.BulkRepair) (p run.BulkPreview) {
	o.beside(func() {
		var err error
		p, err = o.engine.PreviewBulkRepair(context.Background(), o.View, b)
		equal(o, "error of the preview", err, nil)
	})
	return p
}

func cutoffOp(dismiss bool, c run.BulkCutoff) *edriv1.Op {
	return startBulkOp(&edriv1.StartBulkRepair{Workflow: "order", Dismiss: dismiss, Cutoff: &edriv1.BulkCutoff{Stamp: c.Stamp, Position: uint64(c.Position)}})
}

// failInEachWay makes a failed run, a paused run and a run with a failing step.
func (o *office) failInEachWay(prefix string) {
	o.failRun("order", prefix+"-failed", "down")
	o.begin(&edriv1.StartRun{Id: prefix + "-paused", Type: "order"})
	o.block(prefix + "-paused")
	o.begin(&edriv1.StartRun{Id: prefix + "-retrying", Type: "order"})
	o.mustStep(prefix+"-retrying", failRecordOf(1, 1))
}

func TestABulkRepairTakesOnlyThePreviewedRuns(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name    string
		clock   time.Duration // how far the clock moves after the preview
		dismiss bool
		shown   uint64
		want    string
	}{
		{"retry", time.Second, false, 5, "shown-failed shown-paused shown-retrying"},
		{"retry with a clock that is behind", -time.Second, false, 5, "shown-failed shown-paused shown-retrying"},
		{"dismissal", time.Second, true, 1, "shown-failed"},
		{"dismissal with a clock that is behind", -time.Second, true, 1, "shown-failed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			o := setupCutoffs(t)
			for _, id := range []string{"old", "paused-again", "next-step"} {
				o.begin(&edriv1.StartRun{Id: id, Type: "order"})
			}
			o.block("paused-again")
			o.mustStep("next-step", failRecordOf(1, 1))
			o.failInEachWay("shown")
			p := o.previewBulk(run.BulkRepair{Workflow: "order", Dismiss: c.dismiss})
			equal(t, "previewed runs", p.Runs, c.shown)

			o.pass(c.clock)
			o.elect()
			o.failInEachWay("late")
			o.mustStep("old", failedRecord("bank", "down"))
			o.Must(pauseRun("paused-again", false, ""))
			o.block("paused-again")
			o.mustStep("next-step", ownRecord(run.KindStepCompleted, `{"seq":1,"attempt":2}`), failRecordOf(2, 1))
			nextAttempt := failRecordOf(1, 2)
			nextAttempt.GetSetTimer().Seq = 2 // The first timer has not fired.
			o.mustStep("shown-retrying", nextAttempt)

			var repaired []string
			repair := func(u Unresolved) error {
				repaired = append(repaired, u.ID)
				return nil
			}
			o.Must(cutoffOp(c.dismiss, p.Cutoff))
			runs := len(strings.Fields(c.want))
			equal(t, "the leader that counts", o.repairRounds(1, repair), fmt.Sprintf("running 0/%d refused 0", runs))
			equal(t, "the next leader", o.repairRounds(2, repair), fmt.Sprintf("finished %d/%[1]d refused 0", runs))
			slices.Sort(repaired)
			equal(t, "repaired runs", strings.Join(repaired, " "), c.want)
			equal(t, "the stored cut-off", o.unresolved().Repairs[0].Cutoff, p.Cutoff)
		})
	}
}

func TestAnEmptyCutoffIsRefused(t *testing.T) {
	t.Parallel()
	body, err := proto.Marshal(cutoffOp(false, run.BulkCutoff{}).GetStartBulkRepair())
	equal(t, "error", err, nil)
	_, err = bulk.DecodeStart(body)
	equal(t, "code", event.CodeOf(err), event.CodeInvalid)
}

func TestAGroupCountsItsStepsAndKeepsItsID(t *testing.T) {
	t.Parallel()
	o := setupCutoffs(t)
	failed := func(seq int, name, message string) *edriv1.RunRecord {
		return ownRecord(run.KindStepFailed, fmt.Sprintf(`{"seq":%d,"asked":%[1]d,"name":%q,"error":{"type":"bank","message":%q}}`, seq, name, message))
	}
	completed := func(seq int, name string) *edriv1.RunRecord {
		return ownRecord(run.KindStepCompleted, fmt.Sprintf(`{"seq":%d,"name":%q}`, seq, name))
	}
	compensated := failedRecord("bank", "down")
	compensated.Data = `{"compensated":true}`
	for id, records := range map[string][]*edriv1.RunRecord{
		"never charged": {failed(1, "charge", "down"), failedRecord("bank", "down")},
		"refunded":      {completed(1, "charge"), failed(2, "ship", "down"), completed(3, "refund"), compensated},
		"also refunded": {failed(1, "coupon", "expired"), completed(2, "charge"), failed(3, "ship", "down"), completed(4, "refund"), compensated},
		"own error":     {failed(1, "coupon", "expired"), completed(2, "charge"), failedRecord("bank", "down")},
	} {
		o.begin(&edriv1.StartRun{Id: id, Type: "order"})
		o.mustStep(id, records...)
	}
	withoutStep := Unresolved{Workflow: "order", State: run.FailureFailed, Error: "bank: down", errorType: "bank"}
	for range 2 {
		for range 2 { // The second call takes the steps from the index.
			list := o.unresolved()
			equal(t, "groups", len(list.Groups), 1)
			equal(t, "steps", fmt.Sprint(list.Steps[withoutStep.Group()]), "[{ship 2 true} { 1 false} {charge 1 false}]")
		}
		o.elect()
	}
}
