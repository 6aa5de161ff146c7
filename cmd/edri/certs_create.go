package main

import (
	"context"
	"crypto/x509"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/internal/pki"
)

// The folders that create makes beside those of the nodes.
const (
	adminFolder     = "admin"
	authorityFolder = "ca"
)

func (a *app) certsCreateCommand() *cobra.Command {
	var out string
	cmd := &cobra.Command{
		Use:   "create NODE=HOST[,HOST...]...",
		Short: "Create the certificates of a new cluster",
		Long: `Create a certificate authority, a certificate for each node and one for the client
admin. Each gets its own folder. HOST is a name or an address at which clients reach the
node. Node certificates are also valid for localhost, 127.0.0.1 and ::1.

The --out folder must not exist. It appears only when it is complete.`,
		Example: `  edri certs create n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3,edri.example.org
  edri certs show certs`,
		Args: cobra.MinimumNArgs(1),
		RunE: a.does(func(_ context.Context, args []string) error { return a.createCerts(out, args) }),
	}
	cmd.Flags().StringVar(&out, "out", "certs", "the folder to create")
	return cmd
}

func (a *app) createCerts(out string, nodes []string) error {
	set, err := newCertSet(out)
	if err != nil {
		return err
	}
	var servers []string
	taken := map[string]bool{adminFolder: true, authorityFolder: true}
	for _, text := range nodes {
		name, hosts, err := parseNode(text)
		if err != nil {
			return err
		}
		folder := strings.ToLower(name) // some systems take N1 and n1 for one
		if taken[folder] {
			return usagef("%s: the folder name %s is already taken: give the node another name", text, name)
		}
		taken[folder] = true
		if server := serverAt(hosts); !slices.Contains(servers, server) {
			servers = append(servers, server)
		}
		if err := set.issue(pki.Holder{Kind: pki.Node, Name: name}, hosts); err != nil {
			return err
		}
	}
	if err := set.issue(pki.Holder{Kind: pki.Client, Name: adminFolder}, nil); err != nil {
		return err
	}
	if err := set.write(); err != nil {
		return err
	}
	return a.writeMade(set.made, fmt.Sprintf(`
Copy each node's folder only to that node, for example to /etc/edri/tls, and start the node with it:
  edri-server run --tls /etc/edri/tls ...
Then call the nodes as admin:
  edri cluster status --server %s --tls %s
Keep %s off the nodes: it can sign certificates that all nodes trust.
`, strings.Join(servers, ","), printable(filepath.Join(out, adminFolder)), printable(filepath.Join(out, authorityFolder))))
}

// serverAt returns a node's address for --server.
func serverAt(hosts []string) string {
	host := hosts[slices.IndexFunc(hosts, func(h string) bool { return !strings.HasPrefix(h, "*") })] // localhost is one
	if strings.Contains(host, ":") {
		return "[" + host + "]"
	}
	return host
}

// certSet is an authority and what it signs, in folders that are written together.
type certSet struct {
	out       string
	authority *pki.Authority
	now       time.Time
	files     []pki.File
	made      []shownCert
}

func newCertSet(out string) (*certSet, error) {
	s := &certSet{out: out, now: time.Now()}
	var err error
	s.authority, err = pki.NewAuthority(s.now)
	return s, err
}

func (s *certSet) issue(h pki.Holder, hosts []string) error {
	pair, err := s.authority.Issue(h, hosts, s.now)
	if err != nil {
		return err
	}
	files, err := pki.FilesWith(pki.FilesOf(h.Name, h.Kind), pair, s.authority.Certificate)
	s.files = append(s.files, files...)
	s.made = append(s.made, showCert(filepath.Join(s.out, h.Name), pair.Certificate, []*x509.Certificate{s.authority.Certificate}))
	return err
}

func (s *certSet) write() error {
	files, err := pki.FilesWith(pki.AuthorityFiles(authorityFolder), s.authority.Pair)
	if err != nil {
		return err
	}
	s.made = append(s.made, showCert(filepath.Join(s.out, authorityFolder), s.authority.Certificate, nil))
	return pki.CreateFolder(nil, s.out, append(s.files, files...))
}
