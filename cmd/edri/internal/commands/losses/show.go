package losses

import (
	"context"
	"fmt"
	"iter"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

func showCommand(a *app.App) *cobra.Command {
	var limit uint64
	cmd := &cobra.Command{
		Use:   "show [KIND [NAME]]",
		Short: "Show the losses that nobody has dismissed",
		Long: `List the events that subscriptions and links will never get, because retention, a purge or
a changed filter has taken them away. KIND is subscription or link. The losses that raise an
alarm come first. JSON output has all ranges of positions.`,
		Example: `  edri losses show
  edri losses show subscription billing --output json`,
		Args:              cobra.MaximumNArgs(2),
		ValidArgsFunction: completeKind,
		RunE: a.Action(func(ctx context.Context, args []string) error {
			q, err := parseQuery(args)
			if err != nil {
				return err
			}
			return app.WriteList(ctx, a, limit,
				func(ctx context.Context, c *client.Client) iter.Seq2[client.RecordedLoss, error] {
					return c.Losses(ctx, q)
				},
				fmt.Sprintf("%10s  %-24s  %-5s  %s", "NUMBER", "TIME", "ALARM", "LOSS"), appendLine, newLossJSON,
			)
		}),
	}
	cmd.Flags().Uint64Var(&limit, "limit", 0, "maximum number of results; 0 for all")
	return cmd
}

func parseQuery(args []string) (client.LossQuery, error) {
	q := client.LossQuery{Consistency: client.Linearizable}
	if len(args) == 0 {
		return q, nil
	}
	q.Kind = args[0]
	if len(args) == 2 {
		q.Name = args[1]
		if q.Name == "" {
			return q, cli.Usagef("NAME is empty")
		}
	}
	return q, checkKind(q.Kind)
}

func appendLine(b []byte, l client.RecordedLoss) []byte {
	alarm := "no"
	if l.Alarm {
		alarm = "yes"
	}
	return fmt.Appendf(b, "%10d  %s  %-5s  %s %s: %s", l.Number, explain.Time(l.Stamp), alarm, l.Kind, explain.Printable(l.Name), explain.RecordedLoss(l))
}

// lossJSON is a recorded loss as JSON.
type lossJSON struct {
	Number    uint64      `json:"number,string"`
	Kind      string      `json:"kind"`
	Name      string      `json:"name"`
	Time      time.Time   `json:"time"`
	Alarm     bool        `json:"alarm"`
	By        string      `json:"by"`
	Dead      bool        `json:"dead,omitempty"`
	Events    uint64      `json:"events"`
	More      bool        `json:"more,omitempty"`
	Positions []rangeJSON `json:"positions"`
}

type rangeJSON struct {
	From event.Position `json:"from,string"`
	To   event.Position `json:"to,string"`
}

func newLossJSON(l client.RecordedLoss) any {
	j := lossJSON{Number: l.Number, Kind: l.Kind, Name: l.Name, Time: l.Stamp, Alarm: l.Alarm, By: l.By, Dead: l.Dead, Events: l.Events, More: l.More}
	for _, r := range l.Positions {
		j.Positions = append(j.Positions, rangeJSON(r))
	}
	return j
}
