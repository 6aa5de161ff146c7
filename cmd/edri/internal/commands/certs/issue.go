package certs

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/certs"
	"github.com/edri-io/edri/cmd/internal/cli"
)

// issueFlags say who signs a certificate, and where it goes.
type issueFlags struct{ ca, out string }

func (f *issueFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.ca, "ca", defaultAuthority, "the authority's directory")
	cmd.Flags().StringVar(&f.out, "out", "", "the directory to create; default NAME, next to the authority's directory")
}

func nodeCommand(a *app.App) *cobra.Command {
	var f issueFlags
	cmd := &cobra.Command{
		Use:   "node NAME=HOST[,HOST...]",
		Short: "Create a certificate for a new node",
		Long: `Create a certificate for a new node, in a new directory. HOST is a name or an address at
which clients reach the node.`,
		Example: `  edri certs node n4=10.0.0.4
  edri certs node n4=10.0.0.4,n4.example.org --ca certs/ca --out n4-certs`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(_ context.Context, args []string) error {
			issued, err := certs.IssueNode(f.ca, f.out, args[0])
			return writeIssued(a, issued, err)
		}),
	}
	f.register(cmd)
	return cmd
}

func clientCommand(a *app.App) *cobra.Command {
	var f issueFlags
	cmd := &cobra.Command{
		Use:   "client NAME",
		Short: "Create a certificate for a program or a user",
		Long:  `Create a certificate for a program or a user, in a new directory.`,
		Example: `  edri certs client billing
  edri certs client billing --ca certs/ca --out billing-certs`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(_ context.Context, args []string) error {
			issued, err := certs.IssueClient(f.ca, f.out, args[0])
			return writeIssued(a, issued, err)
		}),
	}
	f.register(cmd)
	return cmd
}

func authorityCommand(a *app.App) *cobra.Command {
	var out string
	cmd := &cobra.Command{
		Use:   "authority --out DIR",
		Short: "Create a certificate authority to replace the current one",
		Long: `Create a certificate authority in a new directory. To replace the authority of a running
cluster:
  1. Trust both authorities.
  2. Renew all certificates.
  3. Trust only the new authority.

After each step, copy the changed files to the nodes and clients. Nodes and clients reload
the files automatically.`,
		Example: `  edri certs authority --out certs/ca2
  edri certs trust certs --ca certs/ca2
  edri certs renew certs --ca certs/ca2
  edri certs trust certs --ca certs/ca2 --only`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(context.Context, []string) error {
			if out == "" {
				return cli.Usagef("--out is required: the folder to create, such as certs/ca2")
			}
			issued, err := certs.CreateAuthority(out)
			return writeIssued(a, issued, err)
		}),
	}
	cmd.Flags().StringVar(&out, "out", "", "the directory to create (required)")
	return cmd
}

func writeIssued(a *app.App, made []certs.Info, err error) error {
	if err != nil {
		return err
	}
	return writeMade(a, made, "")
}
