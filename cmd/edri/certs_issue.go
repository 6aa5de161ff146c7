package main

import (
	"context"
	"crypto/x509"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/pki"
)

// issueFlags say who signs a certificate, and where it goes.
type issueFlags struct{ ca, out string }

func (f *issueFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.ca, "ca", defaultAuthority, "the authority's folder")
	cmd.Flags().StringVar(&f.out, "out", "", "the folder to create; default NAME, next to the authority's folder")
}

func (a *app) certsNodeCommand() *cobra.Command {
	var f issueFlags
	cmd := &cobra.Command{
		Use:   "node NAME=HOST[,HOST...]",
		Short: "Create a certificate for a new node",
		Long: `Create a certificate for a new node, in a new folder. HOST is a name or an address at
which clients reach the node.`,
		Example: `  edri certs node n4=10.0.0.4
  edri certs node n4=10.0.0.4,n4.example.org --ca certs/ca --out n4-certs`,
		Args: cobra.ExactArgs(1),
		RunE: a.does(func(_ context.Context, args []string) error {
			name, hosts, err := parseNode(args[0])
			if err != nil {
				return err
			}
			return a.issueCert(f, pki.Holder{Kind: pki.Node, Name: name}, hosts)
		}),
	}
	f.register(cmd)
	return cmd
}

func (a *app) certsClientCommand() *cobra.Command {
	var f issueFlags
	cmd := &cobra.Command{
		Use:   "client NAME",
		Short: "Create a certificate for a program or a person",
		Long:  `Create a certificate for a program or a person, in a new folder.`,
		Example: `  edri certs client billing
  edri certs client billing --ca certs/ca --out billing-certs`,
		Args: cobra.ExactArgs(1),
		RunE: a.does(func(_ context.Context, args []string) error {
			if err := pki.CheckName(args[0]); err != nil {
				return &cli.UsageError{Err: err}
			}
			return a.issueCert(f, pki.Holder{Kind: pki.Client, Name: args[0]}, nil)
		}),
	}
	f.register(cmd)
	return cmd
}

func (a *app) issueCert(f issueFlags, h pki.Holder, hosts []string) error {
	authority, err := readAuthority(f.ca)
	if err != nil {
		return err
	}
	if f.out == "" {
		f.out = filepath.Join(filepath.Dir(filepath.Clean(f.ca)), h.Name)
	}
	pair, err := authority.Issue(h, hosts, time.Now())
	if err != nil {
		return err
	}
	trusted := []*x509.Certificate{authority.Certificate}
	files, err := pki.FilesWith(pki.FilesOf("", h.Kind), pair, trusted...)
	if err != nil {
		return err
	}
	if err := pki.CreateFolder(nil, f.out, files); err != nil {
		return err
	}
	return a.writeMade([]shownCert{showCert(f.out, pair.Certificate, trusted)}, "")
}

func (a *app) certsAuthorityCommand() *cobra.Command {
	var out string
	cmd := &cobra.Command{
		Use:   "authority --out DIR",
		Short: "Create a certificate authority to replace the current one",
		Long: `Create a certificate authority in a new folder. To replace the authority of a running
cluster:
  1. Trust both authorities.
  2. Renew all certificates.
  3. Trust only the new authority.

After each step, copy the changed files to the nodes and clients. They reload them
automatically.`,
		Example: `  edri certs authority --out certs/ca2
  edri certs trust certs --ca certs/ca2
  edri certs renew certs --ca certs/ca2
  edri certs trust certs --ca certs/ca2 --only`,
		Args: cobra.NoArgs,
		RunE: a.does(func(context.Context, []string) error {
			if out == "" {
				return usagef("--out is required: the folder to create, such as certs/ca2")
			}
			authority, err := pki.NewAuthority(time.Now())
			if err != nil {
				return err
			}
			files, err := pki.FilesWith(pki.AuthorityFiles(""), authority.Pair)
			if err != nil {
				return err
			}
			if err := pki.CreateFolder(nil, out, files); err != nil {
				return err
			}
			return a.writeMade([]shownCert{showCert(out, authority.Certificate, nil)}, "")
		}),
	}
	cmd.Flags().StringVar(&out, "out", "", "the folder to create (required)")
	return cmd
}
