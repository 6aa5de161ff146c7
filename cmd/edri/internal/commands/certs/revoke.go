package certs

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/certs"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/server/explain"
)

func revokeCommand(a *app.App) *cobra.Command {
	var name string
	var force bool
	cmd := &cobra.Command{
		Use:   "revoke PATH|HASH",
		Short: "Revoke a lost or stolen key",
		Long: `Revoke the key of a TLS certificate. All nodes then refuse every certificate for that key.
Within seconds, they also close the connections that use such a certificate. PATH is a
certificate file or directory. HASH is the key's hash, which 'edri certs show' and
'edri certs renew --new-key' print. The command looks for the certificate with that hash in
the directory certs. If it finds none, it needs --force.

To give the owner a new key, run 'edri certs renew --new-key'. The directory then has the
certificates of two keys. While the replaced key is valid, name the file of the lost key.`,
		Example: `  edri certs revoke certs/billing
  edri certs revoke 5d10fadcc5bcc95ecd3d5c381132da79d214cee6340085663bf5a34ea8520569 --force --name "laptop of ann"`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			key, err := certs.KeyOf(args[0], defaultFolder)
			switch {
			case err != nil:
				return err
			case key.IsAuthority:
				return cli.Usagef("%s is the certificate of an authority, and revoking its key would lock nobody out; "+
					"name the certificate of a node or client, or see 'edri certs authority --help'", key.Path)
			case key.Path == "" && !force:
				return cli.Usagef("no certificate in the directory %s has a key with this hash; name the certificate's file, "+
					"or add --force if the hash is a key_sha256 from 'edri certs', and not a fingerprint", defaultFolder)
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := checkNotRenewed(ctx, c, args[0], key); err != nil {
					return err
				}
				if err := c.RevokeKey(ctx, key.Hash, cmp.Or(name, key.Owner)); err != nil {
					return err
				}
				return writeKey(a, key.Hash, "revoked")
			})
		}),
	}
	cmd.Flags().StringVar(&name, "name", "", "the key's owner, for 'edri certs revoked'; default the name in the certificate")
	cmd.Flags().BoolVar(&force, "force", false, "revoke a HASH although its certificate is not at hand")
	return cmd
}

// checkNotRenewed refuses a directory that can mean two keys: its current key, and a replaced key that is still valid.
func checkNotRenewed(ctx context.Context, c *client.Client, dir string, current certs.Key) error {
	replaced, err := certs.ReplacedKeys(dir)
	if err != nil || len(replaced) == 0 {
		return err
	}
	list, err := c.Access(ctx)
	if err != nil {
		return err
	}
	var valid []string
	for _, key := range replaced {
		if !slices.ContainsFunc(list.Revoked, func(r client.RevokedKey) bool { return r.Key == key.Hash }) {
			valid = append(valid, key.Path)
		}
	}
	if len(valid) == 0 {
		return nil
	}
	return cli.Usagef("%s has a new key, and the replaced key is still valid; name the file of the lost key: %s for the replaced key, or %s for the new key",
		dir, strings.Join(valid, " or "), current.Path)
}

func restoreCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "restore PATH|HASH",
		Short:   "Undo the revocation of a certificate's key",
		Example: `  edri certs restore certs/billing`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			key, err := certs.KeyOf(args[0], defaultFolder)
			if err != nil {
				return err
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := c.RestoreKey(ctx, key.Hash); err != nil {
					return err
				}
				return writeKey(a, key.Hash, "restored")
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
