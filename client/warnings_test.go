package client_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/workflows"
)

func TestDefaultsOfCronSteps(t *testing.T) {
	withBothDefaults(t, func(t *testing.T, ctx context.Context, c versioned) {
		action := client.ScheduleAction{Event: event.Event{Type: "tick"}}
		fitting := client.ScheduleSpec{Cron: "*/60 */60 */24 */31 */12 */7", Action: action}
		c.wantCodes("the largest steps", errorOf(c.CreateSchedule(ctx, "kept", fitting)), "", "")
		for i, cron := range []string{"*/61 * * * * *", "*/90 * * * *", "0 1,*/25,3 * * *", "0 0 1-9/32 * *", "0 0 * */13 *", "0 0 * * */8"} {
			spec := client.ScheduleSpec{Cron: cron, Action: action}
			c.wantCodes("create "+cron, errorOf(c.CreateSchedule(ctx, fmt.Sprint("s", i), spec)), "", event.CodeInvalid)
			c.wantCodes("preview "+cron, errorOf(c.PreviewSpec(ctx, spec, time.Now(), 1)), "", event.CodeInvalid)
		}
		excluding := client.ScheduleSpec{Cron: "@hourly", ExcludeCron: []string{"* */25 * * *"}, Action: action}
		c.wantCodes("update", errorOf(c.UpdateSchedule(ctx, "kept", 0, excluding)), "", event.CodeInvalid)
	})
}

func TestDefaultsOfLossyValues(t *testing.T) {
	type sum struct{ cents int }
	it := workflows.Define("it", 1, func(workflows.Context, sum) (int, error) { return 0, nil })
	signal := workflows.NewSignal[sum]("s")
	withBothDefaults(t, func(t *testing.T, ctx context.Context, c versioned) {
		c.wantCodes("a whole value", errorOf(it.Start(ctx, c.Client, sum{}, workflows.StartOptions{ID: "r"})), "", "")
		message, _ := signal.Message(sum{70})
		start := workflows.Start{ID: "r", Type: "it", Conflict: workflows.ConflictUse, Signal: &message}
		for what, err := range map[string]error{
			"Start":       errorOf(it.Start(ctx, c.Client, sum{70})),
			"Send":        signal.Send(ctx, c.Client, "r", sum{70}),
			"StartRunOp":  errorOf(c.Commit(ctx, client.StartRunOp(start))),
			"SignalRunOp": errorOf(c.Commit(ctx, client.SignalRunOp(client.RunID{ID: "r"}, message))),
		} {
			c.wantCodes(what, err, "", event.CodeInvalid)
			if c.declared && !errors.As(err, new(lossless.Refused)) {
				t.Errorf("%s: a step would retry after %v", what, err)
			}
		}
		c.wantCodes("a query", errorOf(workflows.NewQuery[sum, int]("q").Send(ctx, c.Client, "none", sum{70})), event.CodeNotFound, event.CodeInvalid)
	})
}
