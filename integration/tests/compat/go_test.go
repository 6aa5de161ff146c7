package compat_test

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

// manualsGoCode has the test files that hold the Go code of a release's manual and package docs, by folder.
var manualsGoCode = map[string][]string{
	".":                       {"example_test.go"},
	"client":                  {"example_test.go", "*_guide_test.go", "testdata/histories/*/*"},
	"gateway/live":            {"example_test.go"},
	"managers":                {"example_test.go"},
	"store":                   {"example_test.go"},
	"traces":                  {"example_test.go"},
	"workflows":               {"example_test.go", "guide*_test.go", "setup_test.go"},
	"workflows/workflowstest": {"example_test.go"},
}

// The tests of each release's examples pass, and so do those of the Go code in its manual.
func TestCompatGoTests(t *testing.T) {
	needsCompat(t)
	var packages []string
	for _, r := range checkedReleases() {
		tree := harness.ReleasedTree(t, r.commit)
		for _, folder := range goPrograms(t, tree) {
			packages = append(packages, adoptProgram(t, tree, folder))
		}
		for folder, patterns := range manualsGoCode {
			if r.commit == releases[0].commit && slices.Contains(goSDK, folder) {
				continue // TestCompatSuites runs these tests
			}
			if files := harness.ReadMatching(t, filepath.Join(tree, folder), patterns...); len(files) > 0 {
				maps.Copy(files, harness.ReadMatching(t, filepath.Join("testdata", "compat", folder), "*.go"))
				packages = append(packages, adopt(t, folder, files))
			}
		}
	}
	// These tests compare files of the release with each other.
	args := []string{"test", "-vet=off", "-skip", "HasCodeThatIsCompiled|TestCommittedSampleEventsAreWhatTheGeneratorWrites"}
	harness.RunGo(t, harness.Within(t, compileTime), "..", slices.Concat(args, packages)...)
}

// goPrograms returns the folders of a release's examples and of its conformance worker.
func goPrograms(t *testing.T, tree string) (folders []string) {
	t.Helper()
	for file := range harness.ReadMatching(t, tree, "examples/*/main.go", "sdk/conformance/*/main.go") {
		folders = append(folders, path.Dir(file))
	}
	return folders
}

// adoptProgram is adopt for a whole folder but its README.
func adoptProgram(t *testing.T, tree, folder string) string {
	t.Helper()
	dir := filepath.Join(tree, folder)
	var files []string
	harness.Must(t, fs.WalkDir(os.DirFS(dir), ".", func(file string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && !strings.HasSuffix(file, ".md") {
			files = append(files, file)
		}
		return err
	}))
	return adopt(t, folder, harness.ReadMatching(t, dir, files...))
}

// adopt makes files a package of today's module, and returns its path from the root. The path is a digest of
// the files, so Go compiles and tests a package only once, however many releases have it.
func adopt(t *testing.T, folder string, files map[string]string) string {
	t.Helper()
	defer harness.LockReleases(t)()
	digest := sha256.Sum256(fmt.Append(nil, files)) // in the order of the names
	home := fmt.Sprintf("bin/.releases/%x", digest[:6])
	if dir := harness.InCheckout(t, home); !harness.IsPresent(dir) {
		harness.WriteFiles(t, filepath.Join(dir+".part", folder), files)
		harness.Must(t, os.Rename(dir+".part", dir))
	}
	return "./" + path.Join(home, folder)
}

// linking keeps two releases from writing the binary of a program that they share.
var linking sync.Mutex

// buildGoPrograms compiles a release's programs with today's packages, and returns their paths by name.
func buildGoPrograms(t *testing.T, tree string) map[string]string {
	t.Helper()
	linking.Lock()
	defer linking.Unlock()
	programs := map[string]string{}
	for _, folder := range goPrograms(t, tree) {
		adopted := adoptProgram(t, tree, folder)
		binary := harness.InCheckout(t, adopted+".bin")
		harness.RunGo(t, harness.Within(t, compileTime), "..", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", binary, adopted)
		programs[path.Base(folder)] = binary
	}
	return programs
}
