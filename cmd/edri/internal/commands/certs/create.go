package certs

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/certs"
	"github.com/edri-io/edri/server/explain"
)

func createCommand(a *app.App) *cobra.Command {
	var out string
	cmd := &cobra.Command{
		Use:   "create NODE=HOST[,HOST...]...",
		Short: "Create the certificates of a new cluster",
		Long: `Create a certificate authority, a certificate for each node and a client certificate named
"admin". Each certificate gets its own directory. HOST is a name or an address at which
clients reach the node. Node certificates are also valid for localhost, 127.0.0.1 and ::1.

The --out directory must not exist. The directory appears only after all certificates have
been written.`,
		Example: `  edri certs create n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3,edri.example.org
  edri certs show certs`,
		Args: cobra.MinimumNArgs(1),
		RunE: a.Action(func(_ context.Context, args []string) error { return createCerts(a, out, args) }),
	}
	cmd.Flags().StringVar(&out, "out", defaultFolder, "the directory to create")
	return cmd
}

func createCerts(a *app.App, out string, nodes []string) error {
	made, servers, err := certs.Create(out, nodes)
	if err != nil {
		return err
	}
	return writeMade(a, made, fmt.Sprintf(`
Copy each node's folder only to that node, for example to /etc/edri/tls, and start the node with it:
  edri-server run --tls /etc/edri/tls ...
Then call the nodes as admin:
  edri cluster status --server %s --tls %s
Keep %s off the nodes: it can sign certificates that all nodes trust.
`, strings.Join(servers, ","), explain.Printable(filepath.Join(out, certs.AdminFolder)), explain.Printable(filepath.Join(out, certs.AuthorityFolder))))
}
