package saferules

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/crontab"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// checkSchedule refuses a definition that would fire more or less often than its author means.
func checkSchedule(op uint32, body []byte, stored Stored) error {
	name := string(wire.Find(body, definitionName).Bytes)
	var was []byte
	var fired uint64
	if op == ops.UpdateSchedule {
		was, fired = stored.Schedule(name)
	} else if err := checkNewName("schedule", name); err != nil {
		return err
	}
	spec, before := decodeSpec(wire.Find(body, scheduleSpec).Bytes), decodeSpec(was)
	if err := CheckCronSteps(spec, before); err != nil {
		return err
	}
	if reason := skipsFires(spec); reason != "" && reason != skipsFires(before) {
		return event.Errorf(event.CodeInvalid, "%s, so the overlap policy would skip fires; choose the overlap policy that buffers all fires", reason)
	}
	isChanged := spec.GetLimit() != 0 && spec.GetLimit() != before.GetLimit()
	if fired > 0 && isChanged && wire.Find(body, scheduleLimitCounts).Value == 0 {
		return event.Errorf(event.CodeInvalid, "schedule %s has fired %s, so the new limit %d can mean two things; "+
			"set limit_counts (--limit-counts) to in_all if the limit includes these fires, or to from_now for %[3]d more fires",
			name, plural.Count(int(fired), "time"), spec.GetLimit())
	}
	return nil
}

// skipsFires names a setting that makes a schedule due while its previous run or request is in progress, if the overlap
// policy then skips fires.
func skipsFires(spec *edriv1.ScheduleSpec) string {
	lasts := spec.GetAction().GetStart() != nil || spec.GetAction().GetRequest() != nil
	switch overlap := spec.GetOverlap(); {
	case !lasts || spec.At != 0 || overlap == edriv1.ScheduleSpec_BUFFER_ALL || overlap == edriv1.ScheduleSpec_ALLOW:
		return ""
	case spec.CatchUp == edriv1.ScheduleSpec_ALL:
		return "the catch-up policy all fires the missed times at once"
	case spec.Every != 0 && spec.Jitter > spec.Every:
		return "the jitter is longer than the interval"
	}
	return ""
}

// completeScheduleUpdate also leaves out FROM_NOW, which is what apply does without the field at every feature level.
func completeScheduleUpdate(update []byte) []byte {
	var without []byte
	f := wire.Walk(update)
	for f.Next() {
		if f.Number != scheduleLimitCounts || f.Value != uint64(edriv1.UpdateSchedule_FROM_NOW) {
			without = f.Append(without)
		}
	}
	if f.Err() != nil {
		return update
	}
	return completeSchedule(without)
}

// decodeSpec returns nil for a malformed spec, which the scheduler's own check refuses.
func decodeSpec(encoded []byte) *edriv1.ScheduleSpec {
	spec := new(edriv1.ScheduleSpec)
	if proto.Unmarshal(encoded, spec) != nil {
		return nil
	}
	return spec
}

// CheckCronSteps refuses a step that exceeds its field, such as */90 for the minutes. It accepts the expressions that
// the schedule had before, which may be nil, so that a stored schedule stays editable.
func CheckCronSteps(spec, before *edriv1.ScheduleSpec) error {
	if spec.GetCron() != before.GetCron() {
		if err := crontab.CheckSteps(spec.GetCron()); err != nil {
			return event.Errorf(event.CodeInvalid, "cron %.255q: %v, so the schedule would fire more often; use an interval", spec.GetCron(), err)
		}
	}
	for _, expression := range spec.GetExcludeCron() {
		if err := crontab.CheckSteps(expression); err != nil && !slices.Contains(before.GetExcludeCron(), expression) {
			return event.Errorf(event.CodeInvalid, "exclude_cron %.255q: %v, so it would exclude more times; list the times", expression, err)
		}
	}
	return nil
}
