package apply

import (
	"bytes"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// Meter holds the measurements that the state machine takes for metrics.
type Meter struct {
	// Advances counts the commits of run progress (advance_run), and Failures counts failed step attempts. The
	// replicated state does not depend on these counters.
	Advances, Failures atomic.Uint64
	// StepTimer receives the duration of each step attempt. It is set only on the leader, so that only one node reports
	// each attempt.
	StepTimer atomic.Pointer[func(failed bool, took time.Duration)]
}

// TimeStep passes the duration of a step attempt to StepTimer. o is the history event that reports the attempt's
// result. That event holds the attempt's start time and end time, so TimeStep reads no clock. The replicated state does
// not depend on the measurement.
func (m *Meter) TimeStep(o *runop.Record) {
	timer := m.StepTimer.Load()
	if timer == nil {
		return
	}
	// Workers write the JSON field "started" before the step's result. So the result, which may be large, need not be
	// parsed.
	_, text, _ := bytes.Cut(o.Data, []byte(`"started":"`))
	text, _, found := bytes.Cut(text, []byte(`"`))
	var started time.Time
	if !found || started.UnmarshalText(text) != nil || started.IsZero() {
		return
	}
	(*timer)(string(o.Kind) == run.KindStepFailed, max(time.Unix(0, o.Time).Sub(started), 0))
}
