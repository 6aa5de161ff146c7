package consensus_test

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// filesWith returns the files of all nodes in which a text stands.
func (c *simCluster) filesWith(text string) (names []string) {
	c.Helper()
	err := filepath.WalkDir(c.dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if bytes.Contains(content, []byte(text)) {
			names = append(names, path)
		}
		return err
	})
	if err != nil {
		c.Fatal(err)
	}
	return names
}

// erased reports whether all nodes say that they have carried out an erasure, as one of them knows.
func (c *simCluster) erased(position event.Position) bool {
	status, err := c.node(c.names[0]).Status()
	return err == nil && !slices.ContainsFunc(status.Members, func(m consensus.MemberStatus) bool { return m.Pulse.Erased < position })
}

// A purged event has left all files, also those of Raft's log, when the nodes report an erasure,
// though nobody writes. A node that was away when it was asked for does it later.
func TestErasedEventsAreInNoFile(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.startAll()
		c.eventually("all are ready", c.allReady)
		const secrets = 20
		for i := range secrets {
			c.expectAppend(fmt.Sprint("secret-", i))
		}
		c.expectAppend("public")
		c.settle()
		time.Sleep(time.Second) // in which they are flushed
		if files := c.filesWith("secret-1"); len(files) != 6 {
			t.Fatalf("before: it stands in %q, want journal and raft log of three nodes", files)
		}
		inBackup := func(name string) bool {
			content, err := os.ReadFile(c.backUp(name, nil))
			if err != nil {
				t.Fatal(err)
			}
			return bytes.Contains(content, []byte("secret-1"))
		}
		if !inBackup("before") {
			t.Fatal("before: it does not stand in a backup")
		}
		away := c.others(c.leader())[0]
		c.end(away, false)
		node := c.node(c.leader())
		if err := node.PurgeStream(t.Context(), "space", secrets+1); err != nil {
			t.Fatal(err)
		}
		position, err := node.Erase(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if c.names[0] != away && c.erased(position) {
			t.Errorf("%s is away, and all nodes have erased events", away)
		}
		c.start(away)
		c.eventually("all nodes have erased the events", func() bool { return c.node(c.names[0]) != nil && c.erased(position) })
		if err := os.RemoveAll(filepath.Join(c.dir, "before")); err != nil {
			t.Fatal(err)
		}
		if files := c.filesWith("secret-1"); files != nil {
			t.Errorf("it still stands in %q", files)
		}
		if inBackup("after") {
			t.Error("it stands in a backup that was made then")
		}
		c.settle()
		if got := c.history(away); len(got) != secrets+2 || !slices.Contains(got, fmt.Sprintf("%d purged", secrets)) {
			t.Errorf("the history is now %q", got)
		}
		c.expectAppend("later")
	})
}

// A backup has its own copies of state and journal in the data directory while its reader is slow.
func TestAnErasureWaitsForABackupThatBeganBefore(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.startAll()
		c.eventually("all are ready", c.allReady)
		c.expectAppend("secret")
		node := c.node(c.leader())
		reader, writer := io.Pipe()
		go func() { writer.CloseWithError(node.Backup(t.Context(), consensus.BackupRequest{}, writer)) }()
		time.Sleep(time.Second)
		if err := node.PurgeStream(t.Context(), "space", 2); err != nil {
			t.Fatal(err)
		}
		position, err := node.Erase(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		if c.erased(position) {
			t.Errorf("the erasure is done, but the event stands in %q", c.filesWith("secret"))
		}
		if _, err := io.Copy(io.Discard, reader); err != nil {
			t.Fatal(err)
		}
		c.eventually("all nodes have erased the event", func() bool { return c.erased(position) })
		if files := c.filesWith("secret"); files != nil {
			t.Errorf("it still stands in %q", files)
		}
	})
}

// The nodes keep their logs for a member that is away, but later erasures do not extend that time.
func TestFrequentErasuresDoNotKeepTheRaftLog(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.startAll()
		c.eventually("all are ready", c.allReady)
		c.end(c.others(c.leader())[0], false)
		c.expectAppend("secret")
		if err := c.node(c.leader()).PurgeStream(t.Context(), "space", 2); err != nil {
			t.Fatal(err)
		}
		for minutes := 0; minutes < 32; minutes += 8 {
			if files := c.filesWith("secret"); len(files) < 2 {
				t.Fatalf("after %d minutes it stands in %q, want the logs of two nodes", minutes, files)
			}
			if _, err := c.node(c.leader()).Erase(t.Context()); err != nil {
				t.Fatal(err)
			}
			time.Sleep(8 * time.Minute)
		}
		if files := c.filesWith("secret"); files != nil {
			t.Errorf("it still stands in %q", files)
		}
	})
}
