package links

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/server/explain"
)

// Command returns the command `edri links`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "links",
		Short: "Set up and inspect cross-cluster replication (links)",
	}
	a.Group(cmd)
	cmd.AddCommand(
		createCommand(a), listCommand(a), showCommand(a), updateCommand(a),
		pauseCommand(a), resumeCommand(a), skipCommand(a), removeCommand(a), graphCommand(a),
	)
	return cmd
}

// changeLink calls change, and writes what has happened to the link. It warns of a link that does not work.
func changeLink(ctx context.Context, a *app.App, happened string, change func(context.Context, *client.Client) (client.Link, error)) error {
	return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		l, err := change(ctx, c)
		if err != nil {
			return err
		}
		if l.State == client.LinkDown || l.State == client.LinkStopped {
			a.WarnOperator(fmt.Sprintf("link %s is %s: %s", l.Name, l.State, l.Reason))
		}
		return a.WriteDone(newLinkJSON(l), "link %s %s", explain.Printable(l.Name), happened)
	})
}

func pauseCommand(a *app.App) *cobra.Command {
	var note string
	cmd := &cobra.Command{
		Use:   "pause NAME",
		Short: "Pause a link",
		Long: `Stop a link until it is resumed. Each cluster keeps the events that it has not yet sent to
the other cluster, within the link's limits --max-hold-age and --max-hold-bytes.`,
		Example: `  edri links pause hub --note "the line is metered until Monday"`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return changeLink(ctx, a, "is paused", func(ctx context.Context, c *client.Client) (client.Link, error) {
				return c.PauseLink(ctx, args[0], note)
			})
		}),
	}
	cmd.Flags().StringVar(&note, "note", "", "reason to record with the change")
	return cmd
}

func resumeCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "resume NAME",
		Short: "Resume a link after a pause or a restore",
		Long: `Resume a paused link. After either side was restored from a backup, the link continues
from the last position that both sides have in common. Do not resume the links of a
restored cluster while the original still runs.`,
		Example: `  edri links resume hub`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return changeLink(ctx, a, "is resumed", func(ctx context.Context, c *client.Client) (client.Link, error) {
				return c.ResumeLink(ctx, args[0])
			})
		}),
	}
}
