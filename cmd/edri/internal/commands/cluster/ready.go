package cluster

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/event"
)

func readyCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "ready",
		Short: "Check that the nodes in --server are ready",
		Long: `Ask each node in --server once whether it is ready, as /readyz does. If all of these nodes
are ready, print nothing. Otherwise print the reason and exit with code 5.

This is the health check for a container that has no curl. The command ignores other nodes
and alarms. To check the whole cluster, use 'edri cluster status --check'.`,
		Example: `  edri cluster ready --server unix:/var/lib/edri/admin.sock`,
		Args:    cobra.NoArgs,
		RunE:    a.Action(func(ctx context.Context, _ []string) error { return clusterReady(ctx, a) }),
	}
}

func clusterReady(ctx context.Context, a *app.App) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	for _, url := range c.Servers() {
		status, err := c.StatusOf(ctx, url)
		if err != nil {
			return event.Errorf(event.CodeUnavailable, "%s does not answer: %v", url, err)
		}
		if !status.Ready {
			return event.Errorf(event.CodeUnavailable, "%s is not ready: %s", url, status.Reason)
		}
	}
	return nil
}
