package machine

import (
	"errors"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/worker/foreign"
)

func TestTheLastErrorOfATimeoutIsNoLossyValue(t *testing.T) {
	last := &run.Error{Type: "declined"}
	*run.NotesOf(last) = run.Notes{Signal: "paid", Stack: "shop.py:7"}
	if got := NewTimeout(TimeoutScheduleToClose, last).Message; got != TimeoutScheduleToClose {
		t.Errorf("got the message %q, want %q", got, TimeoutScheduleToClose)
	}
}

func TestAnErrorSaysThatItsDetailsWereTooLarge(t *testing.T) {
	large := NewError("declined", "no", strings.Repeat("x", run.MaxDetails))
	const want = "no (its details are incomplete: 262146 bytes are more than 262144)"
	for name, err := range map[string]error{
		"plain": large, "final": run.Final(large), "from an SDK": ErrorOf(&foreign.Error{Type: large.Type, Message: large.Message, Details: large.Details}),
	} {
		if e := run.ToRecorded(run.ToRecorded(err)); e.Type != "declined" || e.Message != want || e.Details != nil {
			t.Errorf("%s: got %q with %d bytes of details", name, e, len(e.Details))
		}
	}
	// An error that stays in the workflow's code keeps its message, because each replay creates it again.
	e := run.ToError(large)
	if err := e.Decode(new(string)); e.Message != "no" || !errors.Is(err, &run.Error{Type: run.ErrorTooLarge}) {
		t.Errorf("got %q, and Decode returns %v", e, err)
	}
}
