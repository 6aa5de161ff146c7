package compat_test

import (
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
)

// compileTypeScriptPrograms checks and compiles a release's examples and conformance worker inside today's SDK.
// The pages check their own programs.
func compileTypeScriptPrograms(t *testing.T, tree string) harness.TypeScriptSDK {
	t.Helper()
	dir := t.TempDir()
	harness.WriteFiles(t, dir, harness.ReadMatching(t, "../sdk/typescript", "package.json", "tsconfig.json", "src/*.ts", "src/*/*.ts"))
	harness.WriteFiles(t, dir, harness.ReadMatching(t, tree+"/sdk/typescript", "examples/*", "test/conformance*", "test/node.d.ts", "test/traced-client.mjs"))
	harness.SkipUnless(t, "the TypeScript compiler", "npm", "install", "--prefix", dir, "--prefer-offline", "--no-audit", "--fetch-retries=0")
	sdk := harness.TypeScriptSDK(dir)
	sdk.Run(t, "node", "node_modules/typescript/bin/tsc")
	return sdk
}

// checkPythonTypes fails for each line that mypy accepts with the release's SDK, and refuses with today's.
func (p oldPrograms) checkPythonTypes(t *testing.T) {
	dir := t.TempDir()
	harness.WriteFiles(t, dir, p.pythonPrograms(t))
	refused := typeErrors(t, dir, harness.PythonSDK(t), "today-"+filepath.Base(p.tree))
	if len(refused) == 0 {
		return
	}
	before := typeErrors(t, dir, p.path("sdk/python"), filepath.Base(p.tree))
	for line, problem := range refused {
		if before[line] == "" {
			t.Errorf("%s: %s", line, problem)
		}
	}
}

// pythonPrograms returns the examples, the conformance worker and the programs of the manual, by the names of their files.
func (p oldPrograms) pythonPrograms(t *testing.T) map[string]string {
	programs := map[string]string{}
	for file, text := range harness.ReadMatching(t, p.path("sdk/python"), "examples/*.py", "tests/conformance*.py") {
		programs[path.Base(file)] = text
	}
	for _, page := range slices.Sorted(maps.Keys(harness.ReadMatching(t, p.tree, "README.md", "docs/*.md"))) {
		chapters, err := guide.Read(p.path(page))
		harness.Must(t, err)
		for _, chapter := range chapters {
			for _, b := range chapter.Blocks {
				if b.Language != "python" {
					continue
				}
				name := fileOf(b, "unnamed.py")
				for programs[name] != "" {
					name = "other_" + name
				}
				programs[name] = strings.Join(b.Lines, "\n") + "\n"
			}
		}
	}
	return programs
}

var typeError = regexp.MustCompile(`(?m)^(\w+\.py:\d+): error: (.*)`)

// typeErrors returns mypy's errors in a folder by FILE:LINE.
func typeErrors(t *testing.T, dir, sdk, cache string) map[string]string {
	t.Helper()
	mypy := harness.InCheckout(t, "bin", ".otel", "bin", "mypy")
	if !harness.IsPresent(mypy) {
		t.Skip("needs mypy: install it with make otel")
	}
	cmd := exec.CommandContext(harness.Within(t, 5*time.Minute), mypy, "--check-untyped-defs", "--follow-imports=silent",
		"--cache-dir", harness.InCheckout(t, "bin", ".releases", "mypy", cache), ".")
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "MYPYPATH="+sdk)
	out, err := cmd.CombinedOutput()
	found := map[string]string{}
	for _, match := range typeError.FindAllStringSubmatch(string(out), -1) {
		found[match[1]] = match[2]
	}
	if err != nil && (cmd.ProcessState.ExitCode() != 1 || len(found) == 0) {
		t.Fatalf("mypy: %v\n%s", err, out)
	}
	return found
}
