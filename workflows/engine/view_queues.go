package engine

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/queues"
)

// Queues returns the status of all queues, sorted by name. It leaves out the figures for each key within a queue.
func Queues(v *core.View) (list []run.QueueStatus, _ error) {
	return queues.List(v)
}

// QueueOf returns the status of a queue and of one key in it. Keys divide a queue's work, for example by customer. If
// no key is given, the result includes the busiest keys.
func QueueOf(v *core.View, name, key string) (run.QueueStatus, error) {
	return queues.Describe(v, name, key)
}

// PermitsOf returns the permits that a run and its steps have or wait for. A permit is a queue's permission to execute.
func PermitsOf(v *core.View, number uint64, now int64) (list []run.Permit, _ error) {
	return queues.PermitsOfRun(v, number, now)
}
