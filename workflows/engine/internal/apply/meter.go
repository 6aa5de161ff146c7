package apply

import (
	"bytes"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// Meter has the figures that apply reports for metrics.
type Meter struct {
	// Advances counts executed advances, and Failures counts failed step attempts. The state does not depend on them.
	Advances, Failures atomic.Uint64
	// StepTimer is set only while the node leads, so that one node times each step.
	StepTimer atomic.Pointer[func(failed bool, took time.Duration)]
}

// TimeStep reports the duration of the attempt that a record ends. The record holds both
// times, so apply reads no clock. The state does not depend on it.
func (m *Meter) TimeStep(o *runop.Record) {
	timer := m.StepTimer.Load()
	if timer == nil {
		return
	}
	// Workers write this member before the result, which may be large and need not be parsed.
	_, text, _ := bytes.Cut(o.Data, []byte(`"started":"`))
	text, _, found := bytes.Cut(text, []byte(`"`))
	var started time.Time
	if !found || started.UnmarshalText(text) != nil || started.IsZero() {
		return
	}
	(*timer)(string(o.Kind) == workflows.KindStepFailed, max(time.Unix(0, o.Time).Sub(started), 0))
}
