package certs

import (
	"crypto/x509"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/edri-io/edri/internal/pki"
)

// Info describes a certificate. Its JSON form is stable.
type Info struct {
	Path       string    `json:"path"`
	Kind       string    `json:"kind"` // node, client, authority or other
	Name       string    `json:"name"`
	Hosts      []string  `json:"hosts,omitempty"`
	Authority  string    `json:"authority"`
	ValidUntil time.Time `json:"valid_until"`
	Key        string    `json:"key_sha256"`
	Trusts     []string  `json:"trusts,omitempty"`
	Problem    string    `json:"problem,omitempty"`
}

// infoOf describes a certificate whose holder trusts some authorities.
func infoOf(path string, cert *x509.Certificate, trusted []*x509.Certificate) Info {
	key := pki.KeyHash(cert)
	c := Info{
		Path: path, Kind: "other", Name: nameOf(cert), Hosts: pki.Hostnames(cert),
		Authority: cert.Issuer.CommonName, ValidUntil: cert.NotAfter.UTC(), Key: hex.EncodeToString(key[:]),
	}
	if h, ok := pki.HolderOf(cert); ok {
		c.Kind, c.Name = string(h.Kind), h.Name
	} else if cert.IsCA {
		c.Kind = "authority"
	}
	for _, authority := range trusted {
		c.Trusts = append(c.Trusts, nameOf(authority))
	}
	if time.Now().After(cert.NotAfter) {
		c.Problem = "has expired"
	}
	return c
}

// nameOf is the common name, or all of the name for authorities that give none.
func nameOf(cert *x509.Certificate) string {
	if cert.Subject.CommonName != "" {
		return cert.Subject.CommonName
	}
	return cert.Subject.String()
}

// Owner returns the name for people, such as "node n1".
func (c *Info) Owner() string {
	if c.Kind == string(pki.Node) || c.Kind == string(pki.Client) {
		return c.Kind + " " + c.Name
	}
	return c.Name
}

// Describe returns the certificates in a file, in a folder, or in its subfolders.
func Describe(path string) ([]Info, error) {
	if info, err := os.Stat(path); err == nil && !info.IsDir() {
		return describeFile(path)
	}
	folders, err := foldersOf([]string{path}, func(dir string) (bool, error) {
		_, err := pki.In(dir)
		if errors.Is(err, pki.ErrNoCertificate) {
			_, err = os.Stat(pki.AuthorityFiles(dir).Cert)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return false, nil
		}
		return err == nil, err
	})
	if err != nil {
		return nil, err
	}
	var shown []Info
	for _, dir := range folders {
		c, err := describeFolder(dir)
		if err != nil {
			return nil, err
		}
		shown = append(shown, c)
	}
	return shown, nil
}

func describeFile(path string) ([]Info, error) {
	certs, err := pki.ReadCertificates(path)
	if err != nil {
		return nil, err
	}
	shown := make([]Info, len(certs))
	for i, cert := range certs {
		shown[i] = infoOf(path, cert, nil)
	}
	return shown, nil
}

func describeFolder(dir string) (Info, error) {
	files, err := pki.In(dir)
	if errors.Is(err, pki.ErrNoCertificate) {
		files, err = pki.AuthorityFiles(dir), nil
	}
	if err != nil {
		return Info{}, err
	}
	certs, err := pki.ReadCertificates(files.Cert)
	if err != nil {
		return Info{}, err
	}
	var trusted []*x509.Certificate
	if files.CA != "" {
		if trusted, err = pki.ReadCertificates(files.CA); err != nil {
			return Info{}, err
		}
	}
	c := infoOf(filepath.Clean(dir), certs[0], trusted)
	// The key may be elsewhere.
	if _, err := pki.ReadPair(files.Cert, files.Key); err != nil && !errors.Is(err, fs.ErrNotExist) && c.Problem == "" {
		c.Problem = "cannot be used: " + err.Error()
	}
	return c, nil
}
