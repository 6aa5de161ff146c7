package consoletest

import (
	"fmt"

	"github.com/edri-io/edri/workflows"
)

// fillQueues leaves runs that wait in the paused queue exports, and the idle queue bank.
func (s *Scene) fillQueues() {
	s.ok(s.client.Define(s.ctx, workflows.Definition{
		Name: "export", Version: 1, Attributes: map[string]workflows.AttributeType{"tenant": workflows.TypeString},
		Queue: workflows.NewQueue("exports", workflows.Limits{AtOnce: 50, AtOncePerKey: 1}), KeyAttribute: "tenant",
	}))
	s.ok(s.client.PauseQueue(s.ctx, "exports"))
	for i, tenant := range []string{"north", "north", HostileName} {
		s.ok(s.client.StartRun(s.ctx, workflows.Start{ID: fmt.Sprint("export-", i), Type: "export", Attributes: map[string]any{"tenant": tenant}}))
	}
	s.ok(s.client.SetQueue(s.ctx, "bank", workflows.Limits{Rate: 100}))
	s.ok(s.client.SetQueueKey(s.ctx, HostileName, HostileName, workflows.KeyLimits{Weight: 3}))
	s.show("queues", "queue?name=bank", "queue?name=exports")
	s.showHostile("queue?name=")
}
