package engine

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
)

func (p *plant) mustAs(principal string, op *edriv1.Op) {
	p.Helper()
	b, info, err := p.Check(op)
	if err != nil {
		p.Fatalf("check commit: %v", err)
	}
	if r := p.Apply((&core.Seal{Principal: principal}).Append(nil, b, info)); r.Error != nil {
		p.Fatalf("%v: %v", op, r.Error)
	}
}

func (p *plant) stepAsWorker(records ...*edriv1.RunRecord) {
	p.Helper()
	r := p.run("o-1")
	p.mustAs("worker", advanceRunOp(&edriv1.AdvanceRun{Id: r.ID, Number: r.Number, Advance: r.Advance + 1, Nonce: 1, Records: records}))
}

// actors lists the kinds and actors of the events after the first.
func (p *plant) actors() string {
	v := p.View()
	defer v.Close()
	var list []string
	for _, e := range p.events("run/o-1")[1:] {
		record, err := v.Journal().Get(e.Position)
		if err != nil {
			p.Fatalf("get: %v", err)
		}
		list = append(list, strings.TrimPrefix(e.Type, run.HistoryPrefix)+":"+record.Actor)
	}
	return strings.Join(list, " ")
}

func begunAt(t *testing.T, level uint32) *plant {
	p, _ := setup(t)
	p.Apply(core.FeatureCommit(level, 0))
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	return p
}

func TestEventsOfTheInboxNameTheirSenders(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint32]string{
		feature.NamedActs - 1: "signal.received:worker signal.received:worker update.accepted:worker cancel.requested:worker",
		feature.NamedActs:     "signal.received:ann signal.received: update.accepted:eve cancel.requested:bob",
	} {
		p := begunAt(t, level)
		p.mustAs("ann", signalRun("o-1", "paid", "1"))
		p.mustAs("", signalRun("o-1", "paid", "2"))
		p.mustAs("eve", updateRun("o-1", "u", "rename", "3"))
		p.mustAs("bob", cancelRunOp("o-1", ""))
		p.Reopen()
		equal(t, "a row has a name", p.detailsOf(p.run("o-1").Number).CanceledBy == "bob", level == feature.NamedActs)
		p.stepAsWorker(entryRecord(1), entryRecord(2), entryRecord(3), entryRecord(4))
		equal(t, "actors", p.actors(), want)
	}
}

func TestActorsReachTheRunThatContinues(t *testing.T) {
	t.Parallel()
	p := begunAt(t, feature.NamedActs)
	p.mustAs("bob", cancelRunOp("o-1", ""))
	p.mustAs("ann", signalRun("o-1", "paid", "1"))
	p.mustAs("eve", pauseRun("o-1", true, ""))
	p.stepAsWorker(entryRecord(1), continueRecord(&edriv1.StartRun{}))
	d := p.detailsOf(p.run("o-1").Number)
	equal(t, "details", d.PausedBy+" "+d.CanceledBy, "eve bob")
	p.mustAs("joe", pauseRun("o-1", false, ""))
	p.stepAsWorker(entryRecord(1), entryRecord(2))
	_, next, _ := strings.Cut(p.actors(), "started:worker ")
	equal(t, "actors", next, "paused:eve resumed:joe signal.received:ann cancel.requested:bob")
}

func TestAResetKeepsTheSenderOfAnUnreadSignal(t *testing.T) {
	t.Parallel()
	p := begunAt(t, feature.NamedActs)
	p.mustAs("ann", signalRun("o-1", "paid", "1"))
	p.mustAs("bob", &edriv1.Op{Op: &edriv1.Op_ResetRun{ResetRun: &edriv1.ResetRun{Id: "o-1", Number: p.run("o-1").Number, Revision: 1, Through: 1}}})
	p.stepAsWorker(entryRecord(1))
	_, next, _ := strings.Cut(p.actors(), "reset:bob ")
	equal(t, "actors", next, "signal.received:ann")
}

func TestChildrenNameWhoCanceledTheirParent(t *testing.T) {
	t.Parallel()
	p := begunAt(t, feature.NamedActs)
	p.stepAsWorker(childRecord(1, &edriv1.StartRun{Id: "by-code", Type: "order"}, closeAbandoned),
		childRecord(2, &edriv1.StartRun{Id: "by-end", Type: "order"}, closeCanceled))
	p.mustAs("bob", cancelRunOp("o-1", ""))
	cancel := ownRecord(run.KindChildCanceled, `{"seq":1}`)
	cancel.Do = &edriv1.RunRecord_CancelChild{CancelChild: &edriv1.CancelChildRun{Seq: 1}}
	p.stepAsWorker(entryRecord(1), cancel, completeRecord("1"))
	p.ring()
	for _, id := range []string{"by-code", "by-end"} {
		equal(t, id, p.detailsOf(p.run(id).Number).CanceledBy, "bob")
	}
}
