package main

import (
	"context"
	"crypto/x509"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/internal/pki"
)

type renewFlags struct {
	ca     string
	newKey bool
	hosts  []string
}

func (a *app) certsRenewCommand() *cobra.Command {
	var f renewFlags
	cmd := &cobra.Command{
		Use:   "renew DIR...",
		Short: "Renew the certificates of nodes and clients",
		Long: `Renew the certificate in each folder for another five years. DIR is the folder of a node
or a client, or the parent of such folders. The key and the authorities in ca.crt stay.
The signing authority is added to ca.crt if it is missing.

Copy the changed files to their machines. Nodes reload them automatically.`,
		Example: `  edri certs renew certs
  edri certs renew certs/n1 certs/admin --ca certs/ca
  edri certs renew certs/n1 --new-key
  edri certs renew certs/n1 --hosts 10.0.0.7,n1.example.org`,
		Args: cobra.MinimumNArgs(1),
		RunE: a.does(func(_ context.Context, args []string) error { return a.renewCerts(f, args) }),
	}
	cmd.Flags().StringVar(&f.ca, "ca", defaultAuthority, "the folder of the authority that signs")
	cmd.Flags().BoolVar(&f.newKey, "new-key", false, "also create new keys, for example after a key was lost or stolen")
	cmd.Flags().StringSliceVar(&f.hosts, "hosts", nil, "new names and addresses for the node; needs exactly one DIR")
	return cmd
}

// renewal is a folder whose certificate is made again.
type renewal struct {
	files []pki.File
	shown shownCert
	old   shownCert
}

func (a *app) renewCerts(f renewFlags, paths []string) error {
	authority, err := readAuthority(f.ca)
	if err != nil {
		return err
	}
	dirs, err := holderFolders(paths)
	if err != nil {
		return err
	}
	if len(f.hosts) > 0 && len(dirs) != 1 {
		return usagef("--hosts: needs exactly one folder, got %d", len(dirs))
	}
	// Mistakes are found before any file changes.
	renewals := make([]renewal, len(dirs))
	for i, dir := range dirs {
		if renewals[i], err = renew(authority, dir, f); err != nil {
			return err
		}
	}
	var made []shownCert
	var note strings.Builder
	for _, r := range renewals {
		if err := pki.ReplaceFiles(nil, r.files); err != nil {
			return err
		}
		made = append(made, r.shown)
		if r.shown.Key != r.old.Key {
			fmt.Fprintf(&note, "%s has a new key. If the old one was lost: edri certs revoke %s\n", printable(r.shown.Path), r.old.Key)
		}
		if r.shown.ValidUntil.Equal(authority.Certificate.NotAfter.UTC()) {
			a.warn([]string{fmt.Sprintf("%s expires early, together with its authority; to replace the authority, see 'edri certs authority --help'", r.shown.Path)})
		}
	}
	return a.writeMade(made, note.String())
}

// renew makes the files that change in a folder.
func renew(authority *pki.Authority, dir string, f renewFlags) (renewal, error) {
	at, err := pki.In(dir)
	if err != nil {
		return renewal{}, err
	}
	certs, err := pki.ReadCertificates(at.Cert)
	if err != nil {
		return renewal{}, err
	}
	old := certs[0]
	h, ok := pki.HolderOf(old)
	if !ok {
		return renewal{}, fmt.Errorf("%s is not an edri node or client certificate: renew it with the authority that issued it", at.Cert)
	}
	hosts := pki.Hosts(old)
	if len(f.hosts) > 0 {
		if h.Kind != pki.Node {
			return renewal{}, usagef("--hosts: %s is a client, and only nodes have hosts", dir)
		}
		if hosts, err = nodeHosts(f.hosts); err != nil {
			return renewal{}, usagef("--hosts: %w", err)
		}
	}
	trusted, err := pki.ReadCertificates(at.CA)
	if err != nil {
		return renewal{}, err
	}
	var files []pki.File
	// First the authority: whoever reads the files meanwhile must be able to trust the rest.
	if all := withAuthorities(trusted, authority.Certificate); len(all) > len(trusted) {
		trusted = all
		files = append(files, pki.PublicFile(at.CA, trusted...))
	}
	pair, err := renewPair(authority, at, h, hosts, f.newKey)
	if err != nil {
		return renewal{}, err
	}
	if f.newKey {
		changed, err := pki.FilesWith(at, pair)
		if err != nil {
			return renewal{}, err
		}
		files = append(files, changed...)
	} else {
		files = append(files, pki.PublicFile(at.Cert, pair.Certificate))
	}
	return renewal{files, showCert(dir, pair.Certificate, trusted), showCert(dir, old, nil)}, nil
}

// renewPair makes a certificate. Where the key is new, the old one need not fit: so a renewal
// that was interrupted between the two files is mended by the next.
func renewPair(authority *pki.Authority, at pki.Files, h pki.Holder, hosts []string, newKey bool) (pki.Pair, error) {
	if newKey {
		return authority.Issue(h, hosts, time.Now())
	}
	old, err := pki.ReadPair(at.Cert, at.Key)
	if err != nil {
		return pki.Pair{}, fmt.Errorf("%w; use --new-key to create a new key", err)
	}
	return authority.Certify(h, hosts, old.Key, time.Now())
}

// withAuthorities adds the certificates that are missing.
func withAuthorities(list []*x509.Certificate, more ...*x509.Certificate) []*x509.Certificate {
	list = append([]*x509.Certificate(nil), list...)
	for _, cert := range more {
		if !hasCert(list, cert) {
			list = append(list, cert)
		}
	}
	return list
}
