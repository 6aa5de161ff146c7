package leader

import (
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/deliveries"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/rows"
)

func pushingTo(url string) *edriv1.SubscriptionConfig {
	return &edriv1.SubscriptionConfig{Target: &edriv1.SubscriptionTarget{Push: url}}
}

func TestAClientThatDoesNotKnowHeadersCanRemoveAPush(t *testing.T) {
	t.Parallel()
	for workflow, listed := range map[string]int{"": 0, "ship": 1} {
		h := newHall(t)
		push := pushingTo("https://a.example")
		push.Target.Headers = "a.headers"
		h.Must(create("s", push, atNow()))
		next := &edriv1.SubscriptionConfig{Target: &edriv1.SubscriptionTarget{StartWorkflow: workflow, Headers: "other.headers"}}
		for _, op := range []*edriv1.Op{update("s", next), create("t", next, atNow())} {
			if got := code(h.Do(op)); got != string(event.CodeInvalid) {
				t.Errorf("%v: got %q, want invalid", op, got)
			}
		}
		next.Target.Headers = push.Target.Headers
		h.Must(update("s", next))
		if got := h.rows(rows.KindTarget); got != listed {
			t.Errorf("with the workflow %q: got %d targets, want %d", workflow, got, listed)
		}
	}
}

func TestEachChangeOfATargetIsNotedAndTheirNumberIsBounded(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	for i, step := range []struct {
		op     *edriv1.Op
		noted  bool
		listed int
	}{
		{create("s", of("a"), atNow()), false, 0},
		{pauseOf("s", true, ""), false, 0},
		{update("s", pushingTo("")), false, 0},
		{update("s", pushingTo("https://a.example")), true, 1},
		{update("s", of("b")), true, 1},
		{pauseOf("s", false, ""), true, 1},
		{seekTo("s", atFirst()), true, 1},
		{update("s", pushingTo("")), true, 0},
		{create("t", pushingTo("https://a.example"), atNow()), true, 1},
		{remove("s"), false, 1},
		{remove("t"), true, 0},
	} {
		h.witness.notes = nil
		h.Must(step.op)
		noted := slices.ContainsFunc(h.witness.notes, func(n any) bool { _, ok := n.(note.Target); return ok })
		if listed := h.rows(rows.KindTarget); noted != step.noted || listed != step.listed {
			t.Errorf("step %d: noted %v with %d listed, want %v and %d", i, noted, listed, step.noted, step.listed)
		}
	}
	var all []*edriv1.Op
	for i := range deliveries.MaxTargets {
		all = append(all, create(fmt.Sprint(i), pushingTo("https://a.example"), atNow()))
	}
	if got := code(h.Do(all...)); got != "" {
		t.Fatal(got)
	}
	more := create("more", pushingTo("https://a.example"), atNow())
	if got := code(h.Do(more)); got != string(event.CodeQuotaExceeded) {
		t.Errorf("one more: got %q", got)
	}
	h.Must(remove("0"))
	h.Must(more)
}

// The node that checks an update's rights may lag, and not know the target that the update keeps.
func TestAnUpdateNeedsTheRightsToTheTargetThatApplyFinds(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	h.Must(create("s", pushingTo("https://new.example"), atNow()))
	commit, err := proto.Marshal(&edriv1.Commit{Ops: []*edriv1.Op{update("s", of("salary.paid"))}})
	if err != nil {
		t.Fatal(err)
	}
	info, err := h.Machines.CheckCommit(commit, event.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	for checked, want := range map[string]event.Code{"https://old.example": event.CodeCheckFailed, "https://new.example": ""} {
		var seal core.Seal
		seal.Granted, _ = seal.Granted.Reset().With(core.Right{Verb: core.Push, Object: core.URLs, Name: checked}, func(r core.Right) bool { return r.Name == checked })
		if got := code(h.Apply(seal.Append(nil, commit, info))); got != string(want) {
			t.Errorf("with the right to %s: got %q, want %q", checked, got, want)
		}
	}
}

// While a receiver is down, the nodes hand its events back under each leader.
func TestNewLeadersCountNoAttemptsForAPush(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	config := leasing()
	config.MaxDeliver, config.Target = 2, pushingTo("https://a.example").Target
	s.subscribe("s", config)
	s.append("a", "a", "a")
	for range 5 {
		m := s.join("s", "m", 3)
		s.wait(adoptionTime + checkpointTick)
		m.gets("1 2 3")
		m.m.Leave(true)
		s.elect()
	}
	keeps := s.join("s", "keeps", 1)
	s.wait(adoptionTime)
	keeps.gets("1")
	s.elect()
	s.rejoin(keeps, "s", 0)
	other := s.join("s", "other", 3)
	s.wait(adoptionTime)
	other.gets("2 3")
	keeps.acks(1)
}
