package consensus_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/raftlog"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/server/machines"
)

// These tests open the files that the releases have written (see server/golden_test.go) on several nodes.

// releasedCluster is a cluster with all of edri's state machines, for the files of one release.
type releasedCluster struct {
	*simCluster
	files string // the release's folder
}

func eachRelease(t *testing.T, test func(c releasedCluster)) {
	t.Parallel()
	folders, err := filepath.Glob("../server/testdata/[0-9a-f]*") // named by commit
	if err != nil || len(folders) < 7 {
		t.Fatalf("found the releases %q, error %v", folders, err)
	}
	for _, folder := range folders {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))) // the simulated clock passes the files' stamps
				c := releasedCluster{newSimCluster(t), folder}
				c.tune = func(_ string, cfg *consensus.Config) { cfg.Machines = c.newMachines() }
				defer c.endAll()
				test(c)
			})
		})
	}
}

// The log's tail, which the state lacks, differs on each node. The node n2 is down while the level rises to the floor.
func TestDataOfAReleaseOpensWithUnequalLogTails(t *testing.T) {
	eachRelease(t, func(c releasedCluster) {
		voters := c.unpackOnEachNode()
		c.extendLog("n1", voters, false)
		c.extendLog("n2", voters, true)
		c.cutLog("n3")
		c.start("n3")
		c.start("n1")
		c.must(alone(add("after", "1")))
		c.awaitLevel(feature.Floor)
		c.start("n2")
		c.awaitLevel(feature.Newest)
		c.join("n4")
		c.eventuallyMembers("n1 n2 n3 n4")
		c.expectWhole("data.txt")
	})
}

func TestNodesJoinTheRestoredBackupOfARelease(t *testing.T) {
	eachRelease(t, func(c releasedCluster) {
		path := filepath.Join(c.dir, "backup.edri")
		c.ok(os.WriteFile(path, c.gunzip("backup.edri.gz"), 0o600))
		_, err := restoreWith(consensus.RestoreConfig{Dir: filepath.Join(c.dir, "n1"), Machines: c.newMachines()}, path)
		c.ok(err)
		c.names = []string{"n1"}
		c.start("n1")
		c.join("n2")
		c.join("n3")
		c.eventuallyMembers("n1 n2 n3")
		c.expectWhole("backup.txt")
	})
}

func (c releasedCluster) ok(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c releasedCluster) newMachines() *core.Mux {
	mux, err := core.NewMux(machines.New(event.Limits{}, slog.New(slog.DiscardHandler)).List()...)
	c.ok(err)
	return mux
}

// expectWhole fails unless the nodes have the same state, and each has all events of the release's listing.
func (c releasedCluster) expectWhole(listing string) {
	c.must(alone(add("after", "2")))
	c.expectSameState()
	text, err := os.ReadFile(filepath.Join(c.files, listing))
	c.ok(err)
	for _, name := range c.names {
		history, compared := c.history(name), 0
		for line := range strings.Lines(string(text)) {
			words := strings.Fields(line) // event POSITION STREAM@REVISION SOURCE ID ...
			if words[0] != "event" {
				continue
			}
			compared++
			if !slices.ContainsFunc(history, func(h string) bool {
				return strings.HasPrefix(h, words[1]+" ") && strings.HasSuffix(h, " "+words[4])
			}) {
				c.Fatalf("%s lacks the %s", name, line)
			}
		}
		if compared == 0 {
			c.Fatalf("%s lists no events", listing)
		}
	}
}

// unpackOnEachNode gives each node a copy of the release's data directory. The copies of n2 and n3 get their own ids.
func (c releasedCluster) unpackOnEachNode() (voters raft.Configuration) {
	files := c.gunzip("data.tar.gz")
	for i, name := range c.names {
		dir := filepath.Join(c.dir, name)
		c.ok(unpackSparse(files, dir))
		if name != "n1" {
			c.ok(datadir.Identity{Name: name, Random: fmt.Sprintf("%016x", i)}.Write(nil, dir))
		}
		identity, err := datadir.ReadIdentity(dir)
		c.ok(err)
		id := identity.ServerID()
		voters.Servers = append(voters.Servers, raft.Server{Suffrage: raft.Voter, ID: id, Address: raft.ServerAddress(id)})
	}
	return voters
}

// openLog opens the Raft log of a node that does not run, and returns its last entry.
func (c releasedCluster) openLog(name string) (entries *raftlog.Log, last raft.Log) {
	entries, err := raftlog.Open(filepath.Join(c.dir, name, datadir.RaftDir), raftlog.Config{})
	c.ok(err)
	index, err := entries.LastIndex()
	c.ok(err)
	c.ok(entries.GetLog(index, &last))
	return entries, last
}

// extendLog appends the entry that makes the nodes one cluster. With uncommitted, a command follows that no other node has.
func (c releasedCluster) extendLog(name string, voters raft.Configuration, uncommitted bool) {
	entries, last := c.openLog(name)
	c.ok(entries.StoreLog(&raft.Log{Index: last.Index + 1, Term: last.Term, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(voters)}))
	if uncommitted {
		last.Index += 2
		c.ok(entries.StoreLog(&last))
	}
	c.ok(entries.Close())
}

// cutLog deletes the later half of the entries that a node's state lacks.
func (c releasedCluster) cutLog(name string) {
	found, err := consensus.Inspect(c.Context(), filepath.Join(c.dir, name))
	c.ok(err)
	entries, last := c.openLog(name)
	if last.Index < found.Meta.Index+2 {
		c.Fatalf("the state has index %d, and the log ends at %d", found.Meta.Index, last.Index)
	}
	c.ok(entries.DeleteRange((found.Meta.Index+last.Index)/2+1, last.Index))
	c.ok(entries.Close())
}

func (c releasedCluster) gunzip(name string) []byte {
	packed, err := os.ReadFile(filepath.Join(c.files, name))
	c.ok(err)
	z, err := gzip.NewReader(bytes.NewReader(packed))
	c.ok(err)
	plain, err := io.ReadAll(z)
	c.ok(err)
	return plain
}

// unpackSparse writes the files of a tar archive below a folder. The zeros at a file's end become a hole.
func unpackSparse(files []byte, dir string) error {
	r := tar.NewReader(bytes.NewReader(files))
	for {
		h, err := r.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		if h.FileInfo().IsDir() {
			continue
		}
		content := make([]byte, h.Size)
		if _, err := io.ReadFull(r, content); err != nil {
			return err
		}
		path := filepath.Join(dir, filepath.FromSlash(h.Name))
		err = errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, bytes.TrimRight(content, "\x00"), 0o600), os.Truncate(path, h.Size))
		if err != nil {
			return err
		}
	}
}
