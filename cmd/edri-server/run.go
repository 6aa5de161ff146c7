package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/server"
	"github.com/edri-io/edri/server/config"
)

func (p *program) runCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Run one node of a cluster",
		Long: `Run one node of a cluster. A cluster has one, three or five nodes.

To create a cluster, start each node with the same --peers: the Raft addresses of all
nodes. To add a node later, start it with --join and the API URL of any member. The new
node copies the cluster's data, and then becomes a voting member. If the new node takes
the place of an old node, also give --replace. Before a cluster of one node can grow,
restart that node with --join and the API URLs of the new nodes. To restart a node, run
the same command again.

A setting comes from the first of these places that has it:
  1. its flag                     --node-id
  2. its environment variable     EDRI_NODE_ID
  3. the YAML file of --config    node-id
  4. its default

Exit codes:
   0  the node was stopped
   1  any other error
   2  the configuration is invalid
  10  storage failed
  11  data is corrupt
  12  this version cannot execute a committed command
  13  a write to the log hung
  14  the node was removed from the cluster
  15  another process runs as this node`,
		Example: `  edri-server run --node-id n1 --data-dir ./n1 \
      --listen 127.0.0.1:7420 --raft-listen 127.0.0.1:7421 \
      --peers n1=127.0.0.1:7421,n2=127.0.0.1:7431,n3=127.0.0.1:7441
  edri-server run --node-id n4 --data-dir ./n4 \
      --listen 127.0.0.1:7450 --raft-listen 127.0.0.1:7451 --join http://127.0.0.1:7420
  edri-server run --config edri.yaml --print-config`,
		Args: cobra.NoArgs,
	}
	p.runsNode(cmd, config.Settings(), config.Read)
	return cmd
}

// runsNode makes cmd run a node. It adds the settings as flags, and gets their values from read.
func (p *program) runsNode(cmd *cobra.Command, settings []config.Setting, read func(config.Sources) (*config.Effective, error)) {
	var file string
	var printConfig bool
	flags := cmd.Flags()
	values := addSettings(flags, settings)
	flags.StringVar(&file, "config", "", "YAML file with the node's settings, workers and links; or set "+config.FileEnv)
	flags.BoolVar(&printConfig, "print-config", false, "print each setting and its source, then exit; the exit code is 2 if the settings are invalid")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		p.began = true
		for _, warning := range config.Misspelt(os.Environ()) {
			fmt.Fprintln(p.stderr, "edri-server: warning:", warning)
		}
		e, err := read(config.Sources{Flags: values.given(flags), LookupEnv: p.lookupEnv, File: file})
		if err != nil {
			return err
		}
		if printConfig {
			return errors.Join(e.WriteYAML(p.stdout), e.Check())
		}
		if err := e.Check(); err != nil {
			return err
		}
		return p.serve(cmd.Context(), e.Config, func(*server.Server) error { return nil })
	}
}

// settingFlags are the values of flags by setting.
type settingFlags map[string]*string

// addSettings makes a flag of each setting. Its value stays text: package server
// reads it, as it reads the environment and the file.
func addSettings(flags *pflag.FlagSet, settings []config.Setting) settingFlags {
	flags.SortFlags = false
	values := make(settingFlags, len(settings))
	for _, s := range settings {
		value := new(string)
		values[s.Name] = value
		doc := s.Doc
		if s.Default != "" && s.Default != "false" {
			doc += fmt.Sprintf(" (default %s)", s.Default)
		}
		flags.Var(settingValue{value, cmp.Or(s.Value, "true|false")}, s.Name, doc)
		if s.Value == "" {
			flags.Lookup(s.Name).NoOptDefVal = "true"
		}
	}
	return values
}

// settingValue is the text of a flag, with its name in the help.
type settingValue struct {
	text *string
	name string
}

var _ pflag.Value = settingValue{}

func (v settingValue) String() string {
	if v.text == nil {
		return ""
	}
	return *v.text
}
func (v settingValue) Set(s string) error { *v.text = s; return nil }
func (v settingValue) Type() string       { return v.name }

// given returns the values of the flags that stand on the command line.
func (v settingFlags) given(flags *pflag.FlagSet) map[string]string {
	found := map[string]string{}
	for name, value := range v {
		if flags.Changed(name) {
			found[name] = *value
		}
	}
	return found
}
