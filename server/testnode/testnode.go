package testnode

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/base/freeport"
	"github.com/edri-io/edri/server"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/server/virtual"
)

// Config says how a node starts.
type Config struct {
	// Values adds values to the context of the host's runners: see package internal/base/checking.
	Values func(context.Context) context.Context
	// Advertise is the address that the node tells its clients, such as a proxy's; default: its own.
	Advertise string
	// Logger gets the node's log; default: none.
	Logger *slog.Logger
}

// Node is a node that runs.
type Node struct {
	*virtual.Clock
	URL string

	dir   string
	stop  context.CancelFunc
	ended chan struct{}
	err   error // of the node, once ended is closed
}

// Start starts a node, and returns when it is ready. ctx limits only the start.
func Start(ctx context.Context, cfg Config) (*Node, error) {
	dir, err := os.MkdirTemp("", "edri-test-*")
	if err != nil {
		return nil, err
	}
	n := &Node{Clock: &virtual.Clock{Values: cfg.Values}, dir: dir, ended: make(chan struct{})}
	s, err := n.open(cfg)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start a temporary node: %w", err), os.RemoveAll(dir))
	}
	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	n.URL, n.stop = s.URL(), stop
	go func() {
		defer close(n.ended)
		n.err = s.Run(life)
	}()
	again := time.NewTicker(2 * time.Millisecond)
	defer again.Stop()
	for !n.Ready() {
		select {
		case <-again.C:
		case <-n.ended:
			return nil, errors.Join(errors.New("the temporary node ended before it was ready"), n.Close())
		case <-ctx.Done():
			return nil, errors.Join(context.Cause(ctx), n.Close())
		}
	}
	return n, nil
}

func (n *Node) open(cfg Config) (*server.Server, error) {
	raft, err := freeport.Address()
	if err != nil {
		return nil, err
	}
	preset := map[string]string{
		"node-id": "test", "peers": "test=" + raft, "data-dir": n.dir, "listen": "127.0.0.1:0", "raft-listen": raft,
		"push-allow": "127.0.0.0/8,::1",
	}
	if cfg.Advertise != "" {
		preset["advertise"] = cfg.Advertise
	}
	loaded, err := config.Load(config.Sources{Preset: preset})
	if err != nil {
		return nil, err
	}
	return server.New(loaded.Config, server.Options{Logger: cfg.Logger, Exit: os.Exit, Virtual: n.Clock, Tune: n.tune})
}

func (n *Node) tune(c *consensus.Config) {
	c.Clock = n.Now
	// A single node waits that long before it elects itself. It cannot lose an election or a lease.
	const timeout = 20 * time.Millisecond
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaseTimeout = timeout, timeout, timeout
	// Clients keep their sessions over any jump.
	c.SessionTTL = 100 * 366 * 24 * time.Hour
	// Many nodes fit into a small temporary folder.
	c.LogSegmentBytes, c.DiskReserve = 1<<20, 1<<20
}

// Close stops the node and deletes its data. It may be called twice.
func (n *Node) Close() error {
	n.stop()
	<-n.ended
	return errors.Join(n.err, os.RemoveAll(n.dir))
}
