package console_test

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

func TestUnfinishedWorkAndForgottenFailuresAreSeenAndDismissed(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	oncall := h.as("oncall")
	payout := workflows.NewStep("payout", func(context.Context, int) (int, error) {
		return 0, workflows.Final(workflows.NewError("bank", "down", nil))
	})
	pay := workflows.Define("pay", 1, func(ctx workflows.Context, _ int) (int, error) {
		payout.Start(ctx, 0)
		return 0, nil
	}, workflows.Options{RetentionCount: 1})
	runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, pay)
	h.must(err)
	var worker sync.WaitGroup
	worker.Go(func() { _ = runner.Run(t.Context(), h.client) })
	t.Cleanup(worker.Wait)
	for _, id := range []string{"first", "second"} {
		_, err := pay.Start(t.Context(), h.client, 0, workflows.StartOptions{ID: id})
		h.must(err)
		oncall.await("run?id="+id, "step payout has failed, and the code has not read its error")
	}
	oncall.await("", "retention has deleted 1 unresolved run")
	oncall.await("failures", "Runs with unfinished work")
	oncall.pressOn("failures", "forgotten.dismiss", "Dismiss 1 forgotten failure of pay")
	oncall.pressOn("failures", "runs.dismiss", "1 run of pay")
	oncall.await("failures", "Nothing fails")
	if strings.Contains(oncall.get("failures").Body, "Forgotten failures") {
		t.Error("the count is still shown")
	}
}
