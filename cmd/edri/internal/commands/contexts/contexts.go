package contexts

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// Command returns the command `edri context`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "context",
		Short: "Save a cluster's servers and credentials under a name",
		Long: `A context saves a cluster's servers and credentials under a name. These commands do not
call the cluster.

Other commands take each setting from the first place that has it: flags, environment
variables, the current context. EDRI_CONTEXT or 'edri context use' chooses the current
context. If you name a server with --server or EDRI_URL, the whole current context is
ignored, so that its credentials are never sent to other servers. A context given with
--context always applies, and overrides EDRI_URL and the other variables.

Contexts are stored in edri/contexts.yaml in your configuration directory, or in the file
that EDRI_CONTEXTS names. The file contains no secrets, only the paths of your certificate
and token files.`,
		Example: `  edri context add production --server edri.example.org --tls certs/admin
  edri context use production
  edri cluster status`,
	}
	a.Group(cmd)
	cmd.AddCommand(addCommand(a), useCommand(a), listCommand(a), showCommand(a), removeCommand(a))
	return cmd
}

func addCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "add NAME --server URL[,URL]... [--tls DIR] [--token-file PATH]",
		Short:   "Save a context",
		Example: `  edri context add staging --server https://10.0.0.1:7420,https://10.0.0.2:7420 --tls certs/me --token-file token`,
		Args:    cobra.ExactArgs(1),
		RunE:    a.Action(func(_ context.Context, args []string) error { return addContext(a, args[0]) }),
	}
}

func addContext(a *app.App, name string) error {
	if err := event.CheckName("context", name); err != nil {
		return &cli.UsageError{Err: err}
	}
	if !a.Flags.Changed("server") {
		return cli.Usagef("--server is required")
	}
	all, err := a.ReadContexts()
	if err != nil {
		return err
	}
	if _, ok := all.Contexts[name]; ok {
		return event.Errorf(event.CodeExists, "context %q exists; 'edri context rm' deletes it", name)
	}
	c, err := a.ContextOfFlags()
	if err != nil {
		return err
	}
	all.Contexts[name] = c
	if err := a.WriteContexts(all); err != nil {
		return err
	}
	return writeContext(a, name, c, all.Use == name)
}

func useCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "use [NAME]",
		Short:   "Switch to a context; without NAME, stop using one",
		Example: `  edri context use production`,
		Args:    cobra.MaximumNArgs(1),
		RunE: a.Action(func(_ context.Context, args []string) error {
			all, err := a.ReadContexts()
			if err != nil {
				return err
			}
			all.Use = ""
			if len(args) == 1 {
				all.Use = args[0]
				if _, err := all.Find(all.Use); err != nil {
					return err
				}
			}
			return a.WriteContexts(all)
		}),
	}
}

func listCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "ls",
		Short:   "List the contexts; * marks the one in use",
		Example: `  edri context ls`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(context.Context, []string) error {
			all, err := a.ReadContexts()
			if err != nil {
				return err
			}
			out := output.NewListWriter(a.Stdout, a.Output)
			for _, name := range slices.Sorted(maps.Keys(all.Contexts)) {
				c := all.Contexts[name]
				err := out.Item(
					func(b []byte) ([]byte, error) {
						mark := " "
						if name == all.Use {
							mark = "*"
						}
						return fmt.Appendf(b, "%s %s  %s", mark, explain.Printable(name), explain.Printable(c.Server)), nil
					},
					func(b []byte) ([]byte, error) {
						return output.AppendJSONLine(b, newShownContext(name, c, name == all.Use))
					},
				)
				if err != nil {
					return err
				}
			}
			return out.Close()
		}),
	}
}

func showCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "show [NAME]",
		Short:   "Show a context, by default the one in use",
		Example: `  edri context show production`,
		Args:    cobra.MaximumNArgs(1),
		RunE: a.Action(func(_ context.Context, args []string) error {
			all, err := a.ReadContexts()
			if err != nil {
				return err
			}
			name := a.NamedContext()
			name = cmp.Or(name, all.Use)
			if len(args) == 1 {
				name = args[0]
			}
			if name == "" {
				return event.Errorf(event.CodeNotFound, "no context is in use")
			}
			c, err := all.Find(name)
			if err != nil {
				return err
			}
			return writeContext(a, name, c, name == all.Use)
		}),
	}
}

func removeCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "rm NAME",
		Short:   "Delete a context, but not its certificate and token files",
		Example: `  edri context rm staging`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(_ context.Context, args []string) error {
			all, err := a.ReadContexts()
			if err == nil {
				_, err = all.Find(args[0])
			}
			if err != nil {
				return err
			}
			delete(all.Contexts, args[0])
			if all.Use == args[0] {
				all.Use = ""
			}
			if err := a.WriteContexts(all); err != nil {
				return err
			}
			return a.WriteDeleted("context", args[0])
		}),
	}
}

// shownContext is a context as JSON.
type shownContext struct {
	Name  string `json:"name"`
	InUse bool   `json:"in_use"`
	app.SavedContext
}

func newShownContext(name string, c app.SavedContext, inUse bool) shownContext {
	return shownContext{name, inUse, c}
}

func writeContext(a *app.App, name string, c app.SavedContext, inUse bool) error {
	if a.Output != output.Text {
		return a.WriteJSON(newShownContext(name, c, inUse))
	}
	table := output.NewTable(a.Stdout)
	row := output.RowWriter(table)
	row("context", name)
	row("server", c.Server)
	row("tls", c.TLS)
	row("token file", c.TokenFile)
	return output.WrapWrite(table.Flush())
}
