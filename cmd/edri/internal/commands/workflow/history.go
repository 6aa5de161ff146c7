package workflow

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

func historyCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "history RUN",
		Short: "Print the events of a run's history",
		Long: `Print the events of a run's history. workflows.ReadHistory can read the output of
--output jsonl, to replay the run with new code. See also 'edri workflow check'.`,
		Example: `  edri workflow history order-7
  edri workflow history order-7 -o jsonl > order-7.jsonl`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return withRun(ctx, a, args[0], func(ctx context.Context, c *client.Client, run client.RunID) error {
				return writeHistory(ctx, c, run, a.Stdout, a.Output)
			})
		}),
	}
}

func writeHistory(ctx context.Context, c *client.Client, run client.RunID, to io.Writer, form string) error {
	r, err := c.Run(ctx, run, client.Linearizable)
	if err != nil {
		return err
	}
	out := output.NewListWriter(to, form)
	for e, err := range c.History(ctx, r.ID, r.History) {
		if err != nil {
			return err
		}
		err := out.Item(
			func(b []byte) ([]byte, error) {
				kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix)
				b = fmt.Appendf(b, "%d  %s  %-18s  ", e.Revision, explain.Time(e.Time), explain.Printable(kind))
				if e.Actor != "" {
					b = fmt.Appendf(b, "by %s  ", explain.Printable(e.Actor))
				}
				return append(b, explain.Preview(e.Data)...), nil
			},
			func(b []byte) ([]byte, error) { return e.AppendJSON(b), nil },
		)
		if err != nil {
			return err
		}
	}
	return out.Close()
}
