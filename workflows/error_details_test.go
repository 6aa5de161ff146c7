package workflows

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
)

func TestTheLastErrorOfATimeoutIsNoLossyValue(t *testing.T) {
	last := &Error{Type: "declined", signal: "paid", stack: "shop.py:7"}
	if got := timedOut(timeoutScheduleToClose, last).Message; got != timeoutScheduleToClose {
		t.Errorf("got the message %q, want %q", got, timeoutScheduleToClose)
	}
}

func TestDroppedDetailsOfAnErrorAreLogged(t *testing.T) {
	var logged bytes.Buffer
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&logged, nil)))
	e := toError(NewError("declined", "no", strings.Repeat("x", maxDetails)))
	if e.Details != nil || !strings.Contains(logged.String(), "type=declined") {
		t.Errorf("got %d bytes of details, and the log %q", len(e.Details), &logged)
	}
}
