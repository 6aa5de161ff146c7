package subscriptions

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/server/explain"
)

// deadLetterJSON is a dead letter as JSON.
type deadLetterJSON struct {
	Position event.Position       `json:"position,string"`
	Time     time.Time            `json:"time"`
	Attempts []output.AttemptJSON `json:"attempts"`
	// Event is absent if it is deleted or hidden.
	Event  json.RawMessage `json:"event,omitempty"`
	Hidden bool            `json:"hidden,omitempty"`
}

func deadCommand(a *app.App) *cobra.Command {
	var limit uint64
	cmd := &cobra.Command{
		Use:   "dead NAME",
		Short: "List the dead letters of a subscription",
		Long: `List a subscription's dead-letter queue: the events that it has stopped retrying, sorted
by position. Each row has the position, the time when retries stopped, the number of
attempts, the last error and the event. JSON output has every attempt.

Text output ends with a cut-off, on standard error. Pass it to --cutoff when you redrive or
dismiss all dead letters, to leave out those that have appeared since you looked.`,
		Example: `  edri subscriptions dead orders
  edri subscriptions dead orders --output jsonl`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error { return listDead(ctx, a, args[0], limit) }),
	}
	cmd.Flags().Uint64Var(&limit, "limit", 0, "maximum number of results; 0 for all")
	return cmd
}

func listDead(ctx context.Context, a *app.App, name string, limit uint64) error {
	var shown explain.DeadCutoff
	err := app.WriteList(ctx, a, limit,
		func(ctx context.Context, c *client.Client) iter.Seq2[client.DeadLetter, error] {
			return c.DeadLetters(ctx, name, client.Linearizable)
		},
		"", func(b []byte, d client.DeadLetter) []byte {
			shown.Add(d)
			return appendDeadLine(b, d)
		},
		func(d client.DeadLetter) any { return newDeadLetterJSON(d) },
	)
	if err == nil && shown.Count > 0 {
		fmt.Fprintf(a.Stderr, "to redrive or dismiss only these, add --all --cutoff %s\n", &shown)
	}
	return err
}

func appendDeadLine(b []byte, d client.DeadLetter) []byte {
	reason := ""
	if n := len(d.Attempts); n > 0 {
		reason = d.Attempts[n-1].Reason
	}
	b = fmt.Appendf(b, "%d  %s  %s  %s  ", d.Position, explain.Time(d.Stamp), plural.Count(len(d.Attempts), "attempt"), explain.Preview([]byte(reason)))
	if d.Hidden {
		return append(b, "(you may not read the event)"...)
	}
	if d.Event == nil {
		return append(b, "(the event is deleted)"...)
	}
	return fmt.Appendf(b, "%s  %s  %s  %s", explain.Printable(d.Event.Stream), explain.Printable(d.Event.Type), explain.Printable(d.Event.ID), explain.Preview(d.Event.Data))
}

func newDeadLetterJSON(d client.DeadLetter) deadLetterJSON {
	j := deadLetterJSON{Position: d.Position, Time: d.Stamp, Attempts: []output.AttemptJSON{}}
	for _, a := range d.Attempts {
		j.Attempts = append(j.Attempts, output.AttemptJSON{Time: a.Stamp, Reason: a.Reason})
	}
	j.Hidden = d.Hidden
	if d.Event != nil {
		j.Event = d.Event.AppendJSON(nil)
	}
	return j
}
