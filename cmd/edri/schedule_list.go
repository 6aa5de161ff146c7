package main

import (
	"context"
	"fmt"
	"iter"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/ui/explain"
)

func (a *app) scheduleListCommand() *cobra.Command {
	var prefix, actor string
	var limit uint64
	cmd := &cobra.Command{
		Use:     "ls",
		Short:   "List schedules by name",
		Example: `  edri schedule ls --prefix report`,
		Args:    cobra.NoArgs,
		RunE:    a.does(func(ctx context.Context, _ []string) error { return a.listSchedules(ctx, prefix, actor, limit) }),
	}
	selectVar(cmd.Flags(), &prefix, "prefix", "only names with this prefix")
	selectVar(cmd.Flags(), &actor, "actor", "only objects configured by this principal, such as token/billing")
	cmd.Flags().Uint64Var(&limit, "limit", 0, "maximum number of results; 0 for all")
	return cmd
}

func (a *app) listSchedules(ctx context.Context, prefix, actor string, limit uint64) error {
	return writeList(ctx, a, limit,
		func(ctx context.Context, c *client.Client) iter.Seq2[client.Schedule, error] {
			return only(c.Schedules(ctx, prefix, client.Linearizable), func(s client.Schedule) bool { return actor == "" || s.Actor == actor })
		},
		fmt.Sprintf("%-7s  %-24s  %8s  %8s  %8s  %8s  %-28s  %s", "STATE", "NEXT", "FIRED", "SKIPPED", "MISSED", "FAILED", "WHEN", "NAME"),
		func(b []byte, s client.Schedule) []byte {
			return fmt.Appendf(b, "%-7s  %-24s  %8d  %8d  %8d  %8d  %-28s  %s",
				explain.ScheduleState(s), nextText(s), s.Fired, s.Skipped, s.Missed, s.Failed, printable(explain.ScheduleTimes(s.Spec)), printable(s.Name))
		},
		func(s client.Schedule) any { return newScheduleJSON(s) },
	)
}
