package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
)

func (a *app) contextCommand() *cobra.Command {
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
	a.group(cmd)
	cmd.AddCommand(a.contextAddCommand(), a.contextUseCommand(), a.contextListCommand(), a.contextShowCommand(), a.contextRemoveCommand())
	return cmd
}

func (a *app) contextAddCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "add NAME --server URL[,URL]... [--tls DIR] [--token-file PATH]",
		Short:   "Save a context",
		Example: `  edri context add staging --server https://10.0.0.1:7420,https://10.0.0.2:7420 --tls certs/me --token-file token`,
		Args:    cobra.ExactArgs(1),
		RunE:    a.does(func(_ context.Context, args []string) error { return a.addContext(args[0]) }),
	}
}

func (a *app) addContext(name string) error {
	if err := event.CheckName("context", name); err != nil {
		return &cli.UsageError{Err: err}
	}
	if !a.flags.Changed("server") {
		return usagef("--server is required")
	}
	all, err := a.readContexts()
	if err != nil {
		return err
	}
	if _, ok := all.Contexts[name]; ok {
		return event.Errorf(event.CodeExists, "context %q exists; 'edri context rm' deletes it", name)
	}
	c, err := a.contextOfFlags()
	if err != nil {
		return err
	}
	all.Contexts[name] = c
	if err := a.writeContexts(all); err != nil {
		return err
	}
	return a.writeContext(name, c, all.Use == name)
}

// contextOfFlags returns the flags as a context, once a client takes them.
func (a *app) contextOfFlags() (savedContext, error) {
	var c savedContext
	flags := access{}
	for _, name := range []string{serverSetting, tlsSetting, tokenFileSetting} {
		flags[name] = a.flags.Lookup(name).Value.String()
	}
	cfg, err := flags.clientConfig()
	if err != nil {
		return c, err
	}
	checked, err := client.New(cfg)
	if err != nil {
		return c, usagef("--server: %w", err)
	}
	servers := checked.Servers()
	_ = checked.Close() // it was not used
	for i, s := range servers {
		if path, socket := strings.CutPrefix(s, "unix:"); socket {
			if path, err = filepath.Abs(path); err != nil {
				return c, fmt.Errorf("find the socket: %w", err)
			}
			servers[i] = "unix:" + path
		}
	}
	c = savedContext{Server: strings.Join(servers, ","), TLS: flags[tlsSetting], TokenFile: flags[tokenFileSetting]}
	for _, path := range []*string{&c.TLS, &c.TokenFile} {
		if *path == "" {
			continue
		}
		if *path, err = filepath.Abs(*path); err != nil {
			return c, fmt.Errorf("find the credentials: %w", err)
		}
	}
	return c, nil
}

func (a *app) contextUseCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "use [NAME]",
		Short:   "Switch to a context; without NAME, stop using one",
		Example: `  edri context use production`,
		Args:    cobra.MaximumNArgs(1),
		RunE: a.does(func(_ context.Context, args []string) error {
			all, err := a.readContexts()
			if err != nil {
				return err
			}
			all.Use = ""
			if len(args) == 1 {
				all.Use = args[0]
				if _, err := all.find(all.Use); err != nil {
					return err
				}
			}
			return a.writeContexts(all)
		}),
	}
}

func (a *app) contextListCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "ls",
		Short:   "List the contexts; * marks the one in use",
		Example: `  edri context ls`,
		Args:    cobra.NoArgs,
		RunE: a.does(func(context.Context, []string) error {
			all, err := a.readContexts()
			if err != nil {
				return err
			}
			out := newListWriter(a.stdout, a.output)
			for _, name := range slices.Sorted(maps.Keys(all.Contexts)) {
				c := all.Contexts[name]
				err := out.item(
					func(b []byte) ([]byte, error) {
						mark := " "
						if name == all.Use {
							mark = "*"
						}
						return fmt.Appendf(b, "%s %s  %s", mark, printable(name), printable(c.Server)), nil
					},
					func(b []byte) ([]byte, error) { return appendJSONLine(b, newShownContext(name, c, name == all.Use)) },
				)
				if err != nil {
					return err
				}
			}
			return out.close()
		}),
	}
}

func (a *app) contextShowCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "show [NAME]",
		Short:   "Show a context, by default the one in use",
		Example: `  edri context show production`,
		Args:    cobra.MaximumNArgs(1),
		RunE: a.does(func(_ context.Context, args []string) error {
			all, err := a.readContexts()
			if err != nil {
				return err
			}
			name := a.namedContext()
			name = cmp.Or(name, all.Use)
			if len(args) == 1 {
				name = args[0]
			}
			if name == "" {
				return event.Errorf(event.CodeNotFound, "no context is in use")
			}
			c, err := all.find(name)
			if err != nil {
				return err
			}
			return a.writeContext(name, c, name == all.Use)
		}),
	}
}

func (a *app) contextRemoveCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "rm NAME",
		Short:   "Delete a context, but not its certificate and token files",
		Example: `  edri context rm staging`,
		Args:    cobra.ExactArgs(1),
		RunE: a.does(func(_ context.Context, args []string) error {
			all, err := a.readContexts()
			if err == nil {
				_, err = all.find(args[0])
			}
			if err != nil {
				return err
			}
			delete(all.Contexts, args[0])
			if all.Use == args[0] {
				all.Use = ""
			}
			if err := a.writeContexts(all); err != nil {
				return err
			}
			return a.writeDeleted("context", args[0])
		}),
	}
}

// shownContext is a context as JSON.
type shownContext struct {
	Name  string `json:"name"`
	InUse bool   `json:"in_use"`
	savedContext
}

func newShownContext(name string, c savedContext, inUse bool) shownContext {
	return shownContext{name, inUse, c}
}

func (a *app) writeContext(name string, c savedContext, inUse bool) error {
	if a.output != outputText {
		return a.writeJSON(newShownContext(name, c, inUse))
	}
	table := newTable(a.stdout)
	row := rowWriter(table)
	row("context", name)
	row("server", c.Server)
	row("tls", c.TLS)
	row("token file", c.TokenFile)
	return wrapWrite(table.Flush())
}
