package cluster

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
)

func replaceCommand(a *app.App) *cobra.Command {
	var cancel bool
	cmd := &cobra.Command{
		Use:   "replace OLD [NEW]",
		Short: "Replace a node that has lost its disk",
		Long: `Let a node named NEW replace the node OLD. By default NEW has the same name as OLD. After
this command, start the new node with an empty data directory, and with either --peers or
--join. Use --join if --peers would name only the node itself.

The rest is automatic: the new node catches up, OLD is removed, and the new node becomes
a voter. The replacement does not reduce the number of node failures that the cluster
tolerates. 'edri cluster status' shows the progress.

To do the same in one step, without this command:
  edri-server run --join URL --replace OLD`,
		Example: `  edri cluster replace n3
  edri cluster replace n3 n4
  edri cluster replace n3 --cancel`,
		Args: cobra.RangeArgs(1, 2),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			c, err := a.Connect(a.Timeout)
			if err != nil {
				return err
			}
			defer c.Close()
			return clusterReplace(ctx, a, c, append(args, "")[:2], cancel)
		}),
	}
	cmd.Flags().BoolVar(&cancel, "cancel", false, "cancel the replacement, if the new node has not joined yet")
	return cmd
}

// clusterReplace is given the member that goes and the name of the node that
// comes, which may be empty.
func clusterReplace(ctx context.Context, a *app.App, c *client.Client, names []string, cancel bool) error {
	if cancel {
		id, err := c.CancelReplacement(ctx, names[0], names[1])
		if err != nil {
			return err
		}
		return writeMember(a, id, "cancelled", fmt.Sprintf("%s is not to be replaced any more.", id))
	}
	id, err := c.ReplaceMember(ctx, names[0], names[1])
	if err != nil {
		return err
	}
	name := names[1]
	if name == "" {
		name = id[:max(strings.LastIndexByte(id, '.'), 0)]
	}
	return writeMember(a, id, "expected", fmt.Sprintf("%s is replaced as soon as %s starts with an empty data directory.", id, name))
}
