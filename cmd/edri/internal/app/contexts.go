package app

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/textfile"
)

// ContextOfFlags returns the flags as a context, once a client takes them.
func (a *App) ContextOfFlags() (SavedContext, error) {
	var c SavedContext
	flags := access{}
	for _, name := range []string{serverSetting, tlsSetting, tokenFileSetting} {
		flags[name] = a.Flags.Lookup(name).Value.String()
	}
	cfg, err := flags.clientConfig()
	if err != nil {
		return c, err
	}
	checked, err := client.New(cfg)
	if err != nil {
		return c, cli.Usagef("--server: %w", err)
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
	c = SavedContext{Server: strings.Join(servers, ","), TLS: flags[tlsSetting], TokenFile: flags[tokenFileSetting]}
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

const (
	contextFlag = "context"
	contextEnv  = "EDRI_CONTEXT"
	ContextsEnv = "EDRI_CONTEXTS" // the path of the file
)

// Contexts is the file of saved contexts.
type Contexts struct {
	// Use names the context for commands that are told of no server; "": none.
	Use      string                  `yaml:"use,omitempty"`
	Contexts map[string]SavedContext `yaml:"contexts,omitempty"`
}

// SavedContext says where a cluster is, and who calls. Paths are absolute.
type SavedContext struct {
	Server    string `yaml:"server" json:"server"`
	TLS       string `yaml:"tls,omitempty" json:"tls,omitempty"`
	TokenFile string `yaml:"token-file,omitempty" json:"token_file,omitempty"`
}

// ContextsPath is where the file is or will be.
func (a *App) ContextsPath() (string, error) {
	if path, _ := a.LookupEnv(ContextsEnv); path != "" {
		return path, nil
	}
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", fmt.Errorf("find the contexts file: %w; set %s to its path", err, ContextsEnv)
	}
	return filepath.Join(dir, "edri", "contexts.yaml"), nil
}

// ReadContexts reads the file; without one there are no contexts.
func (a *App) ReadContexts() (Contexts, error) {
	all := Contexts{Contexts: map[string]SavedContext{}}
	path, err := a.ContextsPath()
	if err != nil {
		return all, err
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	}
	if err != nil {
		return all, fmt.Errorf("read contexts: %w", err)
	}
	if text, err = textfile.Decode(text); err != nil {
		return all, fmt.Errorf("read contexts in %s: %w", path, err)
	}
	if err := yaml.Load(text, &all, yaml.WithKnownFields()); err != nil {
		return all, fmt.Errorf("read contexts in %s: %w", path, err)
	}
	if all.Contexts == nil {
		all.Contexts = map[string]SavedContext{}
	}
	return all, nil
}

// WriteContexts replaces the file, whole or not at all. Only its owner can read it.
func (a *App) WriteContexts(all Contexts) error {
	path, err := a.ContextsPath()
	if err != nil {
		return err
	}
	text, err := yaml.Dump(all)
	if err != nil {
		return fmt.Errorf("write contexts: %w", err)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return fmt.Errorf("write contexts: %w", err)
	}
	f, err := os.CreateTemp(filepath.Dir(path), ".contexts-*") // of mode 0600
	if err != nil {
		return fmt.Errorf("write contexts: %w", err)
	}
	defer os.Remove(f.Name()) // gone when all went well
	_, err = f.Write(text)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return fmt.Errorf("write contexts: %w", err)
	}
	return nil
}

// NamedContext is the context that the command line or the environment names; "": none.
func (a *App) NamedContext() string {
	if a.Flags.Changed(contextFlag) {
		return a.Flags.Lookup(contextFlag).Value.String()
	}
	name, _ := a.LookupEnv(contextEnv)
	return name
}

// savedContext returns the settings of the named context. An empty name means the context in use, if there is one.
func (a *App) savedContext(name string) (access, error) {
	if _, err := a.ContextsPath(); err != nil && name == "" {
		return access{}, nil // a service without a home has no contexts
	}
	all, err := a.ReadContexts()
	if err != nil {
		return access{}, err
	}
	name = cmp.Or(name, all.Use)
	if name == "" {
		return access{}, nil
	}
	c, err := all.Find(name)
	s := access{serverSetting: c.Server}
	if c.TLS != "" {
		s[tlsSetting] = c.TLS
	}
	if c.TokenFile != "" {
		s[tokenFileSetting] = c.TokenFile
	}
	return s, err
}

// CompleteContexts gives a shell the names of contexts.
func (a *App) CompleteContexts(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	all, err := a.ReadContexts()
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	return slices.Sorted(maps.Keys(all.Contexts)), cobra.ShellCompDirectiveNoFileComp
}

func (all Contexts) Find(name string) (SavedContext, error) {
	c, ok := all.Contexts[name]
	if !ok {
		return c, event.Errorf(event.CodeNotFound, "there is no context %q; 'edri context ls' lists them", name)
	}
	return c, nil
}
