package schedule

import (
	"context"
	"fmt"
	"iter"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/server/explain"
)

func listCommand(a *app.App) *cobra.Command {
	var prefix, actor string
	var limit uint64
	cmd := &cobra.Command{
		Use:     "ls",
		Short:   "List schedules by name",
		Example: `  edri schedule ls --prefix report`,
		Args:    cobra.NoArgs,
		RunE:    a.Action(func(ctx context.Context, _ []string) error { return listSchedules(ctx, a, prefix, actor, limit) }),
	}
	flagvalue.SelectVar(cmd.Flags(), &prefix, "prefix", "only names with this prefix")
	flagvalue.SelectVar(cmd.Flags(), &actor, "actor", "only objects configured by this principal, such as token/billing")
	cmd.Flags().Uint64Var(&limit, "limit", 0, "maximum number of results; 0 for all")
	return cmd
}

func listSchedules(ctx context.Context, a *app.App, prefix, actor string, limit uint64) error {
	return app.WriteList(ctx, a, limit,
		func(ctx context.Context, c *client.Client) iter.Seq2[client.Schedule, error] {
			return app.Only(c.Schedules(ctx, prefix, client.Linearizable), func(s client.Schedule) bool { return actor == "" || s.Actor == actor })
		},
		fmt.Sprintf("%-7s  %-24s  %8s  %8s  %8s  %8s  %-28s  %s", "STATE", "NEXT", "FIRED", "SKIPPED", "MISSED", "FAILED", "WHEN", "NAME"),
		func(b []byte, s client.Schedule) []byte {
			return fmt.Appendf(b, "%-7s  %-24s  %8d  %8d  %8d  %8d  %-28s  %s",
				explain.ScheduleState(s), nextText(s), s.Fired, s.Skipped, s.Missed, s.Failed, explain.Printable(explain.ScheduleTimes(s.Spec)), explain.Printable(s.Name))
		},
		func(s client.Schedule) any { return newScheduleJSON(s) },
	)
}
