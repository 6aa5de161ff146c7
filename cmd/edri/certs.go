package main

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/internal/certs"
)

// defaultAuthority is the authority's folder as 'edri certs create' makes it by default.
const defaultAuthority = "certs/ca"

func (a *app) certsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "certs",
		Short: "Create, show and renew TLS certificates",
		Long: `Create, show and renew the TLS certificates of a cluster. Only the subcommands "revoke",
"restore" and "revoked" connect to the cluster. The other commands work on local
directories:

  a node's directory       ca.crt, node.crt and node.key
  a client's directory     ca.crt, client.crt and client.key
  an authority's directory ca.crt and ca.key, which sign the others' certificates

ca.crt lists the certificate authorities that the node or client trusts.`,
	}
	a.group(cmd)
	cmd.AddCommand(a.certsCreateCommand(), a.certsNodeCommand(), a.certsClientCommand(), a.certsShowCommand(), a.certsCopyCommand(),
		a.certsRenewCommand(), a.certsRevokeCommand(), a.certsRestoreCommand(), a.certsRevokedCommand(), a.certsAuthorityCommand(), a.certsTrustCommand())
	return cmd
}

// writeMade shows folders whose certificates were made, and then a note.
func (a *app) writeMade(made []certs.Info, note string) error {
	if a.output != outputText {
		return a.writeJSON(made)
	}
	table := newTable(a.stdout)
	for _, c := range made {
		fmt.Fprintf(table, "%s\t%s\tvalid until %s\n", printable(c.Path), printable(c.Owner()), c.ValidUntil.Format(time.DateOnly))
	}
	if err := table.Flush(); err != nil {
		return wrapWrite(err)
	}
	_, err := fmt.Fprint(a.stdout, note)
	return wrapWrite(err)
}
