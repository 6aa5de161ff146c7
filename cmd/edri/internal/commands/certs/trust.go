package certs

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/certs"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/server/explain"
)

func trustCommand(a *app.App) *cobra.Command {
	var ca string
	var only bool
	cmd := &cobra.Command{
		Use:   "trust DIR... --ca PATH",
		Short: "Let nodes and clients trust another authority",
		Long: `Add an authority to ca.crt in each directory. DIR is the directory of a node or a client, or
the parent of such directories. PATH is the authority's directory or a certificate file.

--only removes all other authorities. You cannot remove the authority that signed the
directory's own certificate. Renew that certificate with the new authority first.

Copy each changed ca.crt to its machine. Nodes reload it automatically.`,
		Example: `  edri certs trust certs --ca certs/ca2
  edri certs trust certs --ca certs/ca2 --only`,
		Args: cobra.MinimumNArgs(1),
		RunE: a.Action(func(_ context.Context, args []string) error {
			if ca == "" {
				return cli.Usagef("--ca is required: the authority's folder, or a file of certificates")
			}
			shown, err := certs.Trust(ca, only, args)
			if err != nil {
				return err
			}
			for _, dir := range certs.SkippedByTrust(args, shown) {
				a.WarnOperator(dir + " has only ca.crt, and was not changed; if a client with a token uses it, add it to the arguments")
			}
			return writeTrust(a, shown)
		}),
	}
	cmd.Flags().StringVar(&ca, "ca", "", "the authority's directory, or a file of certificates (required)")
	cmd.Flags().BoolVar(&only, "only", false, "trust no other authority")
	return cmd
}

func writeTrust(a *app.App, shown []certs.Info) error {
	if a.Output != output.Text {
		return a.WriteJSON(shown)
	}
	table := output.NewTable(a.Stdout)
	for _, c := range shown {
		fmt.Fprintf(table, "%s\t%s\ttrusts %s\n", explain.Printable(c.Path), explain.Printable(c.Owner()), explain.Printable(strings.Join(c.Trusts, ", ")))
	}
	return output.WrapWrite(table.Flush())
}
