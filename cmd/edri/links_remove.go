package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/ui/explain"
)

func (a *app) linksRemoveCommand() *cobra.Command {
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
	dryRunVar(cmd, &dryRun)
	cmd.RunE = a.does(func(ctx context.Context, args []string) error {
		return a.deleting(ctx, dryRun, linkBacklog(args[0]), func() error {
			return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := c.DeleteLink(ctx, args[0]); err != nil {
					return err
				}
				return a.writeDeleted("link", args[0])
			})
		})
	})
	return cmd
}

func linkBacklog(name string) lookAhead {
	return func(ctx context.Context, c *client.Client) (found consequences, _ error) {
		l, err := c.Link(ctx, name)
		if err != nil {
			return found, err
		}
		unsent, err := c.LinkBacklog(ctx, l)
		if err != nil {
			return found, err
		}
		found.summary = "link " + name + " would be deleted"
		found.value = map[string]any{"name": name, "backlog": unsent.Events, "more": unsent.More}
		if unsent.Events > 0 {
			found.lines = append(found.lines, fmt.Sprintf("the backlog of link %s goes with it: %s that the other side has not confirmed, from position %d on",
				name, explain.EventCount(unsent.Events, unsent.More), unsent.From))
		}
		receives := len(l.Config.Receive)+len(l.Config.Share) > 0
		if receives && l.Peer != "" && (l.Received.Behind > 0 || l.State != client.LinkConnected) {
			found.lines = append(found.lines, fmt.Sprintf(
				"the other side of link %s may have a backlog for this side after its position %d; 'edri links rm --dry-run' there counts it", name, l.Received.Cursor))
		}
		return found, nil
	}
}
