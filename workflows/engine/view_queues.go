package engine

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/queues"
)

// Queues returns all queues in the order of their names, without their keys.
func Queues(v *core.View) (list []workflows.QueueStatus, _ error) {
	return queues.List(v)
}

// QueueOf returns the status of a queue and of the given key. If key is empty, it includes the busiest keys.
func QueueOf(v *core.View, name, key string) (workflows.QueueStatus, error) {
	return queues.Describe(v, name, key)
}

// PermitsOf returns the permits that a run and its steps have or wait for.
func PermitsOf(v *core.View, number uint64, now int64) (list []workflows.Permit, _ error) {
	return queues.PermitsOfRun(v, number, now)
}
