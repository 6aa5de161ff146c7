package backup

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/server/explain"
)

func archiveKeygenCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "keygen FILE",
		Short: "Create a key that encrypts the archive and backups",
		Long: `Write a new encryption key to FILE, which must not exist. Copy the file into the secrets
directory of each node, and name it in the setting backup-key. No server is needed.

Keep another copy of the file away from the nodes. Nobody can restore an encrypted archive
or backup without its key.`,
		Example: `  edri archive keygen backup.key`,
		Args:    cobra.ExactArgs(1),
		RunE:    a.Action(func(_ context.Context, args []string) error { return createKeyFile(a, args[0]) }),
	}
}

func createKeyFile(a *app.App, path string) error {
	key, err := encryption.NewKey()
	if err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("create the key file: %w", err)
	}
	_, err = file.WriteString(key)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return fmt.Errorf("write the key file: %w", err)
	}
	fmt.Fprintf(a.Stderr, "Wrote %s. Keep a copy away from the nodes: a restore needs it.\n", explain.Printable(path))
	return nil
}

func keyFileFlag(cmd *cobra.Command, path *string) {
	cmd.Flags().Var(keyFileValue{path}, "key-file", "file with the encryption keys, if the nodes have the setting backup-key")
}

// keyFileValue refuses a second --key-file, which would otherwise replace the first.
type keyFileValue struct{ path *string }

func (v keyFileValue) String() string { return *v.path }

func (keyFileValue) Type() string { return "string" }

func (v keyFileValue) Set(path string) error {
	if *v.path != "" {
		return errors.New("give this flag once, and put all keys into one file")
	}
	*v.path = path
	return nil
}
