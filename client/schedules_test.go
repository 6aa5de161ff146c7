package client_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// A week that is made up for has seven runs, each for its day, one after the other. They have
// one id here, so that a run of today waits for its turn between them.
func TestBackfillRunsEachDay(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	first := time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)
	tell := workflows.NewStep("tell", func(ctx context.Context, day time.Time) (struct{}, error) {
		workflows.Effects(ctx).Emit("days", "day.reported", day)
		return struct{}{}, nil
	})
	ctx, c := workerOf(t, workflows.Define("report", 1, func(ctx workflows.Context, _ struct{}) (struct{}, error) {
		day := workflows.Info(ctx).ScheduledFor
		if day.Equal(first) {
			if _, err := workflows.Signals[bool](ctx, "go").Receive(ctx); err != nil {
				return struct{}{}, err
			}
		}
		return tell.Do(ctx, day)
	}))
	_, err := c.CreateSchedule(ctx, "daily", client.ScheduleSpec{
		Cron: "@daily", Action: client.ScheduleAction{Start: &workflows.Start{Type: "report", ID: "report"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Backfill(ctx, "daily", first, first.AddDate(0, 0, 7).Add(-time.Second)); err != nil {
		t.Fatal(err)
	}
	run := client.RunID{ID: "report"}
	until(t, ctx, func() bool {
		r, err := c.Run(ctx, run, client.Linearizable)
		return err == nil && r.ScheduledFor.Equal(first)
	})
	fired, err := c.Trigger(ctx, "daily")
	if err != nil || fired.Reason != "buffered" {
		t.Errorf("triggered beside the backfill: %+v, %v", fired, err)
	}
	if err := c.SignalRun(ctx, run, workflows.Signal{Name: "go", Input: []byte("true")}); err != nil {
		t.Fatal(err)
	}
	var days []string
	until(t, ctx, func() bool {
		days = nil
		for e, err := range c.Read(ctx, client.Query{Stream: "days"}) {
			if err != nil {
				t.Fatal(err)
			}
			days = append(days, string(e.Data[1:11]))
		}
		return len(days) >= 8
	})
	want := []string{"2026-03-02", time.Now().UTC().Format(time.DateOnly), "2026-03-03", "2026-03-04", "2026-03-05", "2026-03-06", "2026-03-07", "2026-03-08"}
	if !slices.Equal(days, want) {
		t.Errorf("reports of %q, want %q", days, want)
	}
}
