package compat_test

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/harness"
)

// failedLine matches the report of a script's failed line, with up to 20 lines of output before it.
var failedLine = regexp.MustCompile(`(?:.*\n){0,20}?.*FAIL: \S+\.txtar:\d+: .*`)

// releasedScripts returns the suite of a program's scripts. Today's TestScripts runs them in the release's folder.
func releasedScripts(folder string) releasedSuite {
	return func(t *testing.T, o suiteOptions) []releasedResult {
		binary := compileGoTests(t, folder, o.change.files(t))
		results := runGoTests(t, binary, filepath.Join(o.tree, folder), "TestScripts/", o.pattern())
		for i, r := range results {
			if lines := failedLine.FindAllString(strings.Join(r.Failures, ""), -1); lines != nil && r.Test != wholeSuite {
				results[i].Failures = lines
			}
		}
		return results
	}
}

// releasedGoTests returns the suite of a package's tests that use only public names. The tests inside the package and
// those outside get a binary each, so that Go need not compile the package's importers again.
func releasedGoTests(folder string) releasedSuite {
	return func(t *testing.T, o suiteOptions) (results []releasedResult) {
		dir := filepath.Join(o.tree, folder)
		for _, name := range []string{path.Base(folder), path.Base(folder) + "_test"} {
			tests, leftOut := publicGoTests(t, name, harness.ReadMatching(t, dir, "*.go"))
			if len(tests) == 0 {
				continue
			}
			if aliases, ok := movedGoAliases[name]; ok {
				tests["moved_aliases_test.go"] = aliases
			}
			files := o.change.files(t)
			for file := range harness.ReadMatching(t, "..", folder+"/*_test.go") {
				files[file] = ""
			}
			for file, text := range tests {
				files[path.Join(folder, file)] = text
			}
			results = append(results, runGoTests(t, compileGoTests(t, folder, files), dir, "", o.pattern())...)
			for _, test := range leftOut {
				results = append(results, releasedResult{Test: test, Private: true})
			}
		}
		return results
	}
}

// compileGoTests compiles today's package as if the checkout had the given files. An empty text hides a file.
func compileGoTests(t *testing.T, folder string, files map[string]string) (binary string) {
	t.Helper()
	dir := t.TempDir()
	harness.WriteFiles(t, dir, files)
	replace := map[string]string{}
	for file, text := range files {
		replace[file] = ""
		if text != "" {
			replace[file] = filepath.Join(dir, file)
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	harness.Must(t, err)
	harness.WriteFiles(t, dir, map[string]string{"overlay.json": string(overlay)})
	binary = filepath.Join(dir, path.Base(folder)+".test")
	harness.RunGo(t, harness.Within(t, compileTime), "..", "test", "-c", "-vet=off", "-ldflags=-s -w", "-overlay", dir+"/overlay.json", "-o", binary, "./"+folder)
	return binary
}

// runGoTests returns a result for each test whose name is the parent and a match of the pattern.
func runGoTests(t *testing.T, binary, dir, parent, pattern string) (results []releasedResult) {
	t.Helper()
	cmd := exec.CommandContext(harness.Within(t, 20*time.Minute), "go", "tool", "test2json",
		binary, "-test.v=test2json", "-test.timeout=15m", "-test.parallel=4", "-test.run="+parent+pattern)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "TMPDIR="+harness.FastTempDir, "RAPID_NOFAILFILE=true")
	out, err := cmd.Output()
	output := map[string]string{} // of the tests that have not ended
	finished := false
	for line := range strings.Lines(string(out)) {
		var e struct{ Action, Test, Output string }
		harness.Must(t, json.Unmarshal([]byte(line), &e))
		test, selected := strings.CutPrefix(e.Test, parent)
		output[test] += e.Output
		finished = finished || e.Test == "" && (e.Output == "PASS\n" || e.Output == "FAIL\n")
		if !selected || test == "" || !slices.Contains([]string{"pass", "fail", "skip"}, e.Action) {
			continue
		}
		if top, _, isSubtest := strings.Cut(test, "/"); !isSubtest {
			r := releasedResult{Test: test, Skipped: e.Action == "skip"}
			if e.Action == "fail" {
				r.Failures = []string{output[test]}
			}
			results = append(results, r)
		} else if e.Action == "fail" {
			output[top] += output[test]
		}
		delete(output, test)
	}
	if !finished || err != nil && !anyFailed(results) {
		results = append(results, releasedResult{Test: wholeSuite, Failures: []string{fmt.Sprintln(err, output)}})
	}
	return results
}

func anyFailed(results []releasedResult) bool {
	return slices.ContainsFunc(results, func(r releasedResult) bool { return len(r.Failures) > 0 })
}
