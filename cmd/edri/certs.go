package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/internal/pki"
)

// defaultAuthority is the authority's folder as 'edri certs create' makes it by default.
const defaultAuthority = "certs/ca"

// localHosts are in each node's certificate, so that programs on its machine reach it.
var localHosts = []string{"localhost", "127.0.0.1", "::1"}

func (a *app) certsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "certs",
		Short: "Create, show and renew TLS certificates",
		Long: `Create, show and renew the TLS certificates of a cluster. Only revoke, restore and
revoked call the cluster. The other commands work on local folders:

  a node's folder       ca.crt, node.crt and node.key
  a client's folder     ca.crt, client.crt and client.key
  an authority's folder ca.crt and ca.key, which sign the others' certificates

ca.crt lists the certificate authorities that the node or client trusts.`,
	}
	a.group(cmd)
	cmd.AddCommand(a.certsCreateCommand(), a.certsNodeCommand(), a.certsClientCommand(), a.certsShowCommand(),
		a.certsRenewCommand(), a.certsRevokeCommand(), a.certsRestoreCommand(), a.certsRevokedCommand(), a.certsAuthorityCommand(), a.certsTrustCommand())
	return cmd
}

// parseNode reads a node's name and hosts, such as n1=10.0.0.1,n1.example.org.
func parseNode(text string) (name string, hosts []string, err error) {
	name, list, given := strings.Cut(text, "=")
	if err := pki.CheckName(name); err != nil {
		return "", nil, usagef("%s: %w", text, err)
	}
	if !given {
		return "", nil, usagef("%s: needs the names and addresses at which clients reach the node, such as %s=10.0.0.1,%s.example.org", text, name, name)
	}
	hosts, err = nodeHosts(strings.Split(list, ","))
	if err != nil {
		return "", nil, usagef("%s: %w", text, err)
	}
	return name, hosts, nil
}

// nodeHosts returns the hosts in a node's certificate.
func nodeHosts(given []string) ([]string, error) {
	var hosts []string
	for _, host := range slices.Concat(given, localHosts) {
		host = strings.TrimSpace(host)
		if err := pki.CheckHost(host); err != nil {
			return nil, err
		}
		if !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	return hosts, nil
}

// holderFolders returns the folders of nodes and clients that the paths name: a path itself,
// or the folders in it.
func holderFolders(paths []string) ([]string, error) {
	return foldersOf(paths, func(dir string) (bool, error) {
		_, err := pki.In(dir)
		if errors.Is(err, pki.ErrNoCertificate) {
			return false, nil
		}
		return err == nil, err
	})
}

func foldersOf(paths []string, is func(dir string) (bool, error)) ([]string, error) {
	var found []string
	add := func(dir string) (bool, error) {
		ok, err := is(dir)
		if ok && !slices.Contains(found, dir) {
			found = append(found, dir)
		}
		return ok, err
	}
	for _, path := range paths {
		path = filepath.Clean(path)
		ok, err := add(path)
		if err != nil {
			return nil, err
		}
		if ok {
			continue
		}
		entries, err := os.ReadDir(path)
		if err != nil {
			return nil, fmt.Errorf("look for certificates: %w", err)
		}
		some := false
		for _, entry := range entries {
			if !entry.IsDir() {
				continue
			}
			ok, err := add(filepath.Join(path, entry.Name()))
			if err != nil {
				return nil, err
			}
			some = some || ok
		}
		if !some {
			return nil, fmt.Errorf("%s: %w, and neither have its subfolders", path, pki.ErrNoCertificate)
		}
	}
	return found, nil
}

// readAuthority reads the authority that signs.
func readAuthority(dir string) (*pki.Authority, error) {
	authority, err := pki.ReadAuthority(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("--ca %s: no authority found; name a folder with ca.crt and ca.key: %w", dir, err)
	}
	return authority, err
}

// writeMade shows folders whose certificates were made, and then a note.
func (a *app) writeMade(made []shownCert, note string) error {
	if a.output != outputText {
		return a.writeJSON(made)
	}
	table := tabwriter.NewWriter(a.stdout, 0, 0, 2, ' ', 0)
	for _, c := range made {
		fmt.Fprintf(table, "%s\t%s\tvalid until %s\n", printable(c.Path), printable(c.who()), c.ValidUntil.Format(time.DateOnly))
	}
	if err := table.Flush(); err != nil {
		return wrapWrite(err)
	}
	_, err := fmt.Fprint(a.stdout, note)
	return wrapWrite(err)
}
