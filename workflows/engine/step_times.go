package engine

import (
	"bytes"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/workflows"
)

// meter has the figures that apply reports for metrics.
type meter struct {
	// For people; nothing depends on them: advances that were executed, and attempts at steps
	// that these say have failed.
	advances, failures atomic.Uint64
	// stepTimer is set only while the node leads, so that one node times each step.
	stepTimer atomic.Pointer[func(failed bool, took time.Duration)]
}

// timeStep reports the duration of the attempt that a record ends. The record holds both
// times, so apply reads no clock. The state does not depend on it.
func (m *meter) timeStep(o *record) {
	timer := m.stepTimer.Load()
	if timer == nil {
		return
	}
	// Workers write this member before the result, which may be large and need not be parsed.
	_, text, _ := bytes.Cut(o.data, []byte(`"started":"`))
	text, _, found := bytes.Cut(text, []byte(`"`))
	var started time.Time
	if !found || started.UnmarshalText(text) != nil || started.IsZero() {
		return
	}
	(*timer)(string(o.kind) == workflows.KindStepFailed, max(time.Unix(0, o.time).Sub(started), 0))
}
