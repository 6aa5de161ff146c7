package project_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
	_ "github.com/edri-io/edri/internal/base/uncached"
)

// Go's cache of test results does not notice a change to a program that a test starts.
func TestPackagesThatStartProgramsAreNotCached(t *testing.T) {
	t.Parallel()
	starts, uncached := map[string]string{}, map[string]bool{}
	for _, f := range goFiles(t) {
		imports := func(name string) bool { return slices.Contains(f.imports, name) }
		if f.test && (imports("os/exec") || imports(module+"/integration/outside") || imports("github.com/rogpeppe/go-internal/testscript")) {
			starts[f.dir] = f.path
		}
		if imports(module+"/internal/base/uncached") || imports(module+"/integration/cluster") {
			uncached[f.dir] = true
		}
	}
	if !uncached["integration/cluster"] {
		t.Error("integration/cluster must import internal/base/uncached for its users")
	}
	for dir, file := range starts {
		if !uncached[dir] {
			t.Errorf("%s starts programs, so it must import internal/base/uncached", file)
		}
	}
}

func TestUncachedKeepsResultsOutOfTheCache(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	var out []byte
	for range 2 {
		var err error
		if out, err = exec.Command("go", "test", "-vet=off", "./internal/base/shell").CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	if strings.Contains(string(out), "(cached)") {
		t.Errorf("the second run says %s", out)
	}
}
