package consensus_test

import (
	"context"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// dirContent has the content of each file below a directory. The path of a folder ends with a slash.
type dirContent map[string]string

func readContent(t *testing.T, dir string) dirContent {
	t.Helper()
	found := dirContent{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			found[path+"/"] = ""
			return err
		}
		b, err := os.ReadFile(filepath.Join(dir, path))
		found[path] = string(b)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// differences returns the paths at which two contents differ, sorted.
func (d dirContent) differences(other dirContent) (paths []string) {
	all := maps.Clone(d)
	maps.Copy(all, other)
	for path := range all {
		a, inD := d[path]
		if b, inOther := other[path]; a != b || inD != inOther {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return paths
}

// write makes the given paths of a directory like those of d.
func (d dirContent) write(t *testing.T, dir string, paths []string) {
	t.Helper()
	for _, path := range paths {
		content, wanted := d[path]
		full := filepath.Join(dir, path)
		var err error
		switch {
		case !wanted:
			err = os.RemoveAll(full)
		case strings.HasSuffix(path, "/"):
			err = os.MkdirAll(full, 0o700)
		default:
			err = os.WriteFile(full, []byte(content), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// take replaces all paths with a prefix by those of another content, which may be nil.
func (d dirContent) take(from dirContent, prefixes ...string) {
	for _, prefix := range prefixes {
		maps.DeleteFunc(d, func(path, _ string) bool { return strings.HasPrefix(path, prefix) })
		for path, content := range from {
			if strings.HasPrefix(path, prefix) {
				d[path] = content
			}
		}
	}
}

const (
	stateFile  = "data-000001/state.db"
	journalDir = "data-000001/journal/"
)

// lifeOfANode returns the data directory of a single node early in its life, and after a crash much later. By then the
// Raft log has been truncated. The crash has left the journal ahead of the state, so a start has events to cut. It has
// also left a part of a snapshot, which a start deletes.
func lifeOfANode(t *testing.T, l *simLedger) (old, right dirContent) {
	c := newSimCluster(t)
	c.names, c.segmentBytes = []string{"n1"}, 16<<10
	live := func(events uint64, compact bool) dirContent {
		c.start("n1")
		c.eventually("n1 is ready", c.allReady)
		session := c.openSession()
		for i := range events {
			id := strings.Repeat("e", len(l.acked)+1)
			r := c.must(in(session, i+1, addContent("s", id, string(make([]byte, 700)))))
			l.add(id, event.Position(r.Results[0].GetAppended().Position))
		}
		if compact {
			c.eventually("n1 truncates its log", func() bool { return c.node("n1").Compact() == nil })
		}
		c.end("n1", false)
		return readContent(t, filepath.Join(c.dir, "n1"))
	}
	old = live(3, false)
	flushed := live(50, true)
	right = live(25, false)
	right.take(flushed, stateFile)
	right["data-000002/"], right["data-000002/part"] = "", "of a snapshot"
	return old, right
}

func TestARefusedStartChangesNothing(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	l := &simLedger{acked: map[string]event.Position{}}
	var old, right dirContent
	synctest.Test(t, func(t *testing.T) { old, right = lifeOfANode(t, l) })
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()

	type config = consensus.Config
	older := func(prefixes ...string) func(dirContent, *config) {
		return func(d dirContent, _ *config) { d.take(old, prefixes...) }
	}
	missing := func(prefixes ...string) func(dirContent, *config) {
		return func(d dirContent, _ *config) { d.take(nil, prefixes...) }
	}
	file := func(path, content string) func(dirContent, *config) {
		return func(d dirContent, _ *config) { d[path] = content }
	}
	// A node with peers would mark its damaged state, and never open it again.
	damagedWithPeers := func(also func(dirContent, *config)) func(dirContent, *config) {
		return func(d dirContent, cfg *config) {
			cfg.Seeds = func(context.Context) []string { return nil }
			d[stateFile] = d[stateFile][:5000]
			also(d, cfg)
		}
	}
	otherName := file("node.json", `{"name":"other","random":"0123456789abcdef"}`+"\n")
	for name, tt := range map[string]struct {
		wrong func(dirContent, *config)
		says  string
	}{
		"an older state":                {older(stateFile), "the raft log begins at"},
		"an older journal":              {older(journalDir), "behind the state"},
		"an older raft log":             {older("raft/"), "the raft log ends at"},
		"an older state and raft log":   {older(stateFile, "raft/"), "the journal has events after"},
		"an older list of log files":    {older("raft/wal-meta.json"), "open raft log"},
		"no state":                      {missing(stateFile), "has a journal but no"},
		"no journal":                    {missing(journalDir), "is missing"},
		"neither state nor journal":     {missing(stateFile, journalDir), "the raft log begins at"},
		"no CURRENT":                    {missing("CURRENT"), "it is missing beside"},
		"neither CURRENT nor its files": {missing("CURRENT", "data-"), "the raft log begins at"},
		"no raft log":                   {missing("raft/"), "the raft log ends at 0"},
		"no list of log files":          {missing("raft/wal-meta.json"), "meta file is missing"},
		"no votes":                      {missing("raft/stable.db"), "stable store is missing"},
		"no identity":                   {missing("node.json"), "it is missing, though"},
		"neither identity nor CURRENT":  {missing("node.json", "CURRENT"), "it is missing, though"},
		"a cut state":                   {file(stateFile, right[stateFile][:5000]), "state.db"},
		"a foreign file in the journal": {file(journalDir+"notes", ""), "is not a segment"},
		"a mark of damage":              {file("data-000001/DAMAGED", "why"), "was found damaged"},
		"the origin of a newer state":   {file("data-000001/origin.json", `{"index":9999,"term":9}`+"\n"), "it names entry 9999"},
		"another node's identity":       {otherName, "belongs to node"},
		"a second cluster":              {file("stray.json", `{"caller":"n2.a","member":"n1.b"}`+"\n"), "a cluster of its own"},
		"a restore that has not ended":  {file("RESTORING", ""), "restore"},
		"another node-id":               {func(_ dirContent, cfg *config) { cfg.Name, cfg.Peers[0].Name = "n9", "n9" }, "belongs to node"},
		"an older binary":               {func(_ dirContent, cfg *config) { cfg.FeatureLevel = 2 }, "feature level"},
		"a Raft port in use":            {func(_ dirContent, cfg *config) { cfg.Network, cfg.RaftListen = nil, taken.Addr().String() }, "listen on the raft port"},
		"nothing of an installed state but its origin": {func(d dirContent, _ *config) {
			d.take(nil, stateFile, journalDir)
			d["data-000001/origin.json"] = `{"index":9,"term":2}` + "\n"
		}, "open state"},
		"an older generation in use": {func(d dirContent, _ *config) {
			for path, content := range old {
				if rest, ok := strings.CutPrefix(path, "data-000001"); ok {
					d["data-000007"+rest] = content
				}
			}
			d["CURRENT"] = "data-000007\n"
		}, "the raft log begins at"},
		"with peers: a cut state and no votes":         {damagedWithPeers(missing("raft/stable.db")), "and so is the state"},
		"with peers: a cut state and no raft log":      {damagedWithPeers(missing("raft/")), "neither raft log nor state"},
		"with peers: a cut state and another identity": {damagedWithPeers(otherName), "belongs to node"},
		"with peers: a cut state and a full quarantine": {damagedWithPeers(func(d dirContent, _ *config) {
			d["quarantine/"] = ""
			for _, name := range "abcdefgh" {
				d["quarantine/"+string(name)] = ""
			}
		}), "damaged items already"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newSimCluster(t)
				defer c.endAll()
				c.names, c.segmentBytes = []string{"n1"}, 16<<10
				dir, wrong := filepath.Join(c.dir, "n1"), maps.Clone(right)
				c.tune = func(_ string, cfg *config) {
					tt.wrong(wrong, cfg)
					wrong.write(t, dir, wrong.differences(dirContent{}))
				}
				if err := c.tryStart("n1"); err == nil || !strings.Contains(err.Error(), tt.says) {
					t.Fatalf("got %v, want a refusal with %q", err, tt.says)
				}
				if changed := readContent(t, dir).differences(wrong); changed != nil {
					t.Errorf("the start has changed %v", changed)
				}
				right.write(t, dir, right.differences(wrong))
				c.tune = nil
				c.start("n1")
				c.verify(l)
			})
		})
	}
}
