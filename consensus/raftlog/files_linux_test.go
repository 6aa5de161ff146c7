package raftlog

import (
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
	"time"
)

// An open descriptor would keep a deleted file's space, and the entries that an erasure has removed.
func TestDeletedFilesAreClosed(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection would close a forgotten file
	dir := t.TempDir()
	l := mustOpen(t, dir, Config{SegmentBytes: minSegmentBytes})
	for first := uint64(1); first < 100; first += 10 {
		mustStore(t, l, first, 10, 4000)
	}
	if err := l.DeleteRange(1, 90); err != nil || l.Oldest() <= 1 {
		t.Fatalf("the oldest entry on disk is %d: %v", l.Oldest(), err)
	}
	for deadline := time.Now().Add(time.Minute); openDeletedFile(dir) != ""; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%s is still open", openDeletedFile(dir))
		}
	}
}

// openDeletedFile returns a deleted file of a directory that this process has open, or "".
func openDeletedFile(dir string) string {
	descriptors, _ := filepath.Glob("/proc/self/fd/*")
	for _, descriptor := range descriptors {
		if path, _ := os.Readlink(descriptor); strings.HasPrefix(path, dir) && strings.HasSuffix(path, "(deleted)") {
			return path
		}
	}
	return ""
}
