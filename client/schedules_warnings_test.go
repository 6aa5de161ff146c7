package client

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/base/warnings"
)

func TestAScheduleThatDoesNotFireIsLogged(t *testing.T) {
	was := &edriv1.Schedule{Fired: 2, Spec: &edriv1.ScheduleSpec{Limit: 2}}
	for want, spec := range map[string]ScheduleSpec{
		"":            {Limit: 3},
		"has reached": {Limit: 2},
		"has passed":  {End: time.Unix(1, 0)},
	} {
		var logged strings.Builder
		c := &Client{urgent: warnings.Reporter{Logger: slog.New(slog.NewTextHandler(&logged, nil))}}
		c.checkSchedule("s", spec, was)
		if got := logged.String(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
