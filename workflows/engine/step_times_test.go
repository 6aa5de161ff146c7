package engine

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

func TestTheLeaderTimesStepsByTheirRecords(t *testing.T) {
	o := setupOffice(t)
	var failed bool
	var took time.Duration
	o.engine.TimeStep = func(f bool, d time.Duration) { failed, took = f, d }
	leader, err := o.engine.Begin(o)
	if err != nil {
		t.Fatal(err)
	}
	const timed = `{"name":"\"started\":\"","started":"1970-01-01T00:00:08.5Z","result":{"started":"1970-01-01T00:00:01Z"}}`
	var r *runop.Record
	for _, c := range []struct{ kind, data, want string }{
		{run.KindStepCompleted, `{"seq":1}`, "false -1ns"},
		{run.KindStepCompleted, `{"started":"soon"}`, "false -1ns"},
		{run.KindStepCompleted, `{"started":"0001-01-01T00:00:00Z"}`, "false -1ns"},
		{run.KindStepCompleted, `{"started":"1970-01-01T00:00:11Z"}`, "false 0s"},
		{run.KindStepCompleted, timed, "false 1.5s"},
		{run.KindStepFailed, timed, "true 1.5s"},
	} {
		r, took = &runop.Record{Kind: []byte(c.kind), Data: []byte(c.data), Time: int64(10 * time.Second)}, -1
		o.engine.applier.Meter.TimeStep(r)
		equal(t, c.data, fmt.Sprint(failed, took), c.want)
	}
	equal(t, "allocations", testing.AllocsPerRun(100, func() { o.engine.applier.Meter.TimeStep(r) }), 0)
	leader.End()
	took = -1
	o.engine.applier.Meter.TimeStep(r)
	equal(t, "duration on a follower", took, -1)
}
