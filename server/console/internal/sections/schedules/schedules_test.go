package schedules

import (
	"testing"
	"time"

	"github.com/edri-io/edri/client"
)

func TestAScheduleSaysItsTimesInWords(t *testing.T) {
	t.Parallel()
	for want, spec := range map[string]client.ScheduleSpec{
		"At 07:00 on Monday to Friday (Europe/Berlin)": {Cron: "0 7 * * 1-5", Zone: "Europe/Berlin"},
		"Every hour (UTC), with exceptions":            {Cron: "@hourly", ExcludeDates: []string{"2026-12-24"}},
		"Every 90 minutes":                             {Every: 90 * time.Minute},
		"Every day":                                    {Every: 24 * time.Hour},
		"Once, at 2026-12-18 10:00:00Z":                {At: time.Date(2026, 12, 18, 10, 0, 0, 0, time.UTC)},
	} {
		if got := newScheduleRow(client.Schedule{Spec: spec}).When; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
