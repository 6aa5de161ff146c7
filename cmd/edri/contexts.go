package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/textfile"
)

const (
	contextFlag = "context"
	contextEnv  = "EDRI_CONTEXT"
	contextsEnv = "EDRI_CONTEXTS" // the path of the file
)

// contexts is the file of saved contexts.
type contexts struct {
	// Use names the context for commands that are told of no server; "": none.
	Use      string                  `yaml:"use,omitempty"`
	Contexts map[string]savedContext `yaml:"contexts,omitempty"`
}

// savedContext says where a cluster is, and who calls. Paths are absolute.
type savedContext struct {
	Server    string `yaml:"server" json:"server"`
	TLS       string `yaml:"tls,omitempty" json:"tls,omitempty"`
	TokenFile string `yaml:"token-file,omitempty" json:"token_file,omitempty"`
}

// contextsPath is where the file is or will be.
func (a *app) contextsPath() (string, error) {
	if path, _ := a.lookupEnv(contextsEnv); path != "" {
		return path, nil
	}
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", fmt.Errorf("find the contexts file: %w; set %s to its path", err, contextsEnv)
	}
	return filepath.Join(dir, "edri", "contexts.yaml"), nil
}

// readContexts reads the file; without one there are no contexts.
func (a *app) readContexts() (contexts, error) {
	all := contexts{Contexts: map[string]savedContext{}}
	path, err := a.contextsPath()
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
		all.Contexts = map[string]savedContext{}
	}
	return all, nil
}

// writeContexts replaces the file, whole or not at all. Only its owner can read it.
func (a *app) writeContexts(all contexts) error {
	path, err := a.contextsPath()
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

// namedContext is the context that the command line or the environment names; "": none.
func (a *app) namedContext() string {
	if a.flags.Changed(contextFlag) {
		return a.flags.Lookup(contextFlag).Value.String()
	}
	name, _ := a.lookupEnv(contextEnv)
	return name
}

// savedContext returns the settings of a context; "": of the one in use, if there is one.
func (a *app) savedContext(name string) (access, error) {
	if _, err := a.contextsPath(); err != nil && name == "" {
		return access{}, nil // a service without a home has no contexts
	}
	all, err := a.readContexts()
	if err != nil {
		return access{}, err
	}
	name = cmp.Or(name, all.Use)
	if name == "" {
		return access{}, nil
	}
	c, err := all.find(name)
	s := access{serverSetting: c.Server}
	if c.TLS != "" {
		s[tlsSetting] = c.TLS
	}
	if c.TokenFile != "" {
		s[tokenFileSetting] = c.TokenFile
	}
	return s, err
}

// completeContexts gives a shell the names of contexts.
func (a *app) completeContexts(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	all, err := a.readContexts()
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	return slices.Sorted(maps.Keys(all.Contexts)), cobra.ShellCompDirectiveNoFileComp
}

func (all contexts) find(name string) (savedContext, error) {
	c, ok := all.Contexts[name]
	if !ok {
		return c, event.Errorf(event.CodeNotFound, "there is no context %q; 'edri context ls' lists them", name)
	}
	return c, nil
}
