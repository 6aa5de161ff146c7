package main

import (
	"context"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/internal/pki"
)

func (a *app) certsShowCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "show PATH...",
		Short: "Show the owners and expiry dates of certificates",
		Long: `Show each certificate's owner, hosts, issuer and expiry date, and the authorities that
its owner trusts. PATH is a certificate file, a folder with certificates, or the parent
of such folders.

A key is shown as the SHA-256 hash of its public part. Renewal keeps that hash. The exit
code is 1 if a certificate has expired or does not match its key.`,
		Example: `  edri certs show certs
  edri certs show /etc/edri/tls --output json`,
		Args: cobra.MinimumNArgs(1),
		RunE: a.does(func(_ context.Context, args []string) error { return a.showCerts(args) }),
	}
}

// shownCert is a certificate for people, and as JSON.
type shownCert struct {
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

// showCert describes a certificate whose holder trusts some authorities.
func showCert(path string, cert *x509.Certificate, trusted []*x509.Certificate) shownCert {
	key := pki.KeyHash(cert)
	c := shownCert{
		Path: path, Kind: "other", Name: nameOf(cert), Hosts: pki.Hosts(cert),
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

func (c *shownCert) who() string {
	if c.Kind == string(pki.Node) || c.Kind == string(pki.Client) {
		return c.Kind + " " + c.Name
	}
	return c.Name
}

func (c *shownCert) write(w *tabwriter.Writer) {
	fmt.Fprintf(w, "%s\t%s\n", printable(c.Path), printable(c.who()))
	if len(c.Hosts) > 0 {
		fmt.Fprintf(w, "  hosts\t%s\n", printable(strings.Join(c.Hosts, ", ")))
	}
	fmt.Fprintf(w, "  authority\t%s\n", printable(c.Authority))
	if len(c.Trusts) > 0 {
		fmt.Fprintf(w, "  trusts\t%s\n", printable(strings.Join(c.Trusts, ", ")))
	}
	left := fmt.Sprintf("in %d days", int(time.Until(c.ValidUntil).Hours()/24))
	if time.Now().After(c.ValidUntil) {
		left = "which is past"
	}
	fmt.Fprintf(w, "  valid until\t%s, %s\n", c.ValidUntil.Format(time.DateOnly), left)
	fmt.Fprintf(w, "  key\t%s\n", c.Key)
	if c.Problem != "" {
		fmt.Fprintf(w, "  problem\t%s\n", c.Problem)
	}
}

func (a *app) showCerts(paths []string) error {
	var shown []shownCert
	for _, path := range paths {
		found, err := describeCerts(path)
		if err != nil {
			return err
		}
		shown = append(shown, found...)
	}
	var problems []string
	for _, c := range shown {
		if c.Problem != "" {
			problems = append(problems, c.Path+" "+c.Problem)
		}
	}
	if err := a.writeCerts(shown); err != nil {
		return err
	}
	if len(problems) > 0 {
		return errors.New(strings.Join(problems, "; "))
	}
	return nil
}

func (a *app) writeCerts(shown []shownCert) error {
	if a.output != outputText {
		return a.writeJSON(shown)
	}
	table := tabwriter.NewWriter(a.stdout, 0, 0, 2, ' ', 0)
	for i := range shown {
		shown[i].write(table)
	}
	return wrapWrite(table.Flush())
}

func describeCerts(path string) ([]shownCert, error) {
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
	var shown []shownCert
	for _, dir := range folders {
		c, err := describeFolder(dir)
		if err != nil {
			return nil, err
		}
		shown = append(shown, c)
	}
	return shown, nil
}

func describeFile(path string) ([]shownCert, error) {
	certs, err := pki.ReadCertificates(path)
	if err != nil {
		return nil, err
	}
	shown := make([]shownCert, len(certs))
	for i, cert := range certs {
		shown[i] = showCert(path, cert, nil)
	}
	return shown, nil
}

func describeFolder(dir string) (shownCert, error) {
	files, err := pki.In(dir)
	if errors.Is(err, pki.ErrNoCertificate) {
		files, err = pki.AuthorityFiles(dir), nil
	}
	if err != nil {
		return shownCert{}, err
	}
	certs, err := pki.ReadCertificates(files.Cert)
	if err != nil {
		return shownCert{}, err
	}
	var trusted []*x509.Certificate
	if files.CA != "" {
		if trusted, err = pki.ReadCertificates(files.CA); err != nil {
			return shownCert{}, err
		}
	}
	c := showCert(filepath.Clean(dir), certs[0], trusted)
	// The key may be elsewhere.
	if _, err := pki.ReadPair(files.Cert, files.Key); err != nil && !errors.Is(err, fs.ErrNotExist) && c.Problem == "" {
		c.Problem = "cannot be used: " + err.Error()
	}
	return c, nil
}
