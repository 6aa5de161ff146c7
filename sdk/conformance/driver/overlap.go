package driver

import (
	"context"
	"errors"
	"fmt"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// retryScheduled lets a schedule's run fail, and retries it. The schedule must skip a fire while that run is open.
func (p *play) retryScheduled(ctx context.Context, a action) error {
	start := workflows.Start{ID: p.id + "-scheduled", Type: a.RetryScheduled, Input: a.Input}
	spec := client.ScheduleSpec{Cron: "@yearly", Overlap: client.OverlapSkip, Action: client.ScheduleAction{Start: &start}}
	if _, err := p.client.CreateSchedule(ctx, p.id, spec); err != nil {
		return err
	}
	if _, err := p.client.PauseSchedule(ctx, p.id, "it fires only by hand"); err != nil {
		return err
	}
	if _, err := p.client.Trigger(ctx, p.id); err != nil {
		return err
	}
	if err := p.node.Finish(ctx, start.ID); err != nil {
		return err
	}
	if _, err := p.client.RetryFailedRun(ctx, client.RunID{ID: start.ID}, "", ""); err != nil {
		return fmt.Errorf("retry the scheduled run: %w", err)
	}
	fired, err := p.client.Trigger(ctx, p.id)
	if err != nil {
		return err
	}
	return errors.Join(compare("why the schedule did not fire", fired.Reason, "overlap"),
		p.node.Finish(ctx, start.ID), p.client.DeleteSchedule(ctx, p.id))
}
