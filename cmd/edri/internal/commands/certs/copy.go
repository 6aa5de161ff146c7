package certs

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/certs"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/server/explain"
)

// copyInterval is how often certs copy --follow compares the files.
const copyInterval = 2 * time.Second

func copyCommand(a *app.App) *cobra.Command {
	var follow bool
	cmd := &cobra.Command{
		Use:   "copy FROM TO",
		Short: "Copy a node's or a client's directory",
		Long: `Copy the certificate directory of a node or a client, replacing the files in the directory
TO. Only your user can read the copy. The Helm chart uses this command to give each node
only its own key.`,
		Example: `  edri certs copy certs/n1 tls
  edri certs copy certs/n1 tls --follow`,
		Args: cobra.ExactArgs(2),
	}
	cmd.Flags().BoolVar(&follow, "follow", false, "also copy each later change, until interrupted")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		for {
			changed, err := certs.Copy(args[0], args[1])
			if changed && err == nil {
				a.Note("copied the certificates to " + explain.Printable(args[1]))
			}
			if !follow {
				return err
			}
			if err != nil { // the source may be in the middle of a change
				a.Note("cannot copy the certificates: " + explain.Printable(err.Error()))
			}
			if timing.Sleep(ctx, copyInterval) != nil {
				return nil
			}
		}
	})
	return cmd
}
