package main

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/archive"
	"github.com/edri-io/edri/server"
	"github.com/edri-io/edri/server/config"
)

// keyedMachine has the key files "old", "new" and "both" in its secrets directory.
type keyedMachine struct {
	*restorable
	dataDir, secrets string
}

func newKeyedMachine(t *testing.T) keyedMachine {
	m := keyedMachine{emptyMachine(t), t.TempDir(), t.TempDir() + "/"}
	m.settings = map[string]string{"secrets": m.secrets, "segment-bytes": "64KiB"}
	m.stop = func() {}
	m.says(exitOK, "archive keygen "+m.secrets+"old")
	m.says(exitOK, "archive keygen "+m.secrets+"new")
	m.says(exitError, "archive keygen "+m.secrets+"new", "exists")
	both := slices.Concat(sure(os.ReadFile(m.secrets+"new")), sure(os.ReadFile(m.secrets+"old")))
	sure(0, os.WriteFile(m.secrets+"both", both, 0o600))
	return m
}

func (m keyedMachine) restartWith(key string) {
	m.stop()
	m.settings["backup-key"] = key
	m.start(m.dataDir)
}

func (m keyedMachine) flag(key string) string { return " --key-file " + m.secrets + key }

// refuses runs a command that must fail for a missing key, and write nothing into the directory DIR.
func (m keyedMachine) refuses(command string) {
	m.Helper()
	dir := m.TempDir()
	m.says(exitError, strings.ReplaceAll(command, "DIR", dir), "missing encryption key")
	if written := sure(os.ReadDir(dir)); len(written) > 0 {
		m.Errorf("%s has written %v", command, written)
	}
}

// seal fills a segment.
func (m keyedMachine) seal() {
	m.says(exitOK, "events append --type note --stream large --data "+strings.Repeat("x", 80<<10))
}

func TestAnArchiveIsEncryptedAndItsKeyRotated(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	m, place := newKeyedMachine(t), t.TempDir()
	m.settings["archive"] = place
	m.settings["archive-lag"] = "100ms"
	awaitBase := func(key string) {
		id := sure(encryption.ReadKeys(m.secrets + key)).Current()
		m.awaitCatalog(place, func(c *archive.Catalog) bool { return c.Bases[len(c.Bases)-1].Key == id })
		m.says(exitOK, "archive status", "key "+id.String())
	}
	list := func() []string { return sure(filepath.Glob(place + "/*/[^k]*/00*")) } // without the folder keep and the barrier
	m.restartWith("")
	m.awaitCatalog(place, func(c *archive.Catalog) bool { return len(c.Bases) > 0 })
	m.seal()
	beforeKeys := m.appendArchived(place, "first")
	m.appendArchived(place, "second")
	m.awaitCatalog(place, func(c *archive.Catalog) bool { return len(c.Segments) > 0 })
	m.awaits(exitOK, "archive status", "encryption  off")
	m.stop()
	unencrypted := list()

	m.restartWith("old")
	awaitBase("old")
	m.beginWork()
	withOld := m.appendArchived(place, "third")
	m.stop()
	earlier := list()
	for _, key := range []string{"", "new"} {
		m.restartWith(key)
		m.says(exitOK, "kv put late yes")
		m.awaits(exitOK, "archive status", "missing encryption key", "backup-key")
		m.stop()
		if now := list(); !slices.Equal(now, earlier) {
			t.Fatalf("with the key file %q, the archive went from %d to %d objects", key, len(earlier), len(now))
		}
	}
	m.restartWith("both")
	awaitBase("new")
	m.says(exitOK, "archive set --keep 30d")
	m.awaitCatalog(place, func(*archive.Catalog) bool { return len(sure(filepath.Glob(place+"/*/keep/*-00002592*"))) > 0 })
	m.appendArchived(place, "fourth")
	if status := m.says(exitOK, "archive status"); strings.Contains(status, "problem") {
		t.Errorf("with all keys, the archive has a problem:\n%s", status)
	}
	m.says(exitOK, "archive verify --quiet"+m.flag("both"), "sound")
	m.refuses("archive verify --quiet --temp-dir DIR" + m.flag("new"))
	m.stop()
	for _, path := range list() {
		if encryption.IsEncrypted(bytes.NewReader(sure(os.ReadFile(path)))) == slices.Contains(unencrypted, path) {
			t.Errorf("%s must be encrypted exactly if the node had a key", path)
		}
	}

	from := "--archive " + place
	m.refuses(m.restoreInto("DIR", from))
	m.refuses(m.restoreInto("DIR", from+m.flag("old")))
	m.says(exitOK, m.restoreInto(t.TempDir(), fmt.Sprint(from, " --at ", beforeKeys)))
	m.says(exitOK, m.restoreInto(t.TempDir(), fmt.Sprint(from, " --at ", withOld, m.flag("both"))))
	for _, path := range earlier { // as if they had expired
		sure(0, os.Remove(path))
	}
	m.settings["backup-key"] = ""
	m.restore(from + m.flag("new"))
	m.expectWork()
	m.says(exitOK, "kv get late", "yes")
	m.says(exitConflict, "archive resume", "missing encryption key", "backup-key")
}

func TestBackupsAreEncryptedByTheNode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	m, dir := newKeyedMachine(t), t.TempDir()
	first, second, third := dir+"/1", dir+"/2", dir+"/3"
	m.restartWith("")
	m.seal()
	m.says(exitError, "backup --quiet "+first+m.flag("old"), "does not encrypt")
	m.says(exitOK, "backup --quiet "+first)
	m.restartWith("old")
	m.beginWork()
	m.seal()
	m.refuses("backup --quiet DIR/file")
	m.refuses("backup --quiet DIR/file" + m.flag("new"))
	m.says(exitOK, "backup --quiet "+second+" --since "+first+m.flag("old"))
	m.restartWith("both")
	m.says(exitOK, "backup --quiet "+third+" --since "+second+m.flag("both"))
	m.says(exitOK, "inspect "+third+m.flag("new"))

	chain := third + " " + second + " " + first
	m.refuses("backup verify " + second)
	m.refuses(m.restoreInto("DIR", chain+m.flag("new")))
	m.says(exitUsage, m.restoreInto(t.TempDir(), chain+m.flag("new")+m.flag("old")), "put all keys into one file")
	m.restore(chain + m.flag("both"))
	m.expectWork()

	content := sure(os.ReadFile(second))
	if bytes.Contains(content, []byte("colour")) {
		t.Error("the backup shows a key's name")
	}
	content[len(content)/2] ^= 1
	sure(0, os.WriteFile(second, content, 0o600))
	m.says(exitDamage, "backup verify --quiet "+second+m.flag("both"))
}

func TestANodeWithoutItsKeyFileDoesNotStart(t *testing.T) {
	t.Parallel()
	r := emptyMachine(t)
	loaded := sure(config.Load(config.Sources{Preset: map[string]string{
		"node-id": "n1", "peers": "n1=" + r.raft, "data-dir": t.TempDir(), "listen": r.address, "raft-listen": r.raft, "backup-key": "absent",
	}}))
	_, err := server.New(loaded.Config, server.Options{Logger: slog.New(slog.DiscardHandler), Exit: func(int) {}})
	if !errors.Is(err, config.ErrConfig) || !strings.Contains(err.Error(), "backup-key") {
		t.Errorf("got %v, want an error that names the setting", err)
	}
}
