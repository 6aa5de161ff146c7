package main

import (
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server"
	"github.com/edri-io/edri/server/config"
)

// devSettings are the settings of a development node, and their defaults where they
// differ.
var devSettings = []struct{ name, preset string }{
	{"data-dir", "edri-dev"}, {"secrets", ""}, {"listen", ""}, {"raft-listen", ""}, {"allow-hosts", ""}, {"log-level", "warn"}, {"log-format", ""},
	{"site", ""}, {"gateway-listen", ""}, {"push-allow", "127.0.0.0/8,::1"},
}

func (p *program) devCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "dev",
		Short: "Run a single node on this machine, for development",
		Long: `Run a cluster of one node that only this machine can reach. Its data is written to disk
and survives a restart.

With --site, the node also serves a web application for development. Each time you save
one of the application's files, the node registers the event types in types.yaml, runs the
workers listed in site.yaml and reloads the pages in your browser. Errors appear in the
browser.`,
		Example: `  edri-server dev
  edri-server dev --site ./shop
  edri-server dev --data-dir /tmp/trial --listen 127.0.0.1:0`,
		Args: cobra.NoArgs,
	}
	var offered []config.Setting
	preset := map[string]string{"node-id": "dev"}
	for _, s := range config.Settings() {
		for _, d := range devSettings {
			if d.name != s.Name {
				continue
			}
			if d.preset != "" {
				s.Default = d.preset
				preset[s.Name] = d.preset
			}
			offered = append(offered, s)
		}
	}
	values := addSettings(cmd.Flags(), offered)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		p.began = true
		flags := values.given(cmd.Flags())
		if err := p.devAddresses(flags, preset); err != nil {
			return err
		}
		preset["peers"] = "dev=" + preset["raft-listen"]
		maps.DeleteFunc(flags, func(name, _ string) bool { return isDevAddress(name) })
		e, err := config.Load(config.Sources{Flags: flags, LookupEnv: p.devEnv, Preset: preset})
		if err != nil {
			return err
		}
		e.Gateway.Develop = true
		return p.serve(cmd.Context(), e.Config, func(s *server.Server) error { return p.printDev(s, e.Config) })
	}
	return cmd
}

// devEnv looks up only devSettings, so that an environment for a real node does not
// reach into a trial. It leaves out the addresses, which devAddresses has already chosen.
func (p *program) devEnv(variable string) (string, bool) {
	for _, s := range config.Settings() {
		if s.Env() == variable && !isDevAddress(s.Name) && slices.ContainsFunc(devSettings, func(d struct{ name, preset string }) bool { return d.name == s.Name }) {
			return p.lookupEnv(variable)
		}
	}
	return "", false
}

func isDevAddress(setting string) bool { return setting == "listen" || setting == "raft-listen" }

// devAddresses puts the node's two addresses into preset. A port of 0 becomes a free port, since
// the cluster's own records need its number.
func (p *program) devAddresses(flags, preset map[string]string) error {
	for _, name := range []string{"listen", "raft-listen"} {
		address := p.devAddress(flags, name)
		_, port, err := net.SplitHostPort(address)
		switch {
		case err != nil: // Load reports it
		case !config.IsLoopback(address):
			return fmt.Errorf("%w: %s: %s is not on the loopback interface; to serve other machines, use 'edri-server run'",
				config.ErrConfig, name, address)
		case port == "0":
			l, err := net.Listen("tcp", address)
			if err != nil {
				return fmt.Errorf("look for a free port: %w", err)
			}
			defer l.Close() // not earlier, or both addresses may get the same port
			address = l.Addr().String()
		}
		preset[name] = address
	}
	return nil
}

// devAddress is the value of an address setting.
func (p *program) devAddress(flags map[string]string, name string) string {
	address, ok := flags[name]
	for _, s := range config.Settings() {
		if ok || s.Name != name {
			continue
		}
		address = s.Default
		if v, _ := p.lookupEnv(s.Env()); v != "" {
			address = v
		}
	}
	return address
}

// printDev says where everything is.
func (p *program) printDev(s *server.Server, cfg config.Config) error {
	dir, err := filepath.Abs(cfg.DataDir)
	if err != nil {
		return fmt.Errorf("find the data directory: %w", err)
	}
	edri := commandLine(os.Args[0])
	if s.URL() != client.DefaultServer {
		edri += " --server " + s.URL()
	}
	_, err = fmt.Fprintf(p.stdout, `edri development node
  data     %s
  API      %s
  console  %s/console/
  raft     %s
  health   %s/readyz
  metrics  %s/metrics
  profiles %s/debug/pprof/
Try:  %s events append --type hello --data '"world"'
      %s events tail
Stop with ctrl-C, or kill %d
`, dir, s.URL(), s.URL(), cfg.RaftListen, s.URL(), s.URL(), s.URL(), edri, edri, os.Getpid())
	return err
}

// commandLine is how edri is typed by who has typed the name of this program: make build puts
// both into one folder, which need not be on the PATH.
func commandLine(program string) string {
	if folder, ok := strings.CutSuffix(program, "edri-server"); ok {
		return folder + "edri"
	}
	return "edri"
}
