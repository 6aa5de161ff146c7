package engine

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
)

func retryStep(id string, seq uint64) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_RetryStep{RetryStep: &edriv1.RetryStep{Id: id, Seq: seq}}}
}

func (p *plant) found(filter string) string {
	p.Helper()
	v := p.View()
	defer v.Close()
	invariants(p, v)
	page, _, err := List(v, time.Now(), filter, 10, "")
	if err != nil {
		p.Fatalf("%s: %v", filter, err)
	}
	var ids []string
	for _, r := range page {
		ids = append(ids, r.ID)
	}
	return strings.Join(ids, " ")
}

func TestFailingStepsAreListedAndRetriedNow(t *testing.T) {
	t.Parallel()
	var now int64
	p := newPlant(t, &now)
	p.define("order", 1)
	number := p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.begin(&edriv1.StartRun{Id: "old", Type: "order"})
	p.mustStep("old", failRecordOf(1, 1))
	p.Apply(core.FeatureCommit(feature.RetryNow, 0))
	equal(t, "failing below the level", p.found("failing = true"), "")

	p.mustStep("o-1", timerRecord(1, time.Hour), failRecordOf(2, 3), failRecordOf(3, 1))
	p.Reopen()
	equal(t, "the first failing step", p.detailsOf(number).Failing, FailingStep{2, "charge", 3, `refused: no "card"`})
	equal(t, "failing", p.found("failing = true"), "o-1")
	equal(t, "not failing", p.found("failing = false"), "old")
	equal(t, "by the error", p.found(`last_error contains "card"`), "o-1")
	equal(t, "by another error", p.found(`last_error contains "cash"`), "")

	equal(t, "a sleep", p.Code(retryStep("o-1", 1)), "check_failed")
	p.Must(retryStep("o-1", 2))
	equal(t, "the same again", p.Code(retryStep("o-1", 2)), "check_failed")
	p.Must(retryStep("o-1", 0))
	equal(t, "entries", p.run("o-1").Unread, 2)
	now += int64(time.Minute)
	p.ring()
	equal(t, "entries after the backoff", p.run("o-1").Unread, 2)
	equal(t, "failing during the attempt", p.found("failing = true"), "o-1")

	p.mustStep("o-1", entryRecord(1), entryRecord(2), ownRecord(run.KindStepCompleted, `{"seq":2,"name":"charge","attempt":4}`))
	equal(t, "the next failing step", p.detailsOf(number).Failing.Seq, 3)
	p.mustStep("o-1", ownRecord(run.KindStepCompleted, `{"seq":3,"name":"charge","attempt":1}`))
	equal(t, "failing after both results", p.found("failing = true"), "")

	p.mustStep("o-1", ownRecord(run.KindStepFailed, `{"seq":4,"name":"ship","attempt":2,"error":{"type":"late"},"blocks":true}`))
	equal(t, "a step that blocks", p.found(`last_error = "late"`), "o-1")
	p.Must(terminateRun("o-1", "enough"))
	equal(t, "failing after the end", p.found("failing = true"), "")
	equal(t, "by the error of the end", p.found(`last_error contains "enough"`), "o-1")
}
