package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
)

// problem is a mistake in one setting.
type problem struct {
	setting string
	err     error
}

func wrong(setting, format string, args ...any) *problem {
	return &problem{setting, fmt.Errorf(format, args...)}
}

// check finds mistakes in the settings together: all that are missing, else the first
// problem. Each setting by itself was checked when it was read.
func (c *Config) check() []*problem {
	if missing := c.missing(); len(missing) > 0 {
		return missing
	}
	for _, find := range []func() *problem{c.checkIdentity, c.checkAddresses, c.checkPeers, c.checkCertificates, c.Login.check, c.checkExposure, c.Gateway.check, c.PushProxy.check, c.checkArchive, c.checkSizes} {
		if p := find(); p != nil {
			return []*problem{p}
		}
	}
	return nil
}

// missing returns the settings that every node needs, and that are not set.
func (c *Config) missing() (list []*problem) {
	if c.NodeID == "" {
		list = append(list, wrong("node-id", "is needed: the name of this node, such as n1"))
	}
	if c.DataDir == "" {
		list = append(list, wrong("data-dir", "is needed: the folder for the node's data"))
	}
	if len(c.Peers) == 0 && len(c.Join) == 0 && c.Replace == "" {
		list = append(list, wrong("peers", "is needed: the raft address of each node, such as %s=%s for a cluster of one; or join, to join a cluster",
			cmp.Or(c.NodeID, "n1"), c.RaftAddress()))
	}
	return list
}

func (c *Config) checkIdentity() *problem {
	if err := checkNodeID(c.NodeID); err != nil {
		return &problem{"node-id", err}
	}
	return nil
}

func (c *Config) checkAddresses() *problem {
	if err := checkListenAddress(c.Listen); err != nil {
		return &problem{"listen", err}
	}
	if err := checkListenAddress(c.RaftListen); err != nil {
		return &problem{"raft-listen", err}
	}
	if c.Listen == c.RaftListen {
		return wrong("raft-listen", "is the same as listen: %s; use another port", c.Listen)
	}
	if c.Advertise != "" {
		if err := checkAPIAddress(c.Advertise); err != nil {
			return &problem{"advertise", err}
		}
	} else if checkDialable(c.Listen, 0) != nil { // the node advertises the port that it gets for 0
		return wrong("advertise", "is needed, since clients cannot dial the listen address %s", c.Listen)
	}
	if c.RaftAdvertise != "" {
		if err := CheckDialAddress(c.RaftAdvertise); err != nil {
			return &problem{"raft-advertise", err}
		}
	} else if CheckDialAddress(c.RaftListen) != nil {
		return wrong("raft-advertise", "is needed, since nodes cannot dial raft-listen %s", c.RaftListen)
	}
	return nil
}

func (c *Config) checkPeers() *problem {
	if len(c.Join) > 0 {
		return nil // peers, if any, are where members may be found
	}
	if c.Replace != "" {
		return wrong("replace", "needs join; set join to the API URL of a member")
	}
	if n := len(c.Peers); n != 1 && n != 3 && n != 5 {
		return wrong("peers", "has %d nodes: a cluster has 1, 3 or 5", n)
	}
	i := slices.IndexFunc(c.Peers, func(p Peer) bool { return p.ID == c.NodeID })
	if i < 0 {
		return wrong("peers", "has no node %s; add this node, or correct node-id", c.NodeID)
	}
	if c.Peers[i].Address != c.RaftAddress() && !consensus.HasIdentity(c.DataDir) {
		return wrong("peers", "has %s at %s, but this node is reached at %s (raft-advertise, else raft-listen)",
			c.NodeID, c.Peers[i].Address, c.RaftAddress())
	}
	return nil
}

// checkCertificates finds settings of certificates that do not go together.
func (c *Config) checkCertificates() *problem {
	if !c.Secured() {
		return nil
	}
	given := []struct{ setting, value string }{
		{"tls-cert", c.APICerts.Cert}, {"tls-key", c.APICerts.Key}, {"tls-client-ca", c.APICerts.CA},
		{"peer-cert", c.PeerCerts.Cert}, {"peer-key", c.PeerCerts.Key}, {"peer-ca", c.PeerCerts.CA},
	}
	for _, g := range given {
		if c.TLS != "" && g.value != "" {
			return wrong(g.setting, "cannot be combined with tls, which names a folder with all certificates; remove one of the two")
		}
		if c.TLS == "" && g.value == "" {
			return wrong(g.setting, "is needed if any other certificate file is set")
		}
	}
	return nil
}

// checkExposure keeps a node without TLS to its own machine, unless told.
func (c *Config) checkExposure() *problem {
	if c.Insecure || c.Secured() {
		return nil
	}
	const advice = "is not on the loopback interface, and without TLS anyone who reaches it can read, write and " +
		"pretend to be a node: make certificates with 'edri certs create' and set tls, use a loopback address, or set insecure if the network itself is trusted"
	addresses := []struct{ setting, address string }{{"listen", c.Listen}, {"raft-listen", c.RaftListen}}
	for _, p := range c.Peers {
		addresses = append(addresses, struct{ setting, address string }{"peers", p.Address})
	}
	for _, a := range addresses {
		if !IsLoopback(a.address) {
			return wrong(a.setting, "%s %s", a.address, advice)
		}
	}
	return nil
}

func (c *Config) checkSizes() *problem {
	switch {
	case c.Limits.EventData >= c.Limits.Commit:
		return wrong("max-event-bytes", "%s must be below max-commit-bytes, %s",
			formatBytes(int64(c.Limits.EventData)), formatBytes(int64(c.Limits.Commit)))
	case c.ElectionTimeout < c.HeartbeatTimeout:
		return wrong("election-timeout", "%s must be at least heartbeat-timeout, %s",
			event.FormatDuration(c.ElectionTimeout), event.FormatDuration(c.HeartbeatTimeout))
	case c.LeaseTimeout > c.HeartbeatTimeout:
		return wrong("lease-timeout", "%s must be at most heartbeat-timeout, %s",
			event.FormatDuration(c.LeaseTimeout), event.FormatDuration(c.HeartbeatTimeout))
	}
	return nil
}

// Check returns the mistakes in a Config that was not made by Load.
func (c Config) Check() error {
	err := ErrConfig
	problems := c.check()
	for _, p := range problems {
		err = errors.Join(err, fmt.Errorf("%s %w", p.setting, p.err))
	}
	if len(problems) == 0 {
		return nil
	}
	return err
}
