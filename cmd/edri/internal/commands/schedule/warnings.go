package schedule

import (
	"fmt"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/ui/explain"
)

// lastDayWarnings warns if the end of a range is a date without a time, which leaves out most of that day.
func lastDayWarnings(flag, text string) []string {
	if _, err := time.Parse(time.DateOnly, text); err != nil {
		return nil
	}
	return []string{fmt.Sprintf("--%s %s means 00:00, so later times on that day do not fire; to include them, write %[2]sT23:59:59", flag, text)}
}

// zoneWarnings warns if a backfill's flag, which was read as parsed, is a different time in the schedule's zone.
func zoneWarnings(flag, text string, parsed time.Time, zone string) []string {
	if _, err := event.ParseDuration(text); err == nil {
		return nil
	}
	location, err := time.LoadLocation(zone)
	if err != nil {
		return nil
	}
	local, err := flagvalue.ParseAheadIn(flag, text, parsed, zone)
	if err != nil || local.Equal(parsed) {
		return nil
	}
	return []string{fmt.Sprintf("--%s %s is read as UTC, but the schedule's zone is %s; for that zone, write %s",
		flag, text, zone, local.In(location).Format(time.RFC3339))}
}

// replacedWarnings warns if an update has replaced a whole action, although its flags name only a part of the action.
func replacedWarnings(was, is client.ScheduleAction, put bool) []string {
	switch {
	case was.Start != nil && is.Start != nil && was.Start.Type != is.Start.Type:
		return []string{"a different workflow replaces the whole action: the previous input, run id, priority, timeout and other run settings are not kept"}
	case put && was.Keys != nil && is.Keys != nil:
		return []string{explain.Printable(fmt.Sprintf(
			"--put replaces the whole action, including its bucket, TTL and conditions: it was %v, and is now %v", was.Keys.Then, is.Keys.Then))}
	}
	return nil
}
