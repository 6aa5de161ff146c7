package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/internal/certs"
)

func (a *app) certsTrustCommand() *cobra.Command {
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
		RunE: a.does(func(_ context.Context, args []string) error {
			if ca == "" {
				return usagef("--ca is required: the authority's folder, or a file of certificates")
			}
			shown, err := certs.Trust(ca, only, args)
			if err != nil {
				return err
			}
			return a.writeTrust(shown)
		}),
	}
	cmd.Flags().StringVar(&ca, "ca", "", "the authority's directory, or a file of certificates (required)")
	cmd.Flags().BoolVar(&only, "only", false, "trust no other authority")
	return cmd
}

func (a *app) writeTrust(shown []certs.Info) error {
	if a.output != outputText {
		return a.writeJSON(shown)
	}
	table := newTable(a.stdout)
	for _, c := range shown {
		fmt.Fprintf(table, "%s\t%s\ttrusts %s\n", printable(c.Path), printable(c.Owner()), printable(strings.Join(c.Trusts, ", ")))
	}
	return wrapWrite(table.Flush())
}
