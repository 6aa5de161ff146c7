package nodes_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// Backups are taken of a follower under load, each but the first incremental; a
// cluster that is restored from the last has the history up to its position, which is
// at or behind all that was acknowledged before it began, and nothing else.
func TestBackupUnderLoadIsRestoredWhole(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3, "--segment-bytes", "128KiB")
	w, l := harness.StartLoadAtPace(t, c, 8, 4*time.Millisecond)
	follower := harness.NotLeader(t, c)
	dir := t.TempDir()
	first, second, third := filepath.Join(dir, "sunday.edri"), filepath.Join(dir, "monday.edri"), filepath.Join(dir, "tuesday.edri")

	harness.WaitLast(t, c, 2_000)
	takeBackup(t, c, follower, first)
	harness.WaitLast(t, c, harness.LastPosition(t, c)+2_000)
	info := takeBackup(t, c, follower, second, "--since", first)
	if info.Here >= info.Segments || !slices.Equal(info.Since, []string{"sunday.edri"}) {
		t.Errorf("the second backup has %d of %d segments, since %v", info.Here, info.Segments, info.Since)
	}
	harness.WaitLast(t, c, harness.LastPosition(t, c)+2_000)
	info = takeBackup(t, c, harness.Leader(t, c), third, "--since", second) // all nodes have the same segments
	if info.Here >= info.Segments || len(info.Since) != 2 {
		t.Errorf("the third backup has %d of %d segments, since %v", info.Here, info.Segments, info.Since)
	}
	cursor := cursorOf(t, c)
	harness.StopLoad(t, w)
	harness.CheckHistories(t, c, l)
	history := harness.Histories(t, c)[0].Events

	r := harness.Prepare(t, 1)
	n := r.Nodes()[0]
	target := []string{"--data-dir", n.DataDir, "--node-id", n.Name, "--raft-advertise", n.Raft, "--quiet"}
	out := harness.Edri(t, "", nil, append([]string{"restore", third, second}, target...)...)
	if out.Code != 1 || !strings.Contains(out.Stderr, "tuesday.edri is incremental and needs sunday.edri") {
		t.Fatalf("without the first backup: exit code %d, %s", out.Code, out.Stderr)
	}
	if out = harness.Edri(t, "", nil, append([]string{"restore", third, second, first}, target...)...); out.Code != 0 {
		t.Fatalf("restore: exit code %d, %s", out.Code, out.Stderr)
	}
	ctx := harness.Within(t, time.Minute)
	harness.Must(t, r.StartAll(ctx))
	harness.Must(t, r.WaitReady(ctx))
	restored := harness.Histories(t, r)[0].Events
	if event.Position(len(restored)) != info.Last || len(restored) > len(history) {
		t.Fatalf("restored are %d events, the backup is of position %d", len(restored), info.Last)
	}
	for i, e := range restored {
		if want := history[i]; e.Position != want.Position || e.Revision != want.Revision || e.Stream != want.Stream ||
			!e.Stamp.Equal(want.Stamp) || string(event.AppendEvent(nil, &e.Event)) != string(event.AppendEvent(nil, &want.Event)) {
			t.Fatalf("restored is %v at position %d, want %v", e, i+1, want)
		}
	}
	if out = harness.Edri(t, n.URL(), nil, "events", "query", "--cursor", cursor); out.Code != 1 || !strings.Contains(out.Stderr, "epoch_changed") {
		t.Errorf("with a cursor of the old cluster: exit code %d, %s", out.Code, out.Stderr)
	}
	// It is a cluster like any other.
	again, _ := harness.StartLoad(t, r, 2)
	harness.WaitLast(t, r, uint64(info.Last)+100)
	harness.StopLoad(t, again)
}

type backupInfo struct {
	Last     event.Position `json:"last_position,string"`
	Segments int            `json:"segments"`
	Here     int            `json:"segments_here"`
	Since    []string       `json:"since"`
	Sound    bool           `json:"sound"`
}

// takeBackup backs up from a node; all that was acknowledged before must be in it.
func takeBackup(t *testing.T, c *cluster.Cluster, n *cluster.Node, path string, args ...string) backupInfo {
	t.Helper()
	before := harness.LastPosition(t, c)
	out := harness.Edri(t, n.URL(), nil, append([]string{"backup", path, "--quiet", "--output", "json"}, args...)...)
	if out.Code != 0 {
		t.Fatalf("backup: exit code %d, %s", out.Code, out.Stderr)
	}
	var info backupInfo
	harness.Must(t, json.Unmarshal([]byte(out.Stdout), &info))
	if !info.Sound || uint64(info.Last) < before {
		t.Errorf("backup %+v, position %d was acknowledged before", info, before)
	}
	return info
}

// cursorOf returns a cursor of the cluster.
func cursorOf(t *testing.T, c *cluster.Cluster) string {
	t.Helper()
	k, err := client.New(client.Config{Servers: c.URLs()})
	harness.Must(t, err)
	defer k.Close()
	r := k.OpenRead(harness.Within(t, 20*time.Second), client.Query{Limit: 5})
	defer r.Close()
	for r.Next() {
	}
	harness.Must(t, r.Err())
	return r.Cursor()
}

// Damage anywhere in a backup is found, and nothing of it is restored.
func TestDamagedBackupIsRefused(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 1)
	writeMarked(t, c)
	dir := t.TempDir()
	path := filepath.Join(dir, "a.edri")
	takeBackup(t, c, c.Nodes()[0], path)
	intact, err := os.ReadFile(path)
	harness.Must(t, err)
	// The file's digest, and a year in the manifest that stays valid: no part's digest covers these.
	years := regexp.MustCompile(`\d-\d\d-\d\dT`).FindAllIndex(intact, -1)
	places := []int{len(intact) - 20, years[len(years)-1][0]}
	for i := range 10 {
		places = append(places, i*len(intact)/10+17)
	}
	for i, at := range places {
		content := slices.Clone(intact)
		content[at] ^= 1
		harness.Must(t, os.WriteFile(path, content, 0o600))
		if out := harness.Edri(t, "", nil, "backup", "verify", path, "--quiet"); out.Code != exitCorruption {
			t.Errorf("flip at %d of %d: verify ends with %d: %s", at, len(intact), out.Code, out.Stderr)
		}
		data := filepath.Join(dir, fmt.Sprint(i))
		out := harness.Edri(t, "", nil, "restore", path, "--data-dir", data, "--node-id", "n1", "--raft-advertise", "127.0.0.1:1", "--quiet")
		if _, err := os.Stat(filepath.Join(data, "CURRENT")); out.Code != exitCorruption || err == nil {
			t.Errorf("flip at %d: restore ends with %d, CURRENT: %v", at, out.Code, err)
		}
	}
}
