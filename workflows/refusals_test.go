package workflows_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

func TestACertainMistakePausesTheRun(t *testing.T) {
	await := func(match workflows.Match) func(workflows.Context) error {
		return func(ctx workflows.Context) error {
			_, err := workflows.NextEvent(ctx, match).Get(ctx)
			return err
		}
	}
	both := event.Filter{All: []event.Filter{{Exact: map[string]string{"subject": "a"}}, {Exact: map[string]string{"subject": "b"}}}}
	mistakes := map[string]func(workflows.Context) error{
		"no wildcard":       await(workflows.Match{Type: "order.*"}),
		"no event has both": await(workflows.Match{Type: "order.paid", Filter: &both}),
		"card declined": func(workflows.Context) error {
			return errors.Join(workflows.ContinueAsNew("card declined"), errors.New("card declined"))
		},
	}
	flow := workflows.Define("it", 1, func(ctx workflows.Context, mistake string) (int, error) { return 0, mistakes[mistake](ctx) })
	inWorld(t, func(w *world) {
		for want := range mistakes {
			id := strings.ReplaceAll(want, " ", "-")
			w.start("it", id, want)
			if reason, details := w.blockedBy(id); reason != "invalid" || !strings.Contains(details, want) {
				w.Errorf("the run is paused as %s by %s, want %q", reason, details, want)
			}
		}
	}, flow)
}

func TestAStepIsNotRetriedUntilARefusalHasPassed(t *testing.T) {
	payment := managers.Append{Stream: "account", Expected: event.ExpectAny, Event: event.Event{ID: "pay-1", Type: "payment.received"}}
	for name, c := range map[string]struct {
		effects func(*managers.Effects)
		refusal string
	}{
		"a duplicate event alone": {func(e *managers.Effects) { e.Appends = append(e.Appends, payment) }, ""},
		"a duplicate event with another change": {func(e *managers.Effects) {
			e.Appends = append(e.Appends, payment)
			e.Start("sleeper", "", "")
		}, "is a duplicate"},
		"a start of an open run": {func(e *managers.Effects) { e.Start("sleeper", "s", "") }, "is under way"},
	} {
		t.Run(name, func(t *testing.T) {
			book := workflows.NewStep("book", func(ctx context.Context, _ int) (int, error) {
				c.effects(workflows.Effects(ctx))
				return 0, nil
			})
			twice := flowOf("twice", func(ctx workflows.Context) (string, error) {
				_, first := book.Do(ctx, 1)
				_, second := book.Do(ctx, 2)
				return "", errors.Join(first, second)
			})
			sleeper := flowOf("sleeper", func(ctx workflows.Context) (string, error) { return "", sleepADay(ctx) })
			inWorld(t, func(w *world) {
				w.start("twice", "r", "")
				if c.refusal == "" {
					completed[string](w, "r")
				} else if _, details := w.blockedBy("r"); !strings.Contains(details, c.refusal) {
					w.Errorf("the run is paused by %s", details)
				}
			}, twice, sleeper)
		})
	}
}
