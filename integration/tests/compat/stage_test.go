package compat_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/release"
)

// stage is a folder that looks like the last release's checkout to its typists, but has today's SDKs and binaries.
// It lies inside today's module, so its Go files are compiled with today's packages.
type stage struct {
	dir      string
	typists  string // the folder of the test binaries
	examples string // the folder of the release's compiled examples, and of today's binaries
}

var (
	// stagedFolders and stagedFiles come from the release. The Go files hold the Go code of its pages.
	stagedFolders = []string{
		"docs", "examples", "integration/testdata", "integration/recipes/testdata", "packaging/files",
		"sdk/python/examples", "sdk/typescript/examples",
	}
	stagedFiles = []string{
		"README.md", "sdk/python/tests/traced_client.py", "sdk/typescript/test/traced-client.mjs", "sdk/typescript/test/node.d.ts",
		"client/delivery_guide_test.go", "workflows/example_test.go", "workflows/guide*_test.go", "workflows/setup_test.go",
	}
	// todaysFolders and todaysFiles are today's SDKs.
	todaysFolders = []string{"sdk/python/edri", "sdk/typescript/src"}
	todaysFiles   = []string{"sdk/typescript/*.json", "sdk/typescript/*.mjs"}
)

// newStage makes a stage, and takes the upgrade steps of the exceptions on it.
func newStage(t *testing.T, applied []exception, typists string) *stage {
	t.Helper()
	tree, today := harness.ReleasedTree(t, lastRelease.commit), harness.InCheckout(t)
	dir, err := os.MkdirTemp(filepath.Dir(tree), "stage-")
	harness.Must(t, err)
	t.Cleanup(func() { harness.Must(t, os.RemoveAll(dir)) })
	for from, folders := range map[string][]string{tree: stagedFolders, today: todaysFolders} {
		for _, folder := range folders {
			harness.Must(t, os.CopyFS(filepath.Join(dir, folder), os.DirFS(filepath.Join(from, folder))))
		}
	}
	harness.WriteFiles(t, dir, harness.ReadMatching(t, tree, stagedFiles...))
	harness.WriteFiles(t, dir, harness.ReadMatching(t, today, todaysFiles...))
	harness.WriteFiles(t, dir, harness.ReadMatching(t, testdata(t, "go"), "*/*.go"))
	harness.Must(t, os.Symlink(filepath.Join(today, "bin"), filepath.Join(dir, "bin"))) // for the outside programs
	for _, e := range applied {
		for _, step := range e.steps {
			text, err := step.apply(harness.ReadMatching(t, dir, step.file)[step.file])
			harness.Must(t, err)
			harness.WriteFiles(t, dir, map[string]string{step.file: text})
		}
	}
	return &stage{dir: dir, typists: typists}
}

// buildExamples compiles the release's examples that the pages start, and the pages' Go code that no test runs.
func (s *stage) buildExamples(t *testing.T) error {
	t.Helper()
	s.examples = t.TempDir()
	for _, program := range []string{"edri", "edri-server", "trial"} {
		harness.Must(t, os.Symlink(filepath.Join(harness.Binaries, program), filepath.Join(s.examples, program)))
	}
	args := []string{"build", "-buildvcs=false", "-ldflags=-s -w", "-o", s.examples, "./fragments"}
	for example := range strings.FieldsSeq("bank hello invoices orders queues shop tickets") {
		args = append(args, "./examples/"+example)
	}
	if out, err := s.command(t, "", "go", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("compile the release's examples: %w\n%s", err, out)
	}
	return nil
}

func (s *stage) command(t *testing.T, folder, program string, args ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(harness.Within(t, 30*time.Minute), program, args...)
	cmd.Dir = filepath.Join(s.dir, folder)
	harness.Must(t, os.MkdirAll(cmd.Dir, 0o755))
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0", "EDRI_SOAK=", "STAGE_PROGRAMS="+s.examples, "STAGE_CHECKOUT="+harness.InCheckout(t),
		"STAGE_VERSION="+release.Version)
	return cmd
}

// run returns the output of a typist that fails.
func (s *stage) run(t *testing.T, ty typist) error {
	t.Helper()
	if ty.isCompiledOnStage() {
		const comparesFiles = "HasCodeThatIsCompiled"
		args := []string{"test", "-vet=off", "-ldflags=-s -w", "-v", "-skip", comparesFiles, "-run", exactly(ty.tests)}
		return runGoTests(t, s.command(t, ty.pkg, "go", args...), ty.tests)
	}
	binary := filepath.Join(s.typists, ty.binaryName())
	return runGoTests(t, s.command(t, ty.pkg, binary, "-test.v", "-test.parallel=3", "-test.run", exactly(ty.tests)), ty.tests)
}

// runWith runs a typist on another stage, which has the steps of the others, but not those of the exception e.
func (s *stage) runWith(t *testing.T, others []exception, e exception, ty typist) error {
	t.Helper()
	other := newStage(t, others, s.typists)
	other.examples = s.examples
	if e.changesGoCode() {
		if err := other.buildExamples(t); err != nil {
			return err
		}
	}
	return other.run(t, ty)
}
