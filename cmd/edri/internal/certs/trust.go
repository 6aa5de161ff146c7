package certs

import (
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/edri-io/edri/internal/pki"
)

// Trust adds the authorities of ca, a folder or a file, to the nodes and clients in the paths.
// With only, it removes all other authorities.
func Trust(ca string, only bool, paths []string) ([]Info, error) {
	if info, err := os.Stat(ca); err == nil && info.IsDir() {
		ca = pki.AuthorityFiles(ca).Cert
	}
	added, err := pki.ReadCertificates(ca)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(added, func(c *x509.Certificate) bool { return !c.IsCA }); i >= 0 {
		return nil, fmt.Errorf("%s has the certificate of %s, which is not an authority", ca, nameOf(added[i]))
	}
	dirs, err := holderFolders(slices.DeleteFunc(slices.Clone(paths), isTokenFolder))
	if err != nil {
		return nil, err
	}
	var files []pki.File
	shown := make([]Info, len(dirs))
	for i, dir := range dirs {
		at, err := pki.In(dir)
		if err != nil {
			return nil, err
		}
		certs, err := pki.ReadCertificates(at.Cert)
		if err != nil {
			return nil, err
		}
		trusted := added
		if !only {
			before, err := pki.ReadCertificates(at.CA)
			if err != nil {
				return nil, err
			}
			trusted = withAuthorities(before, added...)
		} else if !isSignedBy(certs, added) {
			return nil, fmt.Errorf("%s is signed by %s, which would no longer be trusted: renew the certificate first", at.Cert, certs[0].Issuer.CommonName)
		}
		files = append(files, pki.PublicFile(at.CA, trusted...))
		shown[i] = infoOf(dir, certs[0], trusted)
	}
	for _, dir := range paths {
		dir = filepath.Clean(dir)
		if !isTokenFolder(dir) || slices.ContainsFunc(shown, func(c Info) bool { return c.Path == dir }) {
			continue
		}
		file, trusted := pki.AuthorityFiles(dir).Cert, added
		if !only {
			before, err := pki.ReadCertificates(file)
			if err != nil {
				return nil, err
			}
			trusted = withAuthorities(before, added...)
		}
		files = append(files, pki.PublicFile(file, trusted...))
		shown = append(shown, infoOf(dir, trusted[0], trusted))
	}
	return shown, pki.ReplaceFiles(nil, files)
}

// isTokenFolder reports whether a folder has ca.crt, but no authority's key and no node or client.
func isTokenFolder(dir string) bool {
	at := pki.AuthorityFiles(dir)
	_, certErr := os.Stat(at.Cert)
	_, keyErr := os.Stat(at.Key)
	_, holderErr := holderFolders([]string{dir})
	return certErr == nil && errors.Is(keyErr, os.ErrNotExist) && errors.Is(holderErr, pki.ErrNoCertificate)
}

// SkippedByTrust returns the subfolders that have only ca.crt, and are not among the changed folders. Trust changes
// such a folder only if it is named, because it may belong to an authority whose key is kept elsewhere.
func SkippedByTrust(paths []string, changed []Info) (skipped []string) {
	for _, path := range paths {
		entries, _ := os.ReadDir(path) // the result only decides about a warning
		for _, entry := range entries {
			dir := filepath.Join(path, entry.Name())
			if isTokenFolder(dir) && !slices.ContainsFunc(changed, func(c Info) bool { return c.Path == dir }) {
				skipped = append(skipped, dir)
			}
		}
	}
	return skipped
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

// withAuthorities adds the certificates that are missing.
func withAuthorities(list []*x509.Certificate, more ...*x509.Certificate) []*x509.Certificate {
	list = append([]*x509.Certificate(nil), list...)
	for _, cert := range more {
		if !slices.ContainsFunc(list, cert.Equal) {
			list = append(list, cert)
		}
	}
	return list
}
