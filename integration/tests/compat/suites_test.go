package compat_test

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

// releasedResult is the outcome of one of a release's tests. The reporters in testdata/compat write it as JSON.
type releasedResult struct {
	Test     string
	Failures []string // one for each failed line of a script, or case of a test
	Skipped  bool     // by the test itself
	Private  bool     // it did not run, because it needs private names
}

// wholeSuite stands for a test's name if a program fails outside its tests.
const wholeSuite = "the whole suite"

// releasedSuite runs tests of the last release with today's code.
type releasedSuite func(*testing.T, suiteOptions) []releasedResult

type suiteOptions struct {
	tree   string       // the release's files
	only   []string     // the tests to run; empty: all
	change sourceChange // to today's code; zero: none
}

// pattern returns a regular expression for the names of the tests to run.
func (o suiteOptions) pattern() string {
	if len(o.only) == 0 {
		return "."
	}
	var names []string
	for _, name := range o.only {
		names = append(names, regexp.QuoteMeta(name))
	}
	return "^(" + strings.Join(names, "|") + ")$"
}

// goSDK has the folders of the packages that users' programs import.
var goSDK = []string{"client", "event", "managers", "managers/managerstest", "schema", "traces", "workflows", "workflows/workflowstest"}

func releasedSuites() map[string]releasedSuite {
	suites := map[string]releasedSuite{
		"edri":                 releasedScripts("cmd/edri"),
		"edri-server":          releasedScripts("cmd/edri-server"),
		"python-client":        releasedPythonClient,
		"python-workflows":     releasedPythonWorkflows,
		"python-pydantic":      releasedPydantic,
		"typescript-client":    releasedTypeScriptClient,
		"typescript-workflows": releasedTypeScriptWorkflows,
	}
	for _, folder := range goSDK {
		suites["go-"+path.Base(folder)] = releasedGoTests(folder)
	}
	return suites
}

// The last release's own command scripts and SDK tests pass with today's code, but for the listed exceptions.
//
// The suites run side by side. Second tries run alone, because some released tests have timeouts of a second.
func TestCompatSuites(t *testing.T) {
	needsCompatAlone(t)
	options := suiteOptions{tree: harness.ReleasedTree(t, releases[0].commit)}
	var firstTries sync.Map // []releasedResult by suite
	t.Run("of", func(t *testing.T) {
		for name, suite := range releasedSuites() {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				firstTries.Store(name, suite(t, options))
			})
		}
	})
	for name, suite := range releasedSuites() { // in no subtest, which -run could leave out
		if results, ran := firstTries.Load(name); ran {
			suite.judge(t, options, results.([]releasedResult), exceptions[name]).report(t, name)
		}
	}
}

func (j judgement) report(t *testing.T, suite string) {
	for _, test := range slices.Sorted(maps.Keys(j.broken)) {
		t.Errorf("%s: %s fails. Fix edri, or see exceptions_test.go.\n%s", suite, test, strings.Join(j.broken[test], "\n"))
	}
	for _, e := range j.needless {
		t.Errorf("%s: %s does not fail with %q: delete its exception", suite, e.test, e.failure)
	}
	if j.passed == 0 {
		t.Errorf("%s: no test passed", suite)
	}
	t.Logf("result: %-20s %4d passed, %2d excepted, %3d left out for private names, %2d skipped",
		suite, j.passed, j.excepted, j.private, j.skipped)
}

// judge gives each failed test a second try, because nobody can fix a released test that fails now and then.
func (suite releasedSuite) judge(t *testing.T, options suiteOptions, results []releasedResult, allowed []exception) judgement {
	first := judgeResults(results, allowed)
	if len(first.broken) == 0 || first.broken[wholeSuite] != nil {
		return first
	}
	options.only = slices.Sorted(maps.Keys(first.broken))
	for _, again := range suite(t, options) {
		i := slices.IndexFunc(results, func(r releasedResult) bool { return r.Test == again.Test && len(r.Failures) > 0 })
		if i >= 0 && !again.Skipped && len(again.Failures) < len(results[i].Failures) {
			t.Logf("result: %s needed a second try\n%s", again.Test, strings.Join(results[i].Failures, "\n"))
			results[i] = again
		}
	}
	return judgeResults(results, allowed)
}
