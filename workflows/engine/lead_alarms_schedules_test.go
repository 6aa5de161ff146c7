package engine

import (
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
)

func TestAPausedRunThatHoldsUpItsScheduleIsAnAlarm(t *testing.T) {
	t.Parallel()
	for overlap, held := range map[edriv1.ScheduleSpec_Overlap]bool{
		edriv1.ScheduleSpec_BUFFER_ONE: true, edriv1.ScheduleSpec_CANCEL_OTHER: true, edriv1.ScheduleSpec_ALLOW: false,
	} {
		t.Run(overlap.String(), func(t *testing.T) {
			t.Parallel()
			o := setupOffice(t)
			o.join("w", 10)
			trigger := o.scheduled(overlap, &edriv1.StartRun{Type: "order"})
			id := "nightly/" + trigger().Id
			o.Must(pauseRun(id, true, "by a person"))
			o.expectAlarm()
			trigger()
			o.pass(heldCheckInterval)
			if !held {
				o.expectAlarm()
				return
			}
			want := "schedule nightly does not fire as long as its run " + id + "/"
			o.expectAlarm(want, "resume or terminate")
			o.elect()
			o.join("w", 10)
			o.expectAlarm(want)
			o.Must(pauseRun(id, false, ""))
			o.expectAlarm()
			o.Must(pauseRun(id, true, ""))
			o.expectAlarm(want)
			if overlap == edriv1.ScheduleSpec_CANCEL_OTHER {
				o.Must(&edriv1.Op{Op: &edriv1.Op_DeleteSchedule{DeleteSchedule: &edriv1.DeleteSchedule{Name: "nightly"}}})
				o.pass(time.Second)
				o.expectAlarm("canceled while paused")
			}
			o.Must(terminateRun(id, ""))
			o.expectAlarm()
		})
	}
}
