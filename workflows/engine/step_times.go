package engine

import (
	"bytes"
	"time"

	"github.com/edri-io/edri/workflows"
)

// StepTimer takes the duration of an attempt at a step. Apply calls it, so it must not block.
type StepTimer func(failed bool, took time.Duration)

// timeStep reports the duration of the attempt that a record ends. The record holds both
// times, so apply reads no clock. The state does not depend on it.
func (m *Machine) timeStep(o *record) {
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
