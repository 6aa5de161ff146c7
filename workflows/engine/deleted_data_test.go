package engine

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/retention"
)

func setupNewCluster(t *testing.T) (*plant, *int64) {
	t.Helper()
	p, now := setup(t)
	p.Apply(core.FeatureCommit(core.FeatureLevel, 0))
	return p, now
}

// nextPurge plans one batch, as a new leader does.
func (p *plant) nextPurge(s *retention.Sweep) (body []byte, more bool) {
	p.Helper()
	v := p.Core.View()
	defer v.Close()
	body, more, err := s.Next(v, p.Now())
	if err != nil {
		p.Fatalf("sweep: %v", err)
	}
	return body, more
}

// sweep goes once through the deleted runs, and counts its commits.
func (p *plant) sweep() (commits int) {
	p.Helper()
	var s retention.Sweep
	for more := true; more; {
		var body []byte
		if body, more = p.nextPurge(&s); body != nil {
			p.Enqueue(ops.PurgeRunData, body, func(*event.Error) {})
			commits++
		}
	}
	return commits
}

// left lists the revisions of a stream that can be read.
func (p *plant) left(stream string) string {
	p.Helper()
	v := p.Core.View()
	defer v.Close()
	r := v.Journal().Read(log.Query{Stream: stream})
	defer r.Close()
	var revisions []string
	for r.Next() {
		revisions = append(revisions, fmt.Sprint(r.Record().Revision))
	}
	if r.Err() != nil {
		p.Fatalf("read %s: %v", stream, r.Err())
	}
	return strings.Join(revisions, " ")
}

// output appends a part of the output of the run whose history begins at a revision.
func (p *plant) output(id string, start event.Revision, try string) {
	p.Helper()
	e := runoutput.Data{Origin: runoutput.Origin{History: []runoutput.Range{{start, start}}}, Try: try}.Part()
	p.Must(appendEvent(run.OutputStream(id), cloudEvent(e.ID, e.Type, "", string(e.Data))))
}

// ask lets a run send a request as a worker does, and returns its position.
func (p *plant) ask(id string, seq uint64) uint64 {
	p.Helper()
	e := cloudEvent(fmt.Sprint(id, "/", seq), "quote", event.KindRequest, "1")
	e.Source = run.SourceOf("order")
	r := requestRecord(seq, e, time.Minute)
	r.Data = fmt.Sprintf(`{"seq":%d,"name":"quote"}`, seq)
	p.mustStep(id, r)
	return p.request(p.run(id).Number, seq)
}

func (p *plant) answer(request uint64, requestID string) {
	p.Helper()
	e := cloudEvent("to "+requestID, "quote.response", event.KindResponse, "2")
	e.Attributes[event.AttrCorrelation], e.Attributes[event.AttrCausation] = eventAttribute(requestID), eventAttribute(requestID)
	p.Must(respondOp(request, e))
}

func (p *plant) endAndDelete(id string) {
	p.Helper()
	p.Must(terminateRun(id, ""))
	p.Must(deleteRun(id, 0))
}

// deleteLargeRun leaves more output than fits into one commit.
func (p *plant) deleteLargeRun() {
	p.Helper()
	p.begin(&edriv1.StartRun{Id: "large", Type: "order"})
	for i := range core.MaxPurgeList/100 + 1 {
		var parts []*edriv1.Op
		for j := range 100 {
			e := runoutput.Data{Origin: runoutput.Origin{History: []runoutput.Range{{1, 1}}}, Try: fmt.Sprint(i, "-", j)}.Part()
			parts = append(parts, appendEvent("output/large", cloudEvent(e.ID, e.Type, "", string(e.Data))))
		}
		if r := p.Do(parts...); r.Error != nil {
			p.Fatalf("append output: %v", r.Error)
		}
	}
	p.endAndDelete("large")
}

func TestADeletedRunTakesOnlyItsOwnDataAlong(t *testing.T) {
	t.Parallel()
	p, now := setupNewCluster(t)
	for _, id := range []string{"o-1", "o-2"} {
		p.begin(&edriv1.StartRun{Id: id, Type: "order"})
		p.answer(p.ask(id, 1), id+"/1")
		p.mustStep(id, entryRecord(1))
		p.answer(p.ask(id, 2), id+"/2") // which the run never reads
		p.output(id, 1, id)
	}
	p.Must(appendEvent("output/o-1", cloudEvent("note", "users.note", "", "")))
	p.endAndDelete("o-1")
	*now += int64(48 * time.Hour) // the router forgets the requests
	p.ring()
	p.Reopen()
	equal(t, "commits", p.sweep(), 1)
	for _, again := range []func(){func() {}, p.Reopen} {
		again()
		for stream, want := range map[string]string{
			"run/o-1": "", "output/o-1": "2", "questions": "3 4", "answers": "3 4", "run/o-2": "1 2 3 4", "output/o-2": "1",
		} {
			equal(t, stream, p.left(stream), want)
		}
	}
	equal(t, "commits of the next round", p.sweep(), 0)
}

func TestTheDataOfARunAndItsResetsGoesWithTheLastOfThem(t *testing.T) {
	t.Parallel()
	for _, resetFirst := range []bool{false, true} {
		p, _ := setupNewCluster(t)
		first := p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
		p.mustStep("o-1", ownRecord(run.KindStepCompleted, "1"), completeRecord("1"))
		p.output("o-1", 1, "a")
		second := p.Must(resetRun("o-1", first, 1)).GetRunStarted().GetNumber()
		p.mustStep("o-1", completeRecord("2"))
		p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
		p.output("o-1", 6, "b")
		if resetFirst {
			first, second = second, first
		}
		p.Must(deleteRun("o-1", first))
		equal(t, "commits while one is left", p.sweep(), 0)
		p.Must(deleteRun("o-1", second))
		p.sweep()
		equal(t, "history", p.left("run/o-1"), "6")
		equal(t, "output", p.left("output/o-1"), "2")
	}
}

func TestEachRunOfAChainTakesItsDataAndItsLateOutputAlong(t *testing.T) {
	t.Parallel()
	p, _ := setupNewCluster(t)
	first := p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.output("o-1", 1, "first")
	p.mustStep("o-1", continueRecord(&edriv1.StartRun{}))
	p.output("o-1", 3, "second")
	p.output("o-1", 1, "late")
	p.Must(deleteRun("o-1", first))
	stale, _ := p.nextPurge(new(retention.Sweep))
	p.sweep()
	equal(t, "history", p.left("run/o-1"), "3")
	equal(t, "output", p.left("output/o-1"), "2")

	p.endAndDelete("o-1")
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.Enqueue(ops.PurgeRunData, stale, func(*event.Error) {}) // from an earlier leader
	p.sweep()
	equal(t, "history after the id was used again", p.left("run/o-1"), "5")
	equal(t, "output", p.left("output/o-1"), "")
}

func TestLateOutputIsPurgedInEveryOrderOfDeletions(t *testing.T) {
	t.Parallel()
	// a and b delete the first and the second run, w writes output of the first, and s sweeps.
	for _, order := range []string{"wasbs", "wbsas", "wabs", "wbas", "bwas", "bswas", "abws", "aswbs", "absws", "basws", "bsasws"} {
		p, _ := setupNewCluster(t)
		numbers := map[rune]uint64{}
		for _, name := range "ab" {
			numbers[name] = p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
			p.Must(terminateRun("o-1", ""))
		}
		for _, step := range order {
			switch step {
			case 'w':
				p.output("o-1", 1, "late")
			case 's':
				p.sweep()
				if _, lives := numbers['a']; lives && order[0] == 'w' {
					equal(t, order+": output of a run that exists", p.left("output/o-1"), "1")
				}
			default:
				p.Must(deleteRun("o-1", numbers[step]))
				delete(numbers, step)
			}
		}
		equal(t, order+": output", p.left("output/o-1"), "")
	}
}

func TestANewLeaderPurgesLateOutputAndSparesOtherOutput(t *testing.T) {
	t.Parallel()
	p, _ := setupNewCluster(t)
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.endAndDelete("o-1")
	p.sweep()
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.Apply(core.SettingCommit(core.SettingKeepRunHistory, 1, 0))
	p.begin(&edriv1.StartRun{Id: "kept", Type: "order"})
	p.endAndDelete("kept")
	p.Apply(core.PurgeCommit("run/kept", 3, p.Core.Meta().Mark.Last, 0))
	equal(t, "the history whose stream is purged", p.left("run/kept"), "")
	for _, try := range []string{"a", "b"} {
		p.output("o-1", 1, "late "+try)
		p.output("o-1", 3, "open "+try)
		p.output("kept", 1, "kept "+try)
		p.output("imported", 1, "imported "+try)
		p.Reopen()
		equal(t, "commits", p.sweep(), 1)
	}
	for stream, want := range map[string]string{"output/o-1": "2 4", "output/kept": "1 2", "output/imported": "1 2"} {
		equal(t, stream, p.left(stream), want)
	}
	equal(t, "commits of the next round", p.sweep(), 0)
}

func TestLateOutputFindsWhatWasWrittenBetweenASearchAndItsPurge(t *testing.T) {
	t.Parallel()
	p, _ := setupNewCluster(t)
	p.begin(&edriv1.StartRun{Id: "open", Type: "order"})
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.endAndDelete("o-1")
	searched, _ := p.nextPurge(new(retention.Sweep)) // stands for the search of an owner's erasure
	p.output("open", 1, "in time")
	p.output("o-1", 1, "late")
	want := p.Core.Meta().Mark.Last
	p.Enqueue(ops.PurgeRunData, searched, func(*event.Error) {})
	v := p.Core.View()
	defer v.Close()
	if _, got, err := retention.LateOutput(v, 1, nil); err != nil || len(got) != 1 || got[0] != want {
		t.Errorf("got %v and %v, want position %d", got, err, want)
	}
}

func TestLateOutputKnowsTheCallersRunsByTheirNumbers(t *testing.T) {
	t.Parallel()
	p, _ := setupNewCluster(t)
	p.Apply(core.SettingCommit(core.SettingKeepRunHistory, 1, 0))
	number := p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.endAndDelete("o-1")
	p.Apply(core.PurgeCommit("run/o-1", 3, p.Core.Meta().Mark.Last, 0))
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	for _, id := range []string{"imported", "o-1"} {
		e := runoutput.Data{Origin: runoutput.Origin{Run: number, History: []runoutput.Range{{1, 1}}}, Try: id}.Part()
		p.Must(appendEvent(run.OutputStream(id), cloudEvent(e.ID, e.Type, "", string(e.Data))))
	}
	want := p.Core.Meta().Mark.Last
	p.output("o-1", 3, "open")
	v := p.Core.View()
	defer v.Close()
	own, others, err := retention.LateOutput(v, 1, map[uint64]string{number: "o-1"})
	if err != nil || len(own) != 1 || own[0] != want || len(others) != 0 {
		t.Errorf("got %v, %v and %v, want only position %d as its own", own, others, err, want)
	}
}

func TestRetentionKeepsTheHistoryOfADeletedRunUntilTheSweep(t *testing.T) {
	t.Parallel()
	o := setupHolds(t, core.FeatureLevel)
	o.Apply(core.SetRuleCommit(core.Rule{StreamPrefix: "run/", Age: time.Second}, 0))
	o.answer(o.ask("o-1", 1), "o-1/1")
	o.other("a")
	o.endAndDelete("o-1")
	equal(t, "holders", o.stepRules(), "o-1")
	o.Apply(core.RetainCommit(o.Core.Meta().Mark.Last, 0))
	equal(t, "history", o.left("run/o-1"), "1 2 3")
	equal(t, "events of another rule", o.left("s"), "")
	o.sweep()
	equal(t, "requests and responses", o.left("questions")+o.left("answers"), "")
	equal(t, "holders after the sweep", o.stepRules(), "")
}

func TestAPurgeOfTheHistoryBeforeTheSweepTakesTheRequestsAlong(t *testing.T) {
	t.Parallel()
	p, _ := setupNewCluster(t)
	for _, id := range []string{"o-1", "o-2"} {
		p.begin(&edriv1.StartRun{Id: id, Type: "order"})
		p.answer(p.ask(id, 1), id+"/1")
		p.endAndDelete(id)
	}
	v := p.Core.View()
	dependents, err := v.Dependents("run/o-1", v.Mark.Last)
	v.Close()
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range dependents {
		p.Enqueue(o.Op, o.Body, func(*event.Error) {})
	}
	equal(t, "requests and responses", p.left("questions")+","+p.left("answers"), "2,2")
	p.sweep()
	equal(t, "after the sweep", p.left("run/o-1")+p.left("questions"), "")
}

func TestAHeldBatchDoesNotEndTheRound(t *testing.T) {
	t.Parallel()
	p, _ := setupNewCluster(t)
	p.Must(&edriv1.Op{Op: &edriv1.Op_CreateSubscription{CreateSubscription: &edriv1.CreateSubscription{
		Name: "slow", Start: &edriv1.Start{Start: &edriv1.Start_First{First: true}}, Config: &edriv1.SubscriptionConfig{Stream: "output/large"},
	}}})
	p.deleteLargeRun()
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.endAndDelete("o-1")
	var sweep retention.Sweep
	for more, err := true, error(nil); more; {
		if more, err = sweepOnce(t.Context(), p, &sweep); err != nil {
			t.Fatal(err)
		}
	}
	equal(t, "the held and the free history", p.left("run/large")+","+p.left("run/o-1"), "1 2,")
}

func TestManyDeletedRunsShareACommitAndALargeOneTakesSeveral(t *testing.T) {
	t.Parallel()
	p, _ := setupNewCluster(t)
	for i := range 200 {
		p.begin(&edriv1.StartRun{Id: fmt.Sprint("o-", i), Type: "order"})
		p.endAndDelete(fmt.Sprint("o-", i))
	}
	equal(t, "commits for 200 runs", p.sweep(), 1)

	p.deleteLargeRun()
	equal(t, "commits for a large run", p.sweep(), 2)
	p.Reopen()
	equal(t, "events", p.left("run/large")+p.left("output/large")+p.left("run/o-199"), "")
	equal(t, "rows", p.rows(), "")
}

func TestTheSweepWaitsForASubscriptionWithinItsHold(t *testing.T) {
	t.Parallel()
	p, now := setupNewCluster(t)
	p.Must(&edriv1.Op{Op: &edriv1.Op_CreateSubscription{CreateSubscription: &edriv1.CreateSubscription{
		Name: "slow", Start: &edriv1.Start{Start: &edriv1.Start_First{First: true}}, Config: &edriv1.SubscriptionConfig{Filter: `{"all":[{"exact":{"subject":"o-1"}},{"prefix":{"type":"edri.workflow."}}]}`},
	}}})
	for _, id := range []string{"o-1", "o-2"} {
		p.begin(&edriv1.StartRun{Id: id, Type: "order"})
		*now += int64(48 * time.Hour)
		p.endAndDelete(id)
	}
	*now = start2026 + int64(8*24*time.Hour) // only the first event of o-1 is past the hold
	p.sweep()
	equal(t, "what the subscription needs", p.left("run/o-1"), "1 2")
	equal(t, "what it does not need", p.left("run/o-2"), "")
	*now += int64(48 * time.Hour)
	p.sweep()
	equal(t, "after the hold", p.left("run/o-1"), "")
	equal(t, "reports of the loss", p.left("dead/slow"), "1")
}

func TestAnUpgradedClusterKeepsTheDataOfRunsUntilItIsToldOtherwise(t *testing.T) {
	t.Parallel()
	p, _ := setup(t)
	p.Apply(core.FeatureCommit(feature.Floor, 0))
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	if r := p.Apply(core.SettingCommit(core.SettingKeepRunHistory, 0, 0)); r.Error == nil {
		t.Error("the setting was changed below its level")
	}
	p.Apply(core.FeatureCommit(core.FeatureLevel, 0))
	p.answer(p.ask("o-1", 1), "o-1/1")
	p.endAndDelete("o-1")
	equal(t, "commits", p.sweep(), 0)

	p.Apply(core.SettingCommit(core.SettingKeepRunHistory, 0, 0))
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.endAndDelete("o-1")
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.sweep()
	equal(t, "history", p.left("run/o-1"), "1 2 3 6")

	v := p.Core.View()
	positions, err := DeletedRunData(v, "o-1")
	if err != nil {
		t.Fatal(err)
	}
	v.Close()
	equal(t, "events that an erasure of the owner takes", len(positions), 5)
}

func TestANewClusterThatHasOnlyAuditEventsPurgesTheDataOfRuns(t *testing.T) {
	t.Parallel()
	p, _ := setup(t)
	p.Apply(core.FeatureCommit(feature.Floor, 0))
	p.Apply(core.EraseCommit("audited", 0))
	equal(t, "audit events", p.left(event.AuditStream), "1")
	p.Apply(core.FeatureCommit(core.FeatureLevel, 0))
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	p.endAndDelete("o-1")
	equal(t, "commits", p.sweep(), 1)
}

func TestPositionsPurgedAtAnEarlierLevelStayPurgedBesideNewOnes(t *testing.T) {
	t.Parallel()
	p, _ := setup(t)
	purge := func(position uint64) {
		p.Enqueue(ops.PurgeAnswers, wire.AppendUint(nil, 1, position), func(*event.Error) {})
	}
	p.Apply(core.FeatureCommit(feature.Floor, 0))
	for i := range 6 {
		p.Must(appendEvent("s", cloudEvent(fmt.Sprint(i), "t", "", "")))
	}
	purge(1)
	purge(4)
	p.Apply(core.FeatureCommit(core.FeatureLevel, 0))
	p.Reopen()
	purge(2)
	purge(5)
	p.Reopen()
	equal(t, "events", p.left("s"), "3 6")
	p.Apply(core.RetainCommit(3, 0))
	p.Reopen()
	equal(t, "events after retention", p.left("s"), "3 6")
}
