package workflows

import (
	"slices"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// withdrawTime is how long a task at a closed gate waits for the stopping worker to withdraw it.
const withdrawTime = 5 * time.Second

// passGate holds the task back while its worker tries to move to another host. If the worker moves, the
// task is withdrawn like a task that waits for a slot. Call leave when the task has ended.
func (t *task) passGate(gate *foreign.Gate) (leave func()) {
	if t.step.once() || t.after > 0 {
		gate.Pin()
	}
	if gate.Enter() {
		return gate.Leave
	}
	if t.isMovable() {
		_ = timing.Sleep(t.ctx, withdrawTime) // acquire notices the withdrawal
	}
	return func() {}
}

// pinBeforeStart keeps the worker at its host before the start of an at-most-once step is recorded, because the
// step must then run here. If the worker is already moving, the run drains and leaves the step to the next host.
func (r *live) pinBeforeStart() {
	if r.h.gate == nil || !slices.ContainsFunc(r.m.out, isStart) {
		return
	}
	r.h.gate.Pin()
	if r.h.gate.IsClosed() {
		r.drain()
	}
}
