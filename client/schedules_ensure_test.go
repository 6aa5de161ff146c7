package client_test

import (
	"context"
	"sync"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

func declareNightly(ctx context.Context, c *client.Client) error {
	_, err := c.EnsureSchedule(ctx, "nightly", client.ScheduleSpec{
		Cron:   "@daily",
		Action: client.ScheduleAction{Start: &workflows.Start{Type: "report"}},
	})
	return err
}

func TestAScheduleIsDeclaredAtEachStart(t *testing.T) {
	t.Parallel()
	ctx, c := workerOf(t, workflows.Define("report", 1, func(workflows.Context, struct{}) (int, error) { return 0, nil }))
	var processes sync.WaitGroup
	for range 8 {
		processes.Go(func() {
			if err := declareNightly(ctx, c); err != nil {
				t.Error(err)
			}
		})
	}
	processes.Wait()
	paused, err := c.PauseSchedule(ctx, "nightly", "")
	if err != nil {
		t.Fatal(err)
	}
	spec := client.ScheduleSpec{Cron: "@daily", Action: client.ScheduleAction{Start: &workflows.Start{Type: "report"}}}
	if s, err := c.EnsureSchedule(ctx, "nightly", spec); err != nil || s.Revision != paused.Revision {
		t.Errorf("an equal spec: got revision %d, %v; want %d", s.Revision, err, paused.Revision)
	}
	spec.Cron = "@hourly"
	if s, err := c.EnsureSchedule(ctx, "nightly", spec); err != nil || s.Spec.Cron != "@hourly" || !s.Paused || s.Incarnation != paused.Incarnation {
		t.Errorf("another spec: got %+v, %v", s, err)
	}
}
