package compat_test

import (
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/format/feature"
)

// storedDataTests has the tests that open the recordings of the releases, by package.
var storedDataTests = map[string]string{
	"./core":      "TestEntriesOfReleasesHaveTheirEffects",
	"./consensus": "TestDataOfAReleaseOpensWithUnequalLogTails TestNodesJoinTheRestoredBackupOfARelease",
	"./server":    "TestDataDirectoryOfAReleaseOpensWhole TestBackupOfAReleaseIsRestored",
	"./cmd/edri":  "TestTheArchiveOfEachLevelRestores",
	"./workflows": "TestRecordedHistoriesReplay",
	"./integration/tests/sdk": "TestRecordedHistoriesReplayInGo TestRecordedHistoriesReplayOnEachPython TestTypeScriptWorkers/histories " +
		"TestGoFinishesTheOpenRunsOfReleases TestPythonFinishesTheOpenRunsOfReleases TestTypeScriptWorkers/open_runs",
}

// make test-all also runs these tests. After it, make compat ARGS=-skip=StoredDataOpens saves their time.
func TestCompatStoredDataOpens(t *testing.T) {
	needsCompat(t)
	tests := strings.Join(slices.Sorted(maps.Values(storedDataTests)), " ")
	args := slices.Concat([]string{"test", "-vet=off", "-ldflags=-s -w", "-timeout=30m", "-v", "-run", exactly(tests)},
		slices.Sorted(maps.Keys(storedDataTests)))
	cmd := exec.CommandContext(harness.Within(t, compileTime), "go", args...)
	cmd.Dir = ".."
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0", "TMPDIR="+harness.FastTempDir)
	harness.Must(t, runGoTests(t, cmd, tests))
}

func TestCompatEachTestOfStoredDataExists(t *testing.T) {
	needsCompat(t)
	for pkg, tests := range storedDataTests {
		source := strings.Join(slices.Collect(maps.Values(harness.ReadMatching(t, filepath.Join("..", pkg), "*_test.go"))), "")
		for test := range strings.FieldsSeq(tests) {
			function, subtest, isSubtest := strings.Cut(test, "/")
			rowOfSubtest := "\t\"" + strings.ReplaceAll(subtest, "_", " ") + `":`
			if !strings.Contains(source, "\nfunc "+function+"(") || isSubtest && !strings.Contains(source, rowOfSubtest) {
				t.Errorf("%s has no test %s: correct storedDataTests", pkg, test)
			}
		}
	}
}

func TestCompatEachReleaseHasItsRecordings(t *testing.T) {
	needsCompat(t)
	for _, r := range releases {
		if len(r.histories) == 0 {
			t.Errorf("%s names no histories", r.commit)
		}
		for _, pattern := range r.recordings() {
			if files, _ := filepath.Glob(filepath.Join("..", pattern)); len(files) == 0 { // a malformed pattern matches nothing
				t.Errorf("%s lacks %s: see \"After a release\" in CONTRIBUTING.md", r.commit, pattern)
			}
		}
	}
}

// recordings returns patterns for the files that the tests of stored data need of a release.
func (r released) recordings() []string {
	files := []string{"core/testdata/entries-" + r.commit + ".gz"}
	for _, name := range []string{"data.tar.gz", "data.txt", "backup.edri.gz", "backup.txt"} {
		files = append(files, "server/testdata/"+r.commit+"/"+name)
	}
	if r.level >= feature.Archive {
		files = append(files, fmt.Sprintf("cmd/edri/testdata/archives/level%d.zip", r.level))
	}
	return append(files, r.histories...)
}

var languages = []string{"go", "python", "typescript"}

// goHistories returns the pattern for a folder of the Go SDK's own histories.
func goHistories(folder string) []string {
	return []string{"workflows/testdata/histories/" + folder + "/*.jsonl"}
}

// suiteHistories returns the patterns for a folder of the conformance suite's histories.
func suiteHistories(folder string, languages ...string) (patterns []string) {
	for _, language := range languages {
		patterns = append(patterns, "sdk/conformance/histories/"+language+"/"+folder+"/*.jsonl")
	}
	return patterns
}

// recordedRuns returns the patterns for the files that sdk/conformance/record writes for one version of the replay rules.
func recordedRuns(commit string, rules int) []string {
	folder := fmt.Sprintf("%s-rules%d", commit, rules)
	patterns := slices.Concat(suiteHistories(folder, languages...), suiteHistories(folder+"-open", languages...))
	for _, language := range languages {
		patterns = append(patterns, fmt.Sprintf("integration/openruns/testdata/%s/%s-rules%d*", commit, language, rules))
	}
	return patterns
}
