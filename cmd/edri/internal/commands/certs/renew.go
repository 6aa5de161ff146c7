package certs

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/certs"
	"github.com/edri-io/edri/server/explain"
)

func renewCommand(a *app.App) *cobra.Command {
	var f certs.RenewConfig
	cmd := &cobra.Command{
		Use:   "renew DIR...",
		Short: "Renew the certificates of nodes and clients",
		Long: `Renew the certificate in each directory for another five years. DIR is the directory of a
node or a client, or the parent of such directories. Renewal keeps the private key, and
the trusted authorities in ca.crt. The signing authority is added to ca.crt if it is
missing.

Copy the changed files to their machines. Nodes reload them automatically.`,
		Example: `  edri certs renew certs
  edri certs renew certs/n1 certs/admin --ca certs/ca
  edri certs renew certs/n1 --new-key
  edri certs renew certs/n1 --hosts 10.0.0.7,n1.example.org`,
		Args: cobra.MinimumNArgs(1),
		RunE: a.Action(func(_ context.Context, args []string) error { return renewCerts(a, f, args) }),
	}
	cmd.Flags().StringVar(&f.CA, "ca", defaultAuthority, "the directory of the authority that signs")
	cmd.Flags().BoolVar(&f.NewKey, "new-key", false, "also create new keys, for example after a key was lost or stolen")
	cmd.Flags().StringSliceVar(&f.Hosts, "hosts", nil, "new names and addresses for the node; needs exactly one DIR")
	return cmd
}

func renewCerts(a *app.App, f certs.RenewConfig, paths []string) error {
	renewals, err := certs.Renew(paths, f)
	var made []certs.Info
	var note strings.Builder
	for _, r := range renewals {
		made = append(made, r.Info)
		if r.Key != r.OldKey {
			fmt.Fprintf(&note, "%s has a new key. If the old one was lost: edri certs revoke %s\n", explain.Printable(r.Path), r.OldKey)
		}
		if r.AddedAuthority {
			a.WarnOperator(fmt.Sprintf("%s did not trust the authority in %s, and trusts it now; if that authority is retired, "+
				"renew again with the right --ca, then run 'edri certs trust --only'", r.Path, f.CA))
		}
		if r.ExpiresEarly {
			a.WarnOperator(fmt.Sprintf("%s expires early, together with its authority; to replace the authority, see 'edri certs authority --help'", r.Path))
		}
	}
	if err != nil {
		return err
	}
	return writeMade(a, made, note.String())
}
