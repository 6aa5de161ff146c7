package certs

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/certs"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/server/explain"
)

// defaultAuthority is the authority's folder as 'edri certs create' makes it by default.
const defaultAuthority = defaultFolder + "/ca"

// defaultFolder is where 'edri certs create' puts the directories of all certificates.
const defaultFolder = "certs"

// Command returns the command `edri certs`.
func Command(a *app.App) *cobra.Command {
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
	a.Group(cmd)
	cmd.AddCommand(createCommand(a), nodeCommand(a), clientCommand(a), showCommand(a), copyCommand(a),
		renewCommand(a), revokeCommand(a), restoreCommand(a), revokedCommand(a), authorityCommand(a), trustCommand(a))
	return cmd
}

// writeMade shows folders whose certificates were made, and then a note.
func writeMade(a *app.App, made []certs.Info, note string) error {
	if a.Output != output.Text {
		return a.WriteJSON(made)
	}
	table := output.NewTable(a.Stdout)
	for _, c := range made {
		fmt.Fprintf(table, "%s\t%s\tvalid until %s\n", explain.Printable(c.Path), explain.Printable(c.Owner()), c.ValidUntil.Format(time.DateOnly))
	}
	if err := table.Flush(); err != nil {
		return output.WrapWrite(err)
	}
	_, err := fmt.Fprint(a.Stdout, note)
	return output.WrapWrite(err)
}
