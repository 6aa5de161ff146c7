package host

import (
	"fmt"
	"time"

	"github.com/edri-io/edri/internal/worker/foreign"
)

// A step that succeeds after a timeout of the code has done work that its run cannot compensate. A person must look.

// lateAlarmLasts counts from a workflow's last such step.
const lateAlarmLasts = time.Hour

// Alarms are those of the node in which a host runs.
type Alarms interface {
	WorkflowAlarm(subject, workflow, what string)
	ClearAlarm(subject string)
}

// SucceededLate implements foreign.Run.
func (r *heldRun) SucceededLate(a *foreign.Attempt) {
	h, workflow := r.c.host, r.workflow.Type
	h.logger.Error("an abandoned step has succeeded; undo its work if the run has not", "run", r.id, "workflow", workflow, "step", a.Name, "effect_id", a.EffectID)
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.Alarms == nil || h.closed {
		return
	}
	subject := "abandoned step of " + workflow
	text := fmt.Sprintf("an abandoned step of workflow %s has succeeded, and its run does not know that; the node's log names the run", workflow)
	h.Alarms.WorkflowAlarm(subject, workflow, text)
	if timer := h.lateAlarms[subject]; timer != nil {
		timer.Reset(lateAlarmLasts)
		return
	}
	h.lateAlarms[subject] = time.AfterFunc(lateAlarmLasts, func() { h.Alarms.ClearAlarm(subject) })
}
