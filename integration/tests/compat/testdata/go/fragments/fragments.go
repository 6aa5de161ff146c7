// Package fragments has the Go blocks of the last release's guides that the release keeps in tests of private code.
// The stage compiles them with today's packages.
package fragments

import (
	"context"
	"encoding/json"
	"iter"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
	"github.com/edri-io/edri/workflows"
)

// docs/guides/schedules.md

func ensureSchedule(ctx context.Context, c *client.Client) error {
	_, err := c.EnsureSchedule(ctx, "nightly", client.ScheduleSpec{
		Cron:   "@daily",
		Action: client.ScheduleAction{Start: &workflows.Start{Type: "report"}},
	})
	return err
}

// docs/guides/workflows/output.md

var answerStep = workflows.NewStep("answer", func(ctx context.Context, question string) (string, error) {
	tokens := []string{"You ", "asked: ", question}
	for _, token := range tokens {
		if err := workflows.Output(ctx, token); err != nil {
			return "", err
		}
	}
	return strings.Join(tokens, ""), nil
})

func readOutput(ctx context.Context, c *client.Client, run client.RunID) (map[string][]json.RawMessage, error) {
	items := map[string][]json.RawMessage{}
	for part, err := range c.Output(ctx, run, "") {
		if err != nil {
			return nil, err
		}
		if part.Replaces {
			items[part.Call] = nil
		}
		items[part.Call] = append(items[part.Call], part.Items...)
	}
	return items, nil
}

// docs/guides/workflows/run-events.md

func recordFailures(ctx context.Context, c *client.Client) error {
	m, err := managers.New("failures", managers.Config{
		Defaults:     "0.7",
		Subscription: event.Subscription{StreamPrefix: "run/", OrderingKey: event.OrderByStream},
	})
	if err != nil {
		return err
	}
	for _, typ := range workflows.RunEventTypes() {
		managers.Handle(m, typ, func(_ context.Context, e event.Event) (managers.Effects, error) {
			change, err := workflows.ParseRunEvent(e)
			if err != nil || change.Kind != workflows.KindFailed {
				return managers.Effects{}, err
			}
			return managers.Emit("failures", "run.failed", change.Run.ID), nil
		})
	}
	return m.Run(ctx, c)
}

// docs/guides/delivery/tunnels.md

var Chat = schema.Tunnel[string, string]("chat.session")

func answer(ctx context.Context, t *managers.Tunnel[string, string]) error {
	for question, err := range t.Receive() {
		if err != nil {
			return err
		}
		for word := range strings.SplitAfterSeq("You asked: "+question, " ") {
			if err := t.Send(word); err != nil {
				return err
			}
		}
		if err := t.Commit(managers.Emit("questions", "chat.answered", question), "\n"); err != nil {
			return err
		}
	}
	return nil
}

// docs/go/testing.md

// Events is the client in the program, and the test cluster in a test.
var Events interface {
	Read(context.Context, client.Query) iter.Seq2[event.Recorded, error]
}

var countOrders = workflows.NewStep("count-orders", func(ctx context.Context, customer string) (n int, _ error) {
	for _, err := range Events.Read(ctx, client.Query{Stream: "customer/" + customer, Type: "order.placed"}) {
		if err != nil {
			return 0, err
		}
		n++
	}
	return n, nil
})
