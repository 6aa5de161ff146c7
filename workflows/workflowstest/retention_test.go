package workflowstest_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

const thirtyDays = 30 * 24 * time.Hour

var monthly = workflows.Define("monthly", 1, func(ctx workflows.Context, left int) (string, error) {
	if err := workflows.Sleep(ctx, thirtyDays); err != nil {
		return "", err
	}
	switch {
	case left < 0:
		return "", workflows.NewError("declined", "the card has expired", nil)
	case left > 0:
		return "", workflows.ContinueAsNew(left - 1)
	}
	return "over", nil
})

func TestAResultOutlivesTheRetentionOfItsRun(t *testing.T) {
	t.Parallel()
	workflowstest.Test(t, func(ctx context.Context, c *workflowstest.Cluster) {
		start := func(id string, left int) workflows.RunOf[string] {
			run, err := monthly.Start(ctx, c, left, workflows.StartOptions{ID: id})
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(4 * thirtyDays)
			if _, err := c.Look(id); event.CodeOf(err) != event.CodeNotFound {
				t.Errorf("retention has not deleted run %s: %v", id, err)
			}
			return run
		}
		first := start("ann", 2)
		second := start("ann", -1)
		if got, err := first.Result(ctx); got != "over" || err != nil {
			t.Errorf("first run: got %q, %v", got, err)
		}
		if _, err := second.Result(ctx); err == nil || !strings.Contains(err.Error(), "the card has expired") {
			t.Errorf("second run: got %v", err)
		}
		if r, err := c.Wait(ctx, "ann"); err != nil || r.Status != workflows.Failed || r.Err.Type != "declined" {
			t.Errorf("latest run: got %+v, %v", r, err)
		}
		if _, err := c.Wait(ctx, "bob"); event.CodeOf(err) != event.CodeNotFound {
			t.Errorf("a run that never was: got %v", err)
		}
	}, monthly)
}

func TestMaxTimeLetsARunLiveForYears(t *testing.T) {
	t.Parallel()
	if _, err := workflowstest.Execute(t, monthly, 36); err == nil || !strings.Contains(err.Error(), "Config.MaxTime") {
		t.Errorf("without MaxTime: got %v", err)
	}
	if got, err := workflowstest.ExecuteWith(t, workflowstest.Config{MaxTime: 40 * thirtyDays}, monthly, 36); got != "over" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestTheFinalReplayIncludesDeletedRuns(t *testing.T) {
	t.Parallel()
	charge := workflows.NewStep("charge", func(_ context.Context, amount int) (int, error) { return amount, nil })
	calls := 0
	careless := workflows.Define("careless", 1, func(ctx workflows.Context, first bool) (int, error) {
		if !first {
			return 0, workflows.Sleep(ctx, 3*thirtyDays)
		}
		calls++
		if _, err := charge.Do(ctx, calls); err != nil {
			return 0, err
		}
		return 0, workflows.ContinueAsNew(false)
	})
	_, err := workflowstest.Execute(t, careless, true)
	if _, ok := errors.AsType[*workflows.Divergence](err); !ok {
		t.Errorf("got %v, want a divergence", err)
	}
}
