package compat_test

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/harness"
)

// released is a version whose stored data must open in every later version.
type released struct {
	commit string
	level  uint32
	// histories has patterns for the release's recorded histories. Each must match a file.
	histories []string
}

// releases has the newest first. Python and TypeScript have had workflows since 20dfe90b.
var releases = []released{
	{"20d0eb45", 7, slices.Concat(goHistories("20d0eb45"), recordedRuns("20d0eb45", 5), recordedRuns("20d0eb45", 7))},
	{"2b6359f3", 6, slices.Concat(goHistories("2b6359f3"), suiteHistories("3", languages...))},
	{"a431d614", 5, slices.Concat(goHistories("a431d614"), suiteHistories("2", "python", "typescript"))},
	{"20dfe90b", 4, suiteHistories("1", languages...)},
	{"7da67d52", 3, goHistories("rules2")},
	{"f55ea19", 1, goHistories(".")},
}

// lastRelease is the release whose programs and pages must work with today's code.
var lastRelease = releases[0]

// compileTime is enough to compile a tree from nothing on a busy machine.
const compileTime = 20 * time.Minute

func goInLastRelease(t *testing.T, command string, args ...string) {
	t.Helper()
	harness.GoInRelease(t, harness.Within(t, compileTime), lastRelease.commit, command, args...)
}

// testdata returns the absolute path of a file in this package's folder testdata.
func testdata(t *testing.T, path string) string {
	t.Helper()
	return filepath.Join(harness.InCheckout(t, "integration/tests/compat/testdata"), path)
}
