package main

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/server/config"
)

// switchDefaults are the defaults in which a switch differs from another node.
var switchDefaults = map[string]string{"node-id": "switch", "data-dir": "edri-switch", "retention-age": "7d"}

func (p *program) switchCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "switch",
		Short: "Run a node of a switch, which forwards events and requests between clusters",
		Long: `Run a node of a switch, which is a cluster that acts as a hub between other clusters.
Other clusters link to a switch with 'edri links create --share', and the switch forwards
events and requests between them.

This is 'edri-server run' with different defaults: the node forms a single-node cluster
unless you give --peers or --join, and it keeps events for 7 days. See 'edri-server run
--help' for the sources of settings and for the exit codes.`,
		Example: `  edri-server switch
  edri-server switch --data-dir /var/lib/edri --tls /etc/edri/tls \
      --listen 0.0.0.0:7420 --advertise hub.example.org:7420`,
		Args: cobra.NoArgs,
	}
	settings := config.Settings()
	for i, s := range settings {
		settings[i].Default = cmp.Or(switchDefaults[s.Name], s.Default)
	}
	p.runsNode(cmd, settings, readSwitch)
	return cmd
}

// readSwitch reads the settings of a switch. If they name no other nodes, the node is its own only peer.
func readSwitch(src config.Sources) (*config.Effective, error) {
	src.Preset = switchDefaults
	e, err := config.Read(src)
	if err != nil || len(e.Peers) > 0 || len(e.Join) > 0 || e.Replace != "" {
		return e, err
	}
	// Check finds a mistake in the name or the address, and names that setting.
	e.Peers = []config.Peer{{ID: e.NodeID, Address: cmp.Or(e.RaftAdvertise, e.RaftListen)}}
	return e, nil
}
