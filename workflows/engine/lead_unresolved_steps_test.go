package engine

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
)

// failAfterRequest makes a run whose request "charge" expires. The run then adds the records.
func (o *office) failAfterRequest(records ...*edriv1.RunRecord) {
	o.begin(&edriv1.StartRun{Id: "o", Type: "order"})
	request := requestRecord(1, cloudEvent("q", "charge", event.KindRequest, "1"), time.Minute)
	request.Data = `{"seq":1,"type":"charge"}`
	o.mustStep("o", request)
	o.pass(time.Minute)
	o.Enqueue(ops.MachineFirst, []byte{8, 1}, func(*event.Error) {}) // at most one request
	o.mustStep("o", entryRecord(1))
	o.mustStep("o", records...)
}

func TestAPreviewNamesTheRequestsThatWouldBeSentAgain(t *testing.T) {
	t.Parallel()
	compensated := failedRecord(run.ErrorTimeout, "no answer")
	compensated.Data = `{"compensated":true}`
	refund := ownRecord(run.KindStepCompleted, `{"seq":2,"name":"refund","compensation":true}`)
	for want, records := range map[string][]*edriv1.RunRecord{
		"[{charge 1 false}]": {failedRecord(run.ErrorTimeout, "no answer")},
		"[{charge 1 true}]":  {refund, compensated},
	} {
		o := setupCutoffs(t)
		o.failAfterRequest(records...)
		equal(t, "steps", fmt.Sprint(o.previewBulk(run.BulkRepair{Workflow: "order"}).Steps), want)
	}
}

func TestAFailureWithoutAMessageIsNotTheCauseOfALaterError(t *testing.T) {
	t.Parallel()
	o := setupCutoffs(t)
	o.failAfterRequest(ownRecord(run.KindStepCompleted, `{"seq":2,"name":"invoice"}`), failedRecord("stock", "sold out"))
	list := o.unresolved()
	equal(t, "steps", fmt.Sprint(list.Steps[list.Groups[0].ID]), "[{ 1 false}]")
}

func TestOnlyTheMinimumOfHistoriesIsReadWhenTheTimeIsOver(t *testing.T) {
	t.Parallel()
	o := setupCutoffs(t)
	group := &failureGroup{id: "g"}
	for i := range minHistoriesRead + 3 {
		id := fmt.Sprint("o-", i)
		o.failRun("order", id, "down")
		group.runs = append(group.runs, failedRun{number: o.run(id).Number})
	}
	for patience, want := range map[time.Duration]int{-1: minHistoriesRead, time.Hour: len(group.runs)} {
		tally := newStepTally()
		tally.patience = patience
		tally.addGroup(group)
		equal(t, "histories read", len(tally.read(o.View, []FailureGroup{{ID: group.id}})), want)
	}
}
