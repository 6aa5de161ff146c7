package workflows_test

import (
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

func TestTheUnreadFailureOfABranchIsListed(t *testing.T) {
	type flow = workflows.Context
	fails := func(ctx flow) (any, error) {
		_ = workflows.Sleep(ctx, 10*time.Second)
		return nil, workflows.NewError("rejected", "no", nil)
	}
	passesOn := func(ctx flow) (any, error) { return workflows.Go(ctx, fails).Get(ctx) }
	races := func(branch func(flow) (any, error)) func(flow) {
		return func(ctx flow) {
			_, _ = workflows.First(ctx, workflows.Go(ctx, branch), workflows.After(ctx, time.Second))
		}
	}
	const quiet, listed = "completed []", "completed [] branch_failure_unread:rejected:1"
	ends := func(after string, begin func(flow)) endingCase {
		return endingCase{before: quiet, after: after, code: func(_ *inn, ctx flow, _ int) error {
			begin(ctx)
			return workflows.Sleep(ctx, time.Minute)
		}}
	}
	checkEndings(t, map[string]endingCase{
		"unread":               ends(listed, func(ctx flow) { workflows.Go(ctx, fails) }),
		"passed on":            ends(listed, func(ctx flow) { workflows.Go(ctx, passesOn) }),
		"read":                 ends(quiet, func(ctx flow) { _, _ = workflows.Go(ctx, passesOn).Get(ctx) }),
		"loser":                ends(quiet, races(fails)),
		"passed on by a loser": ends(quiet, races(passesOn)),
		"canceled": ends(quiet, func(ctx flow) {
			inner, cancel := workflows.WithCancel(ctx)
			workflows.Go(inner, fails)
			cancel()
		}),
		"failed run": {after: "failed []", code: func(_ *inn, ctx flow, _ int) error {
			workflows.Go(ctx, fails)
			_ = workflows.Sleep(ctx, time.Minute)
			return errSoldOut
		}},
	})
}
