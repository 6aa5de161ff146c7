package certs

import (
	"fmt"
	"time"

	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/pki"
)

// RenewConfig says how to renew certificates. Errors name its fields as flags.
type RenewConfig struct {
	CA     string // the folder of the authority that signs
	NewKey bool
	Hosts  []string // new hosts of a single node; empty: keep them
}

// Renewal is a renewed certificate.
type Renewal struct {
	Info
	OldKey string // the hash of the key before
	// ExpiresEarly says that the authority's own expiry has shortened the certificate's life.
	ExpiresEarly bool
	// AddedAuthority says that the folder did not trust the signing authority before.
	AddedAuthority bool

	files []pki.File
}

// Renew renews the certificates of the nodes and clients in the paths. If a file cannot be
// written, it returns the finished renewals with the error.
func Renew(paths []string, cfg RenewConfig) ([]Renewal, error) {
	authority, err := readAuthority(cfg.CA)
	if err != nil {
		return nil, err
	}
	dirs, err := holderFolders(paths)
	if err != nil {
		return nil, err
	}
	if len(cfg.Hosts) > 0 && len(dirs) != 1 {
		return nil, cli.Usagef("--hosts: needs exactly one folder, got %d", len(dirs))
	}
	// Mistakes are found before any file changes.
	renewals := make([]Renewal, len(dirs))
	for i, dir := range dirs {
		if renewals[i], err = renew(authority, dir, cfg); err != nil {
			return nil, err
		}
	}
	for i, r := range renewals {
		if err := pki.ReplaceFiles(nil, r.files); err != nil {
			return renewals[:i], err
		}
	}
	return renewals, nil
}

// renew makes the files that change in a folder.
func renew(authority *pki.Authority, dir string, cfg RenewConfig) (Renewal, error) {
	at, err := pki.In(dir)
	if err != nil {
		return Renewal{}, err
	}
	certs, err := pki.ReadCertificates(at.Cert)
	if err != nil {
		return Renewal{}, err
	}
	old := certs[0]
	h, ok := pki.HolderOf(old)
	if !ok {
		return Renewal{}, fmt.Errorf("%s is not an edri node or client certificate: renew it with the authority that issued it", at.Cert)
	}
	hosts := pki.Hostnames(old)
	if len(cfg.Hosts) > 0 {
		if h.Kind != pki.Node {
			return Renewal{}, cli.Usagef("--hosts: %s is a client, and only nodes have hosts", dir)
		}
		if hosts, err = nodeHostnames(cfg.Hosts); err != nil {
			return Renewal{}, cli.Usagef("--hosts: %w", err)
		}
	}
	trusted, err := pki.ReadCertificates(at.CA)
	if err != nil {
		return Renewal{}, err
	}
	var files []pki.File
	// Write ca.crt first, so that a node which reloads in between trusts the new certificate.
	if all := withAuthorities(trusted, authority.Certificate); len(all) > len(trusted) {
		trusted = all
		files = append(files, pki.PublicFile(at.CA, trusted...))
	}
	added := len(files) > 0
	pair, err := renewPair(authority, at, h, hosts, cfg.NewKey)
	if err != nil {
		return Renewal{}, err
	}
	if cfg.NewKey {
		changed, err := pki.FilesWith(at, pair)
		if err != nil {
			return Renewal{}, err
		}
		files = append(files, replacedFile(dir, old))
		files = append(files, changed...)
	} else {
		files = append(files, pki.PublicFile(at.Cert, pair.Certificate))
	}
	return Renewal{
		Info: infoOf(dir, pair.Certificate, trusted), OldKey: infoOf(dir, old, nil).Key,
		ExpiresEarly: pair.Certificate.NotAfter.Equal(authority.Certificate.NotAfter), AddedAuthority: added, files: files,
	}, nil
}

// renewPair makes a certificate. With newKey it does not read the old key. So it also repairs a
// folder whose last renewal was interrupted between the key and the certificate.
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
