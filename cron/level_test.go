package cron

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/timers"
)

// Specs that a node of feature level 1 cannot read wait until there is no such node.
func TestLevelsOfSpecs(t *testing.T) {
	t.Parallel()
	m := NewMachine(timers.New(), nil, nil).StateMachine()
	for _, c := range []struct {
		spec *edriv1.ScheduleSpec
		want uint32
	}{
		{&edriv1.ScheduleSpec{Every: int64(time.Hour)}, 1},
		{&edriv1.ScheduleSpec{Cron: "0 7 * * 1-5"}, 1},
		{&edriv1.ScheduleSpec{Cron: "@daily"}, 1},
		{&edriv1.ScheduleSpec{Cron: "0 7 * * 7"}, 2},
		{&edriv1.ScheduleSpec{Cron: "0 7\t* * *"}, 2},
		{&edriv1.ScheduleSpec{Cron: "0 7 * * *", ExcludeCron: []string{"* * * * 1", "* * * * sat-sun"}}, 2},
	} {
		c.spec.Action = appendTo("ticks")
		for op, message := range map[uint32]proto.Message{ops.CreateSchedule: create("a", c.spec).GetCreateSchedule(), ops.UpdateSchedule: update("a", c.spec).GetUpdateSchedule()} {
			body, err := proto.Marshal(message)
			if err != nil {
				t.Fatal(err)
			}
			if got := m.Level(op, body); got != c.want {
				t.Errorf("operation %d with %v: level %d, want %d", op, c.spec, got, c.want)
			}
		}
	}
}
