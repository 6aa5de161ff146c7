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

// localHosts are in each node's certificate, so that programs on its machine reach it.
var localHosts = []string{"localhost", "127.0.0.1", "::1"}

// IssueNode makes the folder out for a node, given as NAME=HOST[,HOST...]. The authority in the
// folder ca signs. If out is empty, the folder is NAME, next to ca.
func IssueNode(ca, out, node string) ([]Info, error) {
	name, hosts, err := parseNode(node)
	if err != nil {
		return nil, err
	}
	return issue(ca, out, pki.Holder{Kind: pki.Node, Name: name}, hosts)
}

// IssueClient is IssueNode for a program or a person.
func IssueClient(ca, out, name string) ([]Info, error) {
	if err := pki.CheckName(name); err != nil {
		return nil, &cli.UsageError{Err: err}
	}
	return issue(ca, out, pki.Holder{Kind: pki.Client, Name: name}, nil)
}

func issue(ca, out string, h pki.Holder, hosts []string) ([]Info, error) {
	authority, err := readAuthority(ca)
	if err != nil {
		return nil, err
	}
	if out == "" {
		out = filepath.Join(filepath.Dir(filepath.Clean(ca)), h.Name)
	}
	pair, err := authority.Issue(h, hosts, time.Now())
	if err != nil {
		return nil, err
	}
	trusted := []*x509.Certificate{authority.Certificate}
	files, err := pki.FilesWith(pki.FilesOf("", h.Kind), pair, trusted...)
	if err != nil {
		return nil, err
	}
	if err := pki.CreateFolder(nil, out, files); err != nil {
		return nil, err
	}
	return []Info{infoOf(out, pair.Certificate, trusted)}, nil
}

// CreateAuthority makes the folder out with a new authority.
func CreateAuthority(out string) ([]Info, error) {
	authority, err := pki.NewAuthority(time.Now())
	if err != nil {
		return nil, err
	}
	files, err := pki.FilesWith(pki.AuthorityFiles(""), authority.Pair)
	if err != nil {
		return nil, err
	}
	return []Info{infoOf(out, authority.Certificate, nil)}, pki.CreateFolder(nil, out, files)
}

// parseNode reads a node's name and hosts, such as n1=10.0.0.1,n1.example.org.
func parseNode(text string) (name string, hosts []string, err error) {
	name, list, given := strings.Cut(text, "=")
	if err := pki.CheckName(name); err != nil {
		return "", nil, cli.Usagef("%s: %w", text, err)
	}
	if !given {
		return "", nil, cli.Usagef("%s: needs the names and addresses at which clients reach the node, such as %s=10.0.0.1,%s.example.org", text, name, name)
	}
	hosts, err = nodeHostnames(strings.Split(list, ","))
	if err != nil {
		return "", nil, cli.Usagef("%s: %w", text, err)
	}
	return name, hosts, nil
}

// nodeHostnames returns the hosts in a node's certificate.
func nodeHostnames(given []string) ([]string, error) {
	var hosts []string
	for _, host := range slices.Concat(given, localHosts) {
		host = strings.TrimSpace(host)
		if err := pki.CheckHostname(host); err != nil {
			return nil, err
		}
		if !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	return hosts, nil
}
