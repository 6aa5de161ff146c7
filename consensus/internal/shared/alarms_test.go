package shared

import (
	"log/slog"
	"testing"
)

func TestAlarmsHoldUntilTheyAreCleared(t *testing.T) {
	t.Parallel()
	a := newAlarms(slog.New(slog.DiscardHandler))
	a.Raise("clock of b", "off by 1s")
	a.Raise("clock of a", "off by 2s")
	a.Raise("clock of a", "off by 3s")
	a.Raise("space", "full")
	if got, _ := a.List(); len(got) != 3 || got[0] != "off by 3s" || got[1] != "off by 1s" {
		t.Errorf("alarms are %q", got)
	}
	a.ClearOthers("clock of ", []string{"clock of b"})
	a.Clear("space")
	if got, _ := a.List(); len(got) != 1 || got[0] != "off by 1s" {
		t.Errorf("alarms are %q", got)
	}
}
