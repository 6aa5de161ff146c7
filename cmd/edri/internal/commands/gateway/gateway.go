package gateway

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
)

// Command returns the command `edri gateway`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "gateway", Short: "Serve web applications on the cluster"}
	a.Group(cmd)
	cmd.AddCommand(newCommand(a), checkCommand(a), runCommand(a))
	return cmd
}

func checkCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "check DIR",
		Short: "Check the files of a site",
		Long: `Check the files of a site and print each mistake with its file and line. The exit code
is 1 if there are mistakes. No cluster is needed.`,
		Example: `  edri gateway check ./shop`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(_ context.Context, args []string) error {
			site, err := gateway.Load(args[0])
			if err != nil {
				return writeFaults(a, args[0], err)
			}
			return a.WriteDone(map[string]string{"site": site.Name(), "version": site.Version()}, "site %s has no mistakes", explain.Printable(site.Name()))
		}),
	}
}

// writeFaults writes the mistakes of a site, if err is them, and returns the error of the command.
func writeFaults(a *app.App, dir string, err error) error {
	var faults gateway.Faults
	if !errors.As(err, &faults) {
		return err
	}
	if a.Output != output.Text {
		type shown struct {
			File string `json:"file"`
			Line int    `json:"line,omitempty"`
			Text string `json:"text"`
		}
		var all []shown
		for _, f := range faults {
			all = append(all, shown(f))
		}
		err = a.WriteJSON(all)
	} else {
		for _, f := range faults {
			if _, err = fmt.Fprintln(a.Stdout, explain.Printable(f.String())); err != nil {
				break
			}
		}
	}
	if err != nil {
		return output.WrapWrite(err)
	}
	return event.Errorf(event.CodeInvalid, "%s has %s", dir, plural.Count(len(faults), "mistake"))
}

// newSites has the example site, and the files that a login adds or replaces.
//
//go:embed all:newsite all:newsite-login
var newSites embed.FS

func newCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "new DIR",
		Short: "Create a small example site",
		Long: `Create a small site in a new directory: a guestbook with a form and a page of entries. The
site needs only a running node. With --login, visitors must sign up and log in before they
can write a guestbook entry.`,
		Example: `  edri gateway new guestbook
  edri gateway new club --login
  edri gateway run guestbook`,
		Args: cobra.ExactArgs(1),
	}
	login := cmd.Flags().Bool("login", false, "add accounts, with pages to sign up, log in and change the password")
	cmd.RunE = a.Action(func(_ context.Context, args []string) error {
		if err := os.Mkdir(args[0], 0o777); errors.Is(err, fs.ErrExist) {
			return event.Errorf(event.CodeExists, "%s already exists: name a new folder", args[0])
		} else if err != nil {
			return fmt.Errorf("make folder: %w", err)
		}
		err := writeSite(args[0], "newsite")
		if err == nil && *login {
			err = writeSite(args[0], "newsite-login")
		}
		if err != nil {
			return fmt.Errorf("write site: %w", err)
		}
		_, err = fmt.Fprintf(a.Stdout, "wrote %s: serve it with '%s'\n", explain.Printable(args[0]), shell.Edri("gateway run", args[0]))
		return output.WrapWrite(err)
	})
	return cmd
}

// writeSite copies a folder of newSites into dir. Unlike os.CopyFS, it replaces files.
func writeSite(dir, folder string) error {
	return fs.WalkDir(newSites, folder, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		to := filepath.Join(dir, strings.TrimPrefix(name, folder))
		if d.IsDir() {
			return os.MkdirAll(to, 0o777)
		}
		text, err := newSites.ReadFile(name)
		if err != nil {
			return err
		}
		return os.WriteFile(to, text, 0o666)
	})
}
