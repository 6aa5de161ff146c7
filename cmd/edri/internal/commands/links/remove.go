package links

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/server/explain"
)

func removeCommand(a *app.App) *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use:   "rm NAME",
		Short: "Delete a link",
		Long: `Delete a link. Events that the link has already copied are not deleted. Events that are
still waiting are never copied. The command prints how many are waiting in this cluster,
but does not count those in the remote cluster. If the link was created in this cluster
and the remote cluster is reachable, the link is deleted in both clusters. Otherwise
delete the link in the remote cluster yourself, so that the remote cluster stops keeping
events for the link.`,
		Example: `  edri links rm hub --dry-run
  edri links rm hub`,
		Args: cobra.ExactArgs(1),
	}
	app.DryRunVar(cmd, &dryRun)
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		return a.Deleting(ctx, dryRun, linkBacklog(args[0]), func() error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := c.DeleteLink(ctx, args[0]); err != nil {
					return err
				}
				return a.WriteDeleted("link", args[0])
			})
		})
	})
	return cmd
}

func linkBacklog(name string) app.LookAhead {
	return func(ctx context.Context, c *client.Client) (found app.Consequences, _ error) {
		l, err := c.Link(ctx, name)
		if err != nil {
			return found, err
		}
		unsent, err := c.LinkBacklog(ctx, l)
		if err != nil {
			return found, err
		}
		found.Summary = "link " + name + " would be deleted"
		found.Value = map[string]any{"name": name, "backlog": unsent.Events, "more": unsent.More}
		if unsent.Events > 0 {
			found.Lines = append(found.Lines, fmt.Sprintf("the backlog of link %s goes with it: %s that the other side has not confirmed, from position %d on",
				name, explain.EventCount(unsent.Events, unsent.More), unsent.From))
		}
		receives := len(l.Config.Receive)+len(l.Config.Share) > 0
		if receives && l.Peer != "" && (l.Received.Behind > 0 || l.State != client.LinkConnected) {
			found.Lines = append(found.Lines, fmt.Sprintf(
				"the other side of link %s may have a backlog for this side after its position %d; 'edri links rm --dry-run' there counts it", name, l.Received.Cursor))
		}
		return found, nil
	}
}
