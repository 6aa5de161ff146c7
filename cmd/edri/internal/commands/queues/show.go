package queues

import (
	"context"
	"fmt"
	"iter"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

func listCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "ls",
		Short:   "List queues by name",
		Example: `  edri queues ls`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			return app.WriteList(ctx, a, 0, listQueues,
				fmt.Sprintf("%-6s  %8s  %8s  %-8s  %-20s  %s", "STATE", "HELD", "WAITING", "OLDEST", "NAME", "LIMITS"),
				func(b []byte, q workflows.QueueStatus) []byte {
					return fmt.Appendf(b, "%-6s  %8d  %8d  %-8s  %-20s  %s", queueState(q), q.Held, q.Waiting, oldestWait(q), explain.Printable(q.Name), explain.QueueLimits(q.Limits))
				},
				func(q workflows.QueueStatus) any { return newQueueJSON(q) },
			)
		}),
	}
}

func listQueues(ctx context.Context, c *client.Client) iter.Seq2[workflows.QueueStatus, error] {
	return func(yield func(workflows.QueueStatus, error) bool) {
		list, err := c.Queues(ctx)
		if err != nil {
			yield(workflows.QueueStatus{}, err)
		}
		for _, q := range list {
			if !yield(q, nil) {
				return
			}
		}
	}
}

func showCommand(a *app.App) *cobra.Command {
	var key string
	cmd := &cobra.Command{
		Use:     "show NAME",
		Short:   "Show a queue's limits, backlog and busiest keys",
		Example: `  edri queues show imports --key c-17`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				q, err := c.Queue(ctx, args[0], key)
				if err != nil {
					return err
				}
				if a.Output != output.Text {
					return a.WriteJSON(newQueueJSON(q))
				}
				return writeQueue(a, q)
			})
		}),
	}
	flagvalue.SelectVar(cmd.Flags(), &key, "key", "show this key instead of the 20 keys with the most waiting work")
	return cmd
}

func writeQueue(a *app.App, q workflows.QueueStatus) error {
	table := output.NewTable(a.Stdout)
	fmt.Fprintf(table, "name\t%s\nstate\t%s\nlimits\t%s\n", explain.Printable(q.Name), queueState(q), explain.QueueLimits(q.Limits))
	if len(q.Overridden) > 0 {
		fmt.Fprintf(table, "set by hand\t%s\n", strings.Join(q.Overridden, ", "))
	}
	if q.PausedBy != "" {
		fmt.Fprintf(table, "paused by\t%s\n", explain.Printable(q.PausedBy))
	}
	fmt.Fprintf(table, "held\t%d\nwaiting\t%d of at most %d\n", q.Held, q.Waiting, q.Limits.MaxWaiting)
	if q.Suspended > 0 {
		fmt.Fprintf(table, "suspended\t%d, until their runs are resumed\n", q.Suspended)
	}
	fmt.Fprintf(table, "oldest wait\t%s, an alarm after %s\ngranted\t%d\n", oldestWait(q), event.FormatDays(q.Limits.AlarmAfter), q.Granted)
	if len(q.Keys) > 0 {
		fmt.Fprint(table, "\nKEY\tHELD\tWAITING\tOWN LIMITS\n")
	}
	for _, k := range q.Keys {
		fmt.Fprintf(table, "%s\t%d\t%d\t%s\n", explain.Printable(explain.QueueKey(k.Key)), k.Held, k.Waiting, explain.KeyLimits(k.Limits, q.Limits.Per))
	}
	return output.WrapWrite(table.Flush())
}

func queueState(q workflows.QueueStatus) string {
	if q.Paused {
		return "paused"
	}
	return "active"
}

func oldestWait(q workflows.QueueStatus) string {
	if q.Oldest.IsZero() {
		return "-"
	}
	return event.FormatDays(max(time.Since(q.Oldest), 0).Round(time.Second))
}

type queueJSON struct {
	Name         string         `json:"name"`
	Paused       bool           `json:"paused"`
	PausedBy     string         `json:"pausedBy,omitempty"`
	AtOnce       int            `json:"atOnce"`
	AtOncePerKey int            `json:"atOncePerKey"`
	Rate         int            `json:"rate"`
	RatePerKey   int            `json:"ratePerKey"`
	Per          string         `json:"per"`
	MaxWaiting   int            `json:"maxWaiting"`
	AlarmAfter   string         `json:"alarmAfter"`
	Held         uint64         `json:"held"`
	Waiting      uint64         `json:"waiting"`
	Suspended    uint64         `json:"suspended"`
	Granted      uint64         `json:"granted"`
	Oldest       *time.Time     `json:"oldest,omitempty"`
	Overridden   []string       `json:"overridden,omitempty"`
	Keys         []queueKeyJSON `json:"keys,omitempty"`
}

type queueKeyJSON struct {
	Key     string `json:"key"`
	Held    uint64 `json:"held"`
	Waiting uint64 `json:"waiting"`
	AtOnce  int    `json:"atOnce,omitempty"`
	Rate    int    `json:"rate,omitempty"`
	Weight  int    `json:"weight,omitempty"`
}

func newQueueJSON(q workflows.QueueStatus) queueJSON {
	l := q.Limits
	j := queueJSON{
		Name: q.Name, Paused: q.Paused, PausedBy: q.PausedBy, AtOnce: l.AtOnce, AtOncePerKey: l.AtOncePerKey, Rate: l.Rate, RatePerKey: l.RatePerKey,
		Per: l.Per.String(), MaxWaiting: l.MaxWaiting, AlarmAfter: l.AlarmAfter.String(), Overridden: q.Overridden,
		Held: q.Held, Waiting: q.Waiting, Suspended: q.Suspended, Granted: q.Granted, Oldest: output.TimeOrNil(q.Oldest),
	}
	for _, k := range q.Keys {
		j.Keys = append(j.Keys, queueKeyJSON{k.Key, k.Held, k.Waiting, k.Limits.AtOnce, k.Limits.Rate, k.Limits.Weight})
	}
	return j
}
