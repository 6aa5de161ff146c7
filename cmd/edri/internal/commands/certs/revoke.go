package certs

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/certs"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/internal/ui/explain"
)

func revokeCommand(a *app.App) *cobra.Command {
	var name string
	cmd := &cobra.Command{
		Use:   "revoke PATH|HASH",
		Short: "Revoke a lost or stolen key",
		Long: `Revoke the key of a TLS certificate. All nodes then refuse every certificate for that key.
Within seconds, they also close the connections that use such a certificate. PATH is a
certificate file or directory. HASH is the key's hash, which 'edri certs show' and
'edri certs renew --new-key' print.

To give the owner a new key, run 'edri certs renew --new-key'.`,
		Example: `  edri certs revoke certs/billing
  edri certs revoke 5d10fadcc5bcc95ecd3d5c381132da79d214cee6340085663bf5a34ea8520569 --name "laptop of ann"`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			key, holder, err := certs.KeyOf(args[0])
			if err != nil {
				return err
			}
			name = cmp.Or(name, holder)
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := c.RevokeKey(ctx, key, name); err != nil {
					return err
				}
				return writeKey(a, key, "revoked")
			})
		}),
	}
	cmd.Flags().StringVar(&name, "name", "", "the key's owner, for 'edri certs revoked'; default the name in the certificate")
	return cmd
}

func restoreCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "restore PATH|HASH",
		Short:   "Undo the revocation of a certificate's key",
		Example: `  edri certs restore certs/billing`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			key, _, err := certs.KeyOf(args[0])
			if err != nil {
				return err
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := c.RestoreKey(ctx, key); err != nil {
					return err
				}
				return writeKey(a, key, "restored")
			})
		}),
	}
}

func revokedCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "revoked",
		Short:   "List the revoked keys",
		Example: `  edri certs revoked`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			return a.WithAccess(ctx, func(_ context.Context, _ *client.Client, list client.AccessList) error {
				return writeRevoked(a, list.Revoked)
			})
		}),
	}
}

func writeKey(a *app.App, key [32]byte, state string) error {
	return a.WriteDone(map[string]string{"key_sha256": hex.EncodeToString(key[:]), "state": state}, "key %x is %s", key, state)
}

func writeRevoked(a *app.App, keys []client.RevokedKey) error {
	if a.Output != output.Text {
		type shownKey struct {
			Key     string    `json:"key_sha256"`
			Name    string    `json:"name"`
			Revoked time.Time `json:"revoked"`
		}
		shown := make([]shownKey, len(keys))
		for i, k := range keys {
			shown[i] = shownKey{hex.EncodeToString(k.Key[:]), k.Name, k.At}
		}
		return a.WriteJSON(shown)
	}
	table := output.NewTable(a.Stdout)
	fmt.Fprintln(table, "KEY\tREVOKED\tNAME")
	for _, k := range keys {
		fmt.Fprintf(table, "%x\t%s\t%s\n", k.Key, explain.Time(k.At), explain.Printable(k.Name))
	}
	return output.WrapWrite(table.Flush())
}
