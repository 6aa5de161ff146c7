package main

import (
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/ui/explain"
)

func TestTheCheckPassesOnlyIfItSeesNoAlarm(t *testing.T) {
	t.Parallel()
	healthy := client.Status{Ready: true, Term: 2}
	for _, c := range []struct {
		other client.Status
		want  int
	}{
		{healthy, exitOK},
		{client.Status{Ready: true, Term: 2, Alarms: []string{"the clock of n2 is off by 1s"}}, exitAlarm},
		{client.Status{Term: 2}, exitAlarm},
		{client.Status{Ready: true}, exitError}, // the caller may not read it
	} {
		if got := exitCode(t.Context(), checkNodes([]explain.Node{{Status: healthy}, {Status: c.other}})); got != c.want {
			t.Errorf("with %+v the exit code is %d, want %d", c.other, got, c.want)
		}
	}
}
