package cluster

import (
	"errors"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/server/explain"
)

func TestTheCheckPassesOnlyIfItSeesNoAlarm(t *testing.T) {
	t.Parallel()
	healthy := client.Status{Ready: true, Term: 2}
	for _, c := range []struct {
		other            client.Status
		fails, unhealthy bool
	}{
		{healthy, false, false},
		{client.Status{Ready: true, Term: 2, Alarms: []string{"the clock of n2 is off by 1s"}}, true, true},
		{client.Status{Term: 2}, true, true},
		{client.Status{Ready: true}, true, false}, // the caller may not read it
	} {
		err := checkNodes([]explain.Node{{Status: healthy}, {Status: c.other}})
		if (err != nil) != c.fails || errors.Is(err, app.ErrUnhealthy) != c.unhealthy {
			t.Errorf("with %+v got %v; want an error: %v, want ErrUnhealthy: %v", c.other, err, c.fails, c.unhealthy)
		}
	}
}
