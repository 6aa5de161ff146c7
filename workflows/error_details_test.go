package workflows

import "testing"

func TestTheLastErrorOfATimeoutIsNoLossyValue(t *testing.T) {
	t.Setenv("EDRI_STRICT_VALUES", "1")
	last := &Error{Type: "declined", signal: "paid", stack: "shop.py:7"}
	if got := timedOut(timeoutScheduleToClose, last).Message; got != timeoutScheduleToClose {
		t.Errorf("got the message %q, want %q", got, timeoutScheduleToClose)
	}
}
