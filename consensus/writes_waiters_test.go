package consensus

import (
	"testing"
	"time"

	"github.com/edri-io/edri/consensus/internal/proposer"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

type told struct {
	index  int
	result string
	code   event.Code
}

func collect(list *[]told) Done {
	return func(i int, result []byte, err *event.Error) {
		t := told{index: i, result: string(result)}
		if err != nil {
			t.code = err.Code
		}
		*list = append(*list, t)
	}
}

func TestWaitersAreAnsweredOnce(t *testing.T) {
	t.Parallel()
	w := newWaiters()
	var list []told
	s := w.add(3, time.Now().Add(time.Minute), collect(&list))
	other := newWaiters().add(1, time.Now(), collect(&list))
	w.Resolve([]core.Outcome{
		{Waiter: other.first, Result: []byte("of another node")},
		{Waiter: s.first + 1, Result: []byte("one")},
	}, 1)
	w.Resolve([]core.Outcome{{Waiter: s.first + 1, Result: []byte("again")}}, 1)
	s.Refused(1, event.Errorf(event.CodeNotLeader, "late"))
	s.Refused(0, event.Errorf(event.CodeNotLeader, "refused"))
	w.close()
	w.expire(time.Now().Add(time.Hour))
	want := []told{{1, "one", ""}, {0, "", event.CodeNotLeader}, {2, "", event.CodeOutcomeUnknown}}
	if len(list) != len(want) {
		t.Fatalf("got %v, want %v", list, want)
	}
	for i := range want {
		if list[i] != want[i] {
			t.Errorf("answer %d: got %v, want %v", i, list[i], want[i])
		}
	}
	if w.add(1, time.Now(), collect(&list)) != nil {
		t.Error("a closed registry took a submission")
	}
}

// A commit whose entry's fate Raft does not know is neither failed nor done.
func TestWaitersPastTheirDeadlineHaveAnUnknownOutcome(t *testing.T) {
	t.Parallel()
	w := newWaiters()
	var list []told
	now := time.Now()
	w.add(1, now.Add(time.Second), collect(&list))
	w.add(1, now.Add(3*time.Second), collect(&list))
	w.expire(now)
	if len(list) != 0 {
		t.Fatalf("before any deadline: %v", list)
	}
	w.expire(now.Add(2 * time.Second))
	if len(list) != 1 || list[0].code != event.CodeOutcomeUnknown {
		t.Errorf("past the first deadline: got %v, want one outcome_unknown", list)
	}
	if len(w.byID) != 1 {
		t.Errorf("%d commits are still remembered, want 1", len(w.byID))
	}
}

// An entry of a later term ends the wait for commits that only an earlier leader could have
// proposed. Where that is not certain, nobody is told that they failed.
func TestALaterTermAnswersWhatItsLeaderCannotHave(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name              string
		skips             bool
		plain, repeatable event.Code
	}{
		{"the log lacks it", false, event.CodeUnavailable, event.CodeUnavailable},
		{"a snapshot may have it", true, event.CodeOutcomeUnknown, event.CodeOutcomeUnknown},
	} {
		w := newWaiters()
		var list []told
		s := w.add(4, time.Now().Add(time.Minute), collect(&list))
		if !s.handTo(3, []proposer.Queued{{Index: 0}, {Index: 1, Repeatable: true}, {Index: 2}, {Index: 3}}) {
			t.Fatalf("%s: refused", test.name)
		}
		later := w.add(1, time.Now().Add(time.Minute), collect(&list))
		later.handTo(4, []proposer.Queued{{Index: 0}})
		w.Resolve([]core.Outcome{{Waiter: s.first + 2, Result: []byte("earlier")}}, 3)
		if test.skips {
			w.Skip()
		}
		w.Resolve([]core.Outcome{{Waiter: s.first + 3, Result: []byte("in the same batch")}}, 4)
		got := map[int]event.Code{}
		for _, answer := range list {
			got[answer.index] = answer.code
		}
		if got[0] != test.plain || got[1] != test.repeatable || got[2] != "" || got[3] != "" {
			t.Errorf("%s: got %v, want %q and %q", test.name, got, test.plain, test.repeatable)
		}
		if !later.handTo(4, nil) || later.handTo(3, nil) {
			t.Errorf("%s: commits may go to the leader of term 4 alone", test.name)
		}
	}
}
