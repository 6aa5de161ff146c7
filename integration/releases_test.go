package integration

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"
)

// released is a version whose nodes and programs must get along with those of today.
type released struct {
	commit string
	level  uint32
	pages  []releasedPage // that make compat types
}

// releases has the newest first. A page that only starts examples is left out where a later release has the same examples.
var releases = []released{
	{"2b6359f3", 6, []releasedPage{
		{file: "README.md", program: "shop.py"},
		{file: "docs/python.md"},
		{file: "docs/python-workflows.md", after: pipelineCommands(":", "python3 sdk/python/examples/documents.py", `{"by": "desk 1"}`)},
		{file: "docs/typescript.md"},
		{file: "docs/typescript-workflows.md",
			after: pipelineCommands(":", "node sdk/typescript/dist/examples/documents.js", `{"by": "desk 1", "approved": true}`)},
		{file: "docs/sdk-uploads.md"},
		{file: "docs/workflows-elsewhere.md"},
		{file: "docs/output.md"},
		{file: "docs/go.md", excerpts: true},
		{file: "docs/tour.md", after: billsOfWorkers()},
		{file: "docs/event-sourcing.md", before: startNode},
		{file: "docs/push.md", before: startNode},
		{file: "docs/queues.md", before: startNode},
		{file: "docs/tunnels.md", before: startNode},
		{file: "examples/shop/README.md", after: awaitPacked},
	}},
	{"a431d614", 5, []releasedPage{
		{file: "README.md", program: "shop.py"},
		{file: "docs/python.md"},
		{file: "docs/python-workflows.md", after: pipelineCommands(":", "python3 sdk/python/examples/documents.py", `{"by": "desk 1"}`)},
		{file: "docs/typescript.md"},
		{file: "docs/typescript-workflows.md",
			after: pipelineCommands(":", "node sdk/typescript/dist/examples/documents.js", `{"by": "desk 1", "approved": true}`)},
		{file: "docs/sdk-uploads.md"},
		{file: "docs/workflows-elsewhere.md"},
		{file: "docs/go.md", excerpts: true},
	}},
	{"20dfe90b", 4, []releasedPage{
		{file: "README.md", program: "shop.py"},
		{file: "docs/python.md"},
		{file: "docs/python-workflows.md"},
		{file: "docs/typescript.md"},
		{file: "docs/typescript-workflows.md"},
		{file: "docs/install.md", until: "Archives", excerpts: true},
	}},
	{"7da67d52", 3, []releasedPage{
		{file: "README.md", after: awaitPacked},
		{file: "docs/python.md"},
		{file: "docs/typescript.md"},
		{file: "docs/install.md", excerpts: true},
	}},
	{"f55ea19", 1, []releasedPage{
		{file: "README.md", until: "Three nodes", after: billsOfWorkers()},
	}},
}

// inCheckout returns the absolute path of a file of today.
func inCheckout(t *testing.T, path ...string) string {
	t.Helper()
	abs, err := filepath.Abs(filepath.Join(append([]string{".."}, path...)...))
	must(t, err)
	return abs
}

func isPresent(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// unpacking guards the making of folders in bin/.releases.
var unpacking sync.Mutex

// releasedTree returns a folder with the files of a commit. Its path never changes, so Go caches what it compiles there.
func releasedTree(t *testing.T, commit string) string {
	t.Helper()
	unpacking.Lock()
	defer unpacking.Unlock()
	tree := inCheckout(t, "bin", ".releases", commit)
	if isPresent(tree) {
		return tree
	}
	files, err := exec.Command("git", "-C", "..", "archive", commit).Output()
	if err != nil {
		t.Skipf("needs the commit %s: run git fetch --unshallow (%v)", commit, err)
	}
	part := tree + ".part"
	must(t, os.MkdirAll(part, 0o755))
	unpack := exec.Command("tar", "x", "-C", part)
	unpack.Stdin = bytes.NewReader(files)
	if out, err := unpack.CombinedOutput(); err != nil {
		t.Fatalf("unpack %s: %v\n%s", commit, err, out)
	}
	must(t, os.Rename(part, tree))
	return tree
}

// buildReleased compiles edri-server of a released version, and returns its name in the folder of binaries.
func buildReleased(t *testing.T, ctx context.Context, commit string) (program string) {
	t.Helper()
	tree := releasedTree(t, commit)
	runGo(t, ctx, tree, "build", "-buildvcs=false", "-ldflags=-w", "-o", "bin/", "./cmd/edri-server")
	program = "edri-server-" + commit
	if err := os.Symlink(filepath.Join(tree, "bin", "edri-server"), filepath.Join(binaries, program)); !os.IsExist(err) {
		must(t, err)
	}
	return program
}

// compileTime is enough to compile a tree from nothing on a busy machine.
const compileTime = 20 * time.Minute

func runGo(t *testing.T, ctx context.Context, dir string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("go %s: %v\n%s", args[0], err, out)
	}
}
