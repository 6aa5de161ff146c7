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

func TestACronStepBeyondItsFieldIsRefused(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		action := client.ScheduleAction{Event: event.Event{Type: "tick"}}
		fitting := client.ScheduleSpec{Cron: "*/60 */60 */24 */31 */12 */7", Action: action}
		c.wantCode("the largest steps", errorOf(c.CreateSchedule(ctx, "kept", fitting)), "")
		for i, cron := range []string{"*/61 * * * * *", "*/90 * * * *", "0 1,*/25,3 * * *", "0 0 1-9/32 * *", "0 0 * */13 *", "0 0 * * */8"} {
			spec := client.ScheduleSpec{Cron: cron, Action: action}
			c.wantCode("create "+cron, errorOf(c.CreateSchedule(ctx, fmt.Sprint("s", i), spec)), event.CodeInvalid)
			c.wantCode("preview "+cron, errorOf(c.PreviewSpec(ctx, spec, time.Now(), 1)), event.CodeInvalid)
		}
		excluding := client.ScheduleSpec{Cron: "@hourly", ExcludeCron: []string{"* */25 * * *"}, Action: action}
		c.wantCode("update", errorOf(c.UpdateSchedule(ctx, "kept", 0, excluding)), event.CodeInvalid)
	})
}

func TestLossyValuesAreRefused(t *testing.T) {
	type sum struct{ cents int }
	it := workflows.Define("it", 1, func(workflows.Context, sum) (int, error) { return 0, nil })
	signal := workflows.NewSignal[sum]("s")
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		c.wantCode("a whole value", errorOf(it.Start(ctx, c.Client, sum{}, workflows.StartOptions{ID: "r"})), "")
		message, _ := signal.Message(sum{70})
		start := workflows.Start{ID: "r", Type: "it", Conflict: workflows.ConflictUse, Signal: &message}
		for what, err := range map[string]error{
			"Start":       errorOf(it.Start(ctx, c.Client, sum{70})),
			"Send":        signal.Send(ctx, c.Client, "r", sum{70}),
			"StartRunOp":  errorOf(c.Commit(ctx, client.StartRunOp(start))),
			"SignalRunOp": errorOf(c.Commit(ctx, client.SignalRunOp(client.RunID{ID: "r"}, message))),
		} {
			c.wantCode(what, err, event.CodeInvalid)
			if !errors.As(err, new(lossless.Refused)) {
				t.Errorf("%s: a step would retry after %v", what, err)
			}
		}
		c.wantCode("a query", errorOf(workflows.NewQuery[sum, int]("q").Send(ctx, c.Client, "none", sum{70})), event.CodeInvalid)
	})
}
