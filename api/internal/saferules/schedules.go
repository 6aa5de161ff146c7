package saferules

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/crontab"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// StoredSchedule returns the encoded edri.v1.ScheduleSpec of a schedule, or nil if the node does not know it.
type StoredSchedule func(name string) []byte

func definesSchedule(op uint32) bool { return op == ops.CreateSchedule || op == ops.UpdateSchedule }

// checkSchedules calls CheckCronSteps for each schedule that a commit defines.
func checkSchedules(commit []byte, stored StoredSchedule) error {
	for f := wire.Walk(commit); f.Next(); {
		op := wire.Walk(f.Bytes)
		if f.Number != commitOps || !op.Next() || !definesSchedule(op.Number) {
			continue
		}
		var before []byte
		if op.Number == ops.UpdateSchedule {
			before = stored(string(wire.Find(op.Bytes, scheduleName).Bytes))
		}
		if err := CheckCronSteps(decodeSpec(wire.Find(op.Bytes, scheduleSpec).Bytes), decodeSpec(before)); err != nil {
			return err
		}
	}
	return nil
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
