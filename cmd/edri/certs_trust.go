package main

import (
	"context"
	"crypto/x509"
	"fmt"
	"os"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/internal/pki"
)

func (a *app) certsTrustCommand() *cobra.Command {
	var ca string
	var only bool
	cmd := &cobra.Command{
		Use:   "trust DIR... --ca PATH",
		Short: "Let nodes and clients trust another authority",
		Long: `Add an authority to ca.crt in each folder. DIR is the folder of a node or a client, or
the parent of such folders. PATH is the authority's folder or a certificate file.

--only removes all other authorities. This fails if one of them signed the folder's own
certificate: renew that certificate first.

Copy each changed ca.crt to its machine. Nodes reload it automatically.`,
		Example: `  edri certs trust certs --ca certs/ca2
  edri certs trust certs --ca certs/ca2 --only`,
		Args: cobra.MinimumNArgs(1),
		RunE: a.does(func(_ context.Context, args []string) error {
			if ca == "" {
				return usagef("--ca is required: the authority's folder, or a file of certificates")
			}
			return a.trustAuthority(ca, only, args)
		}),
	}
	cmd.Flags().StringVar(&ca, "ca", "", "the authority's folder, or a file of certificates (required)")
	cmd.Flags().BoolVar(&only, "only", false, "trust no other authority")
	return cmd
}

func (a *app) trustAuthority(ca string, only bool, paths []string) error {
	if info, err := os.Stat(ca); err == nil && info.IsDir() {
		ca = pki.AuthorityFiles(ca).Cert
	}
	added, err := pki.ReadCertificates(ca)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(added, func(c *x509.Certificate) bool { return !c.IsCA }); i >= 0 {
		return fmt.Errorf("%s has the certificate of %s, which is not an authority", ca, nameOf(added[i]))
	}
	dirs, err := holderFolders(paths)
	if err != nil {
		return err
	}
	var files []pki.File
	shown := make([]shownCert, len(dirs))
	for i, dir := range dirs {
		at, err := pki.In(dir)
		if err != nil {
			return err
		}
		certs, err := pki.ReadCertificates(at.Cert)
		if err != nil {
			return err
		}
		trusted := added
		if !only {
			before, err := pki.ReadCertificates(at.CA)
			if err != nil {
				return err
			}
			trusted = withAuthorities(before, added...)
		} else if !isSignedBy(certs, added) {
			return fmt.Errorf("%s is signed by %s, which would no longer be trusted: renew the certificate first", at.Cert, certs[0].Issuer.CommonName)
		}
		files = append(files, pki.PublicFile(at.CA, trusted...))
		shown[i] = showCert(dir, certs[0], trusted)
	}
	if err := pki.ReplaceFiles(nil, files); err != nil {
		return err
	}
	return a.writeTrust(shown)
}

func (a *app) writeTrust(shown []shownCert) error {
	if a.output != outputText {
		return a.writeJSON(shown)
	}
	table := tabwriter.NewWriter(a.stdout, 0, 0, 2, ' ', 0)
	for _, c := range shown {
		fmt.Fprintf(table, "%s\t%s\ttrusts %s\n", printable(c.Path), printable(c.who()), printable(strings.Join(c.Trusts, ", ")))
	}
	return wrapWrite(table.Flush())
}

// isSignedBy reports whether one of the authorities signed the first certificate, perhaps by
// way of the others. Whether they are still valid does not matter.
func isSignedBy(certs, authorities []*x509.Certificate) bool {
	roots, between := x509.NewCertPool(), x509.NewCertPool()
	for _, cert := range authorities {
		roots.AddCert(cert)
	}
	for _, cert := range certs[1:] {
		between.AddCert(cert)
	}
	_, err := certs[0].Verify(x509.VerifyOptions{
		Roots: roots, Intermediates: between, CurrentTime: certs[0].NotBefore.Add(1),
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	})
	return err == nil
}

func hasCert(list []*x509.Certificate, cert *x509.Certificate) bool {
	return slices.ContainsFunc(list, cert.Equal)
}
