package compat_test

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

// sourceChange replaces a text in a file of today. The checkout stays as it is.
type sourceChange struct{ file, from, to string }

// files returns the changed file by its path, or no file for the zero change.
func (c sourceChange) files(t *testing.T) map[string]string {
	t.Helper()
	if c.file == "" {
		return map[string]string{}
	}
	text := harness.ReadMatching(t, "..", c.file)[c.file]
	if !strings.Contains(text, c.from) {
		t.Fatalf("%s lacks %q", c.file, c.from)
	}
	return map[string]string{c.file: strings.ReplaceAll(text, c.from, c.to)}
}

// A released test that passes with today's code fails after a change of an exit code or a default.
func TestCompatFindsBreaks(t *testing.T) {
	needsAllReleases(t)
	for _, c := range []struct {
		suite, test string
		change      sourceChange
	}{
		{"edri", "kv", sourceChange{"cmd/edri/exit.go", "return exitNotFound", "return exitError"}},
		{"python-client", "test_calls.Runs.test_start_signal_wait",
			sourceChange{"sdk/python/edri/_internal/client/runs.py", `conflict: Conflict = "fail"`, `conflict: Conflict = "use"`}},
	} {
		t.Run(c.suite, func(t *testing.T) {
			t.Parallel()
			suite := releasedSuites()[c.suite]
			options := suiteOptions{tree: harness.ReleasedTree(t, releases[0].commit), only: []string{c.test}}
			if j := suite.judge(t, options, suite(t, options), exceptions[c.suite]); len(j.broken) > 0 {
				t.Fatalf("without the change: %v", j.broken)
			}
			options.change = c.change
			j := suite.judge(t, options, suite(t, options), exceptions[c.suite])
			if j.broken[c.test] == nil {
				t.Fatalf("%s does not notice %q: %+v", c.test, c.change.to, j)
			}
			t.Log(j.broken[c.test][0])
		})
	}
}
