package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

func TestARestoreAsRootIntoAnotherUsersFolderWarns(t *testing.T) {
	slow.Test(t)
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	r, backup := newRestorable(t), filepath.Join(t.TempDir(), "backup.edri")
	r.says(exitOK, "backup "+backup)
	for _, c := range []struct {
		owner        int
		below, flags string
	}{{0, "", ""}, {54321, "", ""}, {54321, "/new/n1", " -o json"}} {
		dir := t.TempDir()
		if err := os.Chown(dir, c.owner, c.owner); err != nil {
			t.Skipf("needs root with other users: %v", err)
		}
		dir += c.below
		out := r.says(exitOK, "restore "+backup+" --node-id n1 --raft-advertise "+r.raft+" --data-dir "+dir+c.flags)
		warns := strings.Contains(out, "will not be able to read")
		if warns != (c.owner != 0) || warns && !strings.Contains(out, "chown -R 54321:54321 "+dir) {
			t.Errorf("%+v:\n%s", c, out)
		}
	}
}
