package consensus_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/store"
)

// restoredDir is the data directory of a node that has every small file.
func restoredDir(t *testing.T) string {
	t.Helper()
	c, _ := loneNode(t, 1)
	path := c.backUp("a", nil)
	c.end("n1", false)
	dir := simDir(t)
	if _, err := restore(filepath.Join(dir, "n1"), path, nil); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"members.json":   `["127.0.0.1:7421"]`,
		"differing.json": `{"n2.66b825107d650c81":{"index":7,"members":{"1":["n2.66b825107d650c81"]}}}`,
	} {
		if err := store.WriteChecked(nil, filepath.Join(dir, "n1", name), []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func flip(t *testing.T, path string, sound []byte, at int) {
	t.Helper()
	damaged := bytes.Clone(sound)
	damaged[at] ^= 1 << (at % 8)
	if err := os.WriteFile(path, damaged, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestInspectNamesADamagedSmallFile(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(restoredDir(t), "n1")
		for _, name := range []string{"node.json", "members.json", "differing.json", "CURRENT", "data-000001/origin.json", "raft/wal-meta.json"} {
			path := filepath.Join(dir, name)
			sound, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			for at := 0; at < len(sound); at += 13 {
				flip(t, path, sound, at)
				i, err := consensus.Inspect(t.Context(), dir)
				if err != nil || !slices.ContainsFunc(i.Damage, func(d consensus.FileDamage) bool { return d.File == name }) {
					t.Errorf("%s with byte %d flipped: damage is %+v, %v", name, at, i, err)
				}
			}
			if err := os.WriteFile(path, sound, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if i, err := consensus.Inspect(t.Context(), dir); err != nil || len(i.Damage) > 0 {
			t.Errorf("the sound directory: %+v, %v", i, err)
		}
		if err := os.Remove(filepath.Join(dir, "node.json")); err != nil {
			t.Fatal(err)
		}
		if i, err := consensus.Inspect(t.Context(), dir); err != nil || len(i.Damage) != 1 || i.Damage[0].File != "node.json" {
			t.Errorf("without node.json: %+v, %v", i, err)
		}
	})
}

// An identity that an earlier version wrote has no checksum. The state knows the node.
func TestDamagedIdentityKeepsANodeFromStarting(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := restoredDir(t)
		path := filepath.Join(dir, "n1", "node.json")
		c := newSimCluster(t)
		c.names, c.dir = []string{"n1"}, dir
		written, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		earlier := append(bytes.TrimSpace(written), '\n')
		for _, sound := range [][]byte{written, earlier} {
			for _, part := range []string{`"name":"`, `"random":"`} {
				flip(t, path, sound, bytes.Index(sound, []byte(part))+len(part)+1)
				if err := c.tryStart("n1"); !errors.Is(err, store.ErrCorrupt) || !strings.Contains(fmt.Sprint(err), path) {
					t.Errorf("%q damaged behind %s: got %v", sound, part, err)
				}
			}
		}
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
		if err := c.tryStart("n1"); !errors.Is(err, store.ErrCorrupt) || !strings.Contains(fmt.Sprint(err), "is missing") {
			t.Errorf("without an identity: got %v", err)
		}
		if err := os.WriteFile(path, earlier, 0o600); err != nil {
			t.Fatal(err)
		}
		c.start("n1")
		c.end("n1", false)
		if now, err := os.ReadFile(path); err != nil || !bytes.Equal(now, written) {
			t.Errorf("the sound one of an earlier version got no checksum: %q, %v", now, err)
		}
	})
}

// Damage to a file that a node can do without only raises an alarm.
func TestDamagedNoteIsPutAside(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := restoredDir(t)
		for _, name := range []string{"members.json", "differing.json"} {
			path := filepath.Join(dir, "n1", name)
			sound, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			flip(t, path, sound, 3)
		}
		c := newSimCluster(t)
		c.names, c.dir = []string{"n1"}, dir
		c.start("n1")
		defer c.endAll()
		status, err := c.node("n1").Status()
		if err != nil || len(status.Alarms) != 2 {
			t.Errorf("alarms are %q, %v; want one for each file", status.Alarms, err)
		}
		if kept, err := os.ReadDir(filepath.Join(dir, "n1", "quarantine")); err != nil || len(kept) != 2 {
			t.Errorf("quarantine has %v, %v", kept, err)
		}
	})
}
