package harness

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/integration/cluster"
)

// lockReleases guards the making of folders in bin/.releases, which several test binaries share.
func lockReleases(t *testing.T) (unlock func()) {
	t.Helper()
	unlock, err := cluster.LockFolder(InCheckout(t, "bin", ".releases"))
	Must(t, err)
	return unlock
}

// ReleasedTree returns a folder with the files of a commit. Its path never changes, so Go caches what it compiles there.
func ReleasedTree(t *testing.T, commit string) string {
	t.Helper()
	defer lockReleases(t)()
	tree := InCheckout(t, "bin", ".releases", commit)
	if _, err := os.Stat(tree); err == nil {
		return tree
	}
	files, err := exec.Command("git", "-C", "..", "archive", commit).Output()
	if err != nil {
		t.Skipf("needs the commit %s: run git fetch --unshallow (%v)", commit, err)
	}
	part := tree + ".part"
	Must(t, os.MkdirAll(part, 0o755))
	unpack := exec.Command("tar", "x", "-C", part)
	unpack.Stdin = bytes.NewReader(files)
	if out, err := unpack.CombinedOutput(); err != nil {
		t.Fatalf("unpack %s: %v\n%s", commit, err, out)
	}
	Must(t, os.Rename(part, tree))
	return tree
}

// GoInRelease runs a command of go in the tree of a released version. The commands take turns, so that no package is
// compiled twice. Without inlining, the release compiles in two thirds of the time.
func GoInRelease(t *testing.T, ctx context.Context, commit, command string, args ...string) {
	t.Helper()
	tree := ReleasedTree(t, commit)
	unlock, err := cluster.LockFolder(tree)
	Must(t, err)
	defer unlock()
	flags := []string{command, "-buildvcs=false", "-ldflags=-s -w", "-gcflags=github.com/edri-io/edri/...=-dwarf=false -l"}
	RunGo(t, ctx, tree, append(flags, args...)...)
}

// BuildReleased compiles edri-server of a released version, and returns its name in the folder of binaries.
func BuildReleased(t *testing.T, ctx context.Context, commit string) (program string) {
	t.Helper()
	GoInRelease(t, ctx, commit, "build", "-o", "bin/", "./cmd/edri-server")
	program = "edri-server-" + commit
	if err := os.Symlink(filepath.Join(ReleasedTree(t, commit), "bin", "edri-server"), filepath.Join(Binaries, program)); !os.IsExist(err) {
		Must(t, err)
	}
	return program
}
