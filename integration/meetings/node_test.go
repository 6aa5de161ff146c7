package meetings

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/freeport"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/server"
	"github.com/edri-io/edri/server/backups"
	"github.com/edri-io/edri/server/config"
)

var quiet = slog.New(slog.DiscardHandler)

// node is a cluster of one in this process, with a client.
type node struct {
	*client.Client
	*world
	dir, api, raft string
	level          uint32 // the highest feature level that it supports
	archive        string // its folder, or ""
	stopNode       func()
}

func (w *world) newNode() *node {
	n := &node{world: w, level: feature.Newest, dir: w.TempDir(), api: must(freeport.Address()), raft: must(freeport.Address())}
	if w.archived {
		n.archive = w.TempDir()
	}
	return n
}

func (n *node) startNode() {
	loaded := must(config.Load(config.Sources{Preset: map[string]string{
		"node-id": "n1", "peers": "n1=" + n.raft, "data-dir": n.dir, "listen": n.api, "raft-listen": n.raft, "push-allow": "127.0.0.0/8",
		"archive": n.archive, "archive-lag": "100ms",
	}}))
	s := must(server.New(loaded.Config, server.Options{Logger: quiet, Exit: os.Exit, Tune: n.tune}))
	stop := n.background(s.Run)
	c := must(client.New(client.Config{Servers: []string{s.URL()}}))
	n.Client = c
	n.stopNode = sync.OnceFunc(func() {
		c.Close()
		stop()
	})
	n.Cleanup(n.stopNode)
	n.await("a ready node", func() bool {
		status, err := c.Status(n.ctx)
		return err == nil && status.Ready && status.FeatureLevel == n.level
	})
}

func (n *node) tune(c *consensus.Config) {
	const timeout = 20 * time.Millisecond // a single node waits that long before it elects itself
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaseTimeout = timeout, timeout, timeout
	c.LogSegmentBytes, c.DiskReserve = 1<<20, 1<<20
	c.Clock, c.FeatureLevel = n.now, n.level
}

// backUp returns the path of a new backup.
func (n *node) backUp() string {
	var b bytes.Buffer
	check(n.Backup(n.ctx, client.BackupOptions{}, func() (io.Writer, error) {
		b.Reset()
		return &b, nil
	}))
	path := filepath.Join(n.TempDir(), "backup.edri")
	check(os.WriteFile(path, b.Bytes(), 0o600))
	return path
}

// awaitArchive waits until the archive has all writes so far.
func (n *node) awaitArchive() {
	now := n.now()
	n.await("the uploads", func() bool { return must(n.Archive().Status(n.ctx, true)).ArchivedUntil.After(now) })
}

func (w *world) restoreNode(from backups.RestoreOptions) *node {
	n := w.newNode()
	n.archive = cmp.Or(from.Archive.Place, n.archive)
	from.DataDir, from.NodeID, from.RaftAdvertise, from.Logger = n.dir, "n1", n.raft, quiet
	must(backups.Restore(w.ctx, from))
	return n
}

func (n *node) events(q client.Query) (list []event.Recorded) {
	for e, err := range n.Read(n.ctx, q) {
		check(err)
		list = append(list, e)
	}
	return list
}

func (n *node) last() event.Position { return must(n.Status(n.ctx)).LastPosition }

// background calls run until stop or the test's end.
func (w *world) background(run func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := run(ctx); ctx.Err() == nil {
			w.Errorf("a node or program ended by itself: %v", err)
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	w.Cleanup(stop)
	return stop
}
