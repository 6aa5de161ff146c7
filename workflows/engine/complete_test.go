package engine

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
)

func completeStep(m *edriv1.CompleteStep) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_CompleteStep{CompleteStep: m}}
}

func given(id string, seq uint64) *edriv1.Op {
	return completeStep(&edriv1.CompleteStep{Id: id, Step: "charge", Seq: seq, Result: "7"})
}

func TestAPersonsResultIsAnEntry(t *testing.T) {
	t.Parallel()
	p, _ := setup(t)
	p.Apply(core.FeatureCommit(3, 0))
	equal(t, "no run", p.Code(given("o-1", 1)), "not_found")
	p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	for name, m := range map[string]*edriv1.CompleteStep{
		"nothing given":             {Id: "o-1", Step: "charge"},
		"both given":                {Id: "o-1", Step: "charge", Result: "1", Error: `{"type":"x"}`},
		"no name":                   {Id: "o-1", Result: "1"},
		"no JSON":                   {Id: "o-1", Step: "charge", Result: "{"},
		"error without a type":      {Id: "o-1", Step: "charge", Error: `{"message":"x"}`},
		"error that workers refuse": {Id: "o-1", Step: "charge", Error: `{"type":"x","Message":7}`},
		"error that is a text":      {Id: "o-1", Step: "charge", Error: `"x"`},
	} {
		equal(t, name, p.refused(completeStep(m)), event.CodeInvalid)
	}
	stale := completeStep(&edriv1.CompleteStep{Id: "o-1", Step: "charge", Seq: 1, Result: "7", Through: 7})
	equal(t, "the run has gone on", p.Code(stale), "revision_conflict")
	p.Must(completeStep(&edriv1.CompleteStep{Id: "o-1", Step: "charge", Seq: 1, Error: `{"type":"lost"}`, Note: "they said so"}))
	if got := p.inbox("o-1"); !strings.Contains(got, `step.resolved {"seq":1,"name":"charge","error":{"type":"lost"},"reason":"they said so"}`) {
		t.Errorf("inbox %s", got)
	}
	p.Must(terminateRun("o-1", "why"))
	if kind, data := p.lastOf("o-1"); kind != run.KindUnhandled || !strings.HasPrefix(string(data), `{"kind":"step.resolved","data":{"seq":1`) {
		t.Errorf("the last event is %s %s", kind, data)
	}
	equal(t, "the run has ended", p.Code(given("o-1", 1)), "run_ended")
}

// A worker's own result is late once a person has given another, also of a worker that has asked for
// all entries before.
func TestAnAdvanceWithALateResultIsRefused(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	p, _ := setup(t)
	p.Apply(core.FeatureCommit(3, 0))
	for name, c := range map[string]struct {
		strict bool
		seq    uint64 // that the person named
		record *edriv1.RunRecord
		want   string
	}{
		"strict":                {true, 1, ownRecord(run.KindStepCompleted, `{"seq":2,"name":"ship"}`), "check_failed"},
		"its result":            {false, 1, ownRecord(run.KindStepCompleted, `{"seq":1,"name":"charge"}`), "overloaded"},
		"its failure":           {false, 1, ownRecord(run.KindStepFailed, `{"seq":1,"name":"charge"}`), "overloaded"},
		"its result, by name":   {false, 0, ownRecord(run.KindStepCompleted, `{"seq":1,"name":"charge"}`), "overloaded"},
		"another step's result": {false, 1, ownRecord(run.KindStepCompleted, `{"seq":2,"name":"charge"}`), ""},
	} {
		id := strings.ReplaceAll(name, " ", "-")
		p.begin(&edriv1.StartRun{Id: id, Type: "order"})
		p.Must(given(id, c.seq))
		late := p.advance(id, c.record)
		late.Strict = c.strict
		equal(t, name, p.Code(advanceRunOp(late)), c.want)
		seen := p.advance(id, entryRecord(1), c.record)
		seen.Strict = c.strict
		equal(t, name+", behind the person's", p.Code(advanceRunOp(seen)), "")
	}
}

func TestARunGoesOnIfAPersonCompletesTheStepThatPausedIt(t *testing.T) {
	t.Parallel()
	p, _ := setup(t)
	p.Apply(core.FeatureCommit(3, 0))
	for reason, paused := range map[string]bool{history.PausedByStep: false, "panic": true} {
		id := strings.ReplaceAll(reason, " ", "-")
		p.begin(&edriv1.StartRun{Id: id, Type: "order"})
		a := p.advance(id)
		a.Block = &edriv1.RunBlock{Reason: reason}
		p.Must(advanceRunOp(a))
		p.Must(given(id, 1))
		equal(t, "paused by "+reason, p.run(id).Paused, paused)
	}
}

func TestStepsThatAHistoryHasBegun(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ history, want string }{
		"tried again, done":   {`step.failed {"seq":1,"name":"a","attempt":3,"retry_in":"1s"}; step.completed {"seq":2,"name":"b","attempt":1}`, "1 a (attempt 3)"},
		"blocks, has failed":  {`step.failed {"seq":1,"name":"a","attempt":1,"blocks":true}; step.failed {"seq":2,"name":"b","attempt":1}`, "1 a"},
		"goes on, is given":   {`step.heartbeat {"seq":1,"name":"a","attempt":1}; step.resolved {"seq":2,"name":"b"}`, "1 a"},
		"given by its name":   {`step.heartbeat {"seq":1,"name":"a"}; step.heartbeat {"seq":2,"name":"a"}; step.resolved {"name":"a"}`, "2 a"},
		"canceled":            {`step.failed {"seq":1,"name":"a","retry_in":"1s"}; timer.canceled {"seq":1}; timer.canceled {"seq":2}`, ""},
		"its worker is lost":  {`step.started {"seq":1,"name":"a"}; step.heartbeat {"seq":1,"name":"a"}; step.heartbeat {"seq":2,"name":"b"}; worker.lost {}`, "2 b"},
		"the run was retried": {`step.failed {"seq":1,"name":"a"}; step.failed {"seq":2,"name":"b"}; reset {"failures":[2]}`, "2 b"},
	} {
		s := history.Begun{BySeq: map[uint64]int{}}
		for i, line := range strings.Split(c.history, "; ") {
			kind, data, _ := strings.Cut(line, " ")
			s.Add(event.Revision(i+1), kind, []byte(data))
		}
		var open []history.OpenStep
		for _, b := range s.Steps {
			if !b.Ended {
				open = append(open, b.OpenStep)
			}
		}
		equal(t, name, listSteps(open), c.want)
	}
}
