package certs

import (
	"crypto/x509"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/pki"
)

// The folders that Create makes beside those of the nodes.
const (
	AdminFolder     = "admin"
	AuthorityFolder = "ca"
)

// Create makes the folder out with an authority, the client admin and the nodes, each given as
// NAME=HOST[,HOST...]. It also returns the nodes' addresses for --server.
func Create(out string, nodes []string) (made []Info, servers []string, err error) {
	set, err := newCertSet(out)
	if err != nil {
		return nil, nil, err
	}
	taken := map[string]bool{AdminFolder: true, AuthorityFolder: true}
	for _, text := range nodes {
		name, hosts, err := parseNode(text)
		if err != nil {
			return nil, nil, err
		}
		folder := strings.ToLower(name) // some systems take N1 and n1 for one
		if taken[folder] {
			return nil, nil, cli.Usagef("%s: the folder name %s is already taken: give the node another name", text, name)
		}
		taken[folder] = true
		if server := serverAt(hosts); !slices.Contains(servers, server) {
			servers = append(servers, server)
		}
		if err := set.issue(pki.Holder{Kind: pki.Node, Name: name}, hosts); err != nil {
			return nil, nil, err
		}
	}
	if err := set.issue(pki.Holder{Kind: pki.Client, Name: AdminFolder}, nil); err != nil {
		return nil, nil, err
	}
	if err := set.write(); err != nil {
		return nil, nil, err
	}
	return set.made, servers, nil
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
	made      []Info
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
	s.made = append(s.made, infoOf(filepath.Join(s.out, h.Name), pair.Certificate, []*x509.Certificate{s.authority.Certificate}))
	return err
}

func (s *certSet) write() error {
	files, err := pki.FilesWith(pki.AuthorityFiles(AuthorityFolder), s.authority.Pair)
	if err != nil {
		return err
	}
	s.made = append(s.made, infoOf(filepath.Join(s.out, AuthorityFolder), s.authority.Certificate, nil))
	return pki.CreateFolder(nil, s.out, append(s.files, files...))
}
