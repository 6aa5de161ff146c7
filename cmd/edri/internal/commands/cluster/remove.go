package cluster

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/server/explain"
)

func removeCommand(a *app.App) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "remove MEMBER",
		Short: "Remove a node from the cluster permanently",
		Long: `Remove a node from the cluster. MEMBER is its name or server id. The node stops with
exit code 14. It can join again only with an empty data directory. If the node is the
leader, it first transfers leadership to another node.

You cannot remove the last voting node. If too few of the remaining nodes are reachable to
form a quorum, the command fails unless you give --force. If another membership change is
in progress, the command waits for up to --timeout. You can remove a node that is still
joining at any time.`,
		Example: `  edri cluster remove n3`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			c, err := a.Connect(a.Timeout)
			if err != nil {
				return err
			}
			defer c.Close()
			id, err := c.RemoveMember(ctx, args[0], force)
			if err != nil {
				return err
			}
			return writeMember(a, id, "removed", fmt.Sprintf("%s is removed.", id))
		}),
	}
	cmd.Flags().BoolVar(&force, "force", false, "remove the node even if the cluster loses its quorum")
	return cmd
}

// memberResult is a command's change of a member, as JSON.
type memberResult struct {
	ServerID string `json:"server_id"`
	Done     string `json:"done"`
}

func writeMember(a *app.App, id, done, sentence string) error {
	return a.WriteDone(memberResult{ServerID: id, Done: done}, "%s", explain.Printable(sentence))
}
