package compat_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

// needsCompat skips a test of make compat in other runs.
func needsCompat(t *testing.T) {
	t.Helper()
	needsCompatAlone(t)
	t.Parallel()
}

// needsCompatAlone is needsCompat for a test beside which no other test runs.
func needsCompatAlone(t *testing.T) {
	t.Helper()
	if os.Getenv("EDRI_COMPAT") == "" {
		t.Skip("needs make compat")
	}
}

// needsAllReleases skips a test that make compat leaves to make soak.
func needsAllReleases(t *testing.T) {
	t.Helper()
	if os.Getenv("EDRI_COMPAT") != "all" {
		t.Skip("needs make soak, or make compat RELEASES=all")
	}
	t.Parallel()
}

// checkedReleases returns the releases whose programs run.
func checkedReleases() []released {
	if os.Getenv("EDRI_COMPAT") == "all" {
		return releases
	}
	return releases[:1]
}

func TestCompatRollingUpgrade(t *testing.T) {
	needsCompat(t)
	upgradeFrom(t, releases[0].commit, releases[0].level)
}

// oldPrograms are a release's programs, unchanged, and compiled with today's SDKs.
type oldPrograms struct {
	tree       string                // the release's files
	binaries   map[string]string     // the paths of its Go programs, by name
	typeScript harness.TypeScriptSDK // today's, with the release's examples and conformance worker; empty: it has none
}

func TestCompatPrograms(t *testing.T) {
	needsCompat(t)
	harness.PythonSDK(t)
	harness.SkipUnless(t, "Node 20 or later", "node", "-e", "process.exit(+(parseInt(process.versions.node) < 20))")
	for _, r := range checkedReleases() {
		t.Run(r.commit, func(t *testing.T) {
			t.Parallel()
			p := oldPrograms{tree: harness.ReleasedTree(t, r.commit)}
			p.binaries = buildGoPrograms(t, p.tree)
			if p.has("sdk/typescript") {
				p.typeScript = compileTypeScriptPrograms(t, p.tree)
			}
			for name, test := range p.tests(r.pages) {
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					test(t)
				})
			}
		})
	}
}

func (p oldPrograms) tests(pages []releasedPage) map[string]func(*testing.T) {
	tests := map[string]func(*testing.T){}
	for _, page := range pages {
		tests[strings.ReplaceAll(page.file, "/", "-")] = func(t *testing.T) { p.typePage(t, page) }
	}
	if p.has("sdk/python") {
		tests["python types"] = p.checkPythonTypes
	}
	if p.has("sdk/conformance") {
		tests["go conforms"] = func(t *testing.T) { p.conform(t, p.binaries["conformer"]) }
		tests["python conforms"] = func(t *testing.T) { p.conform(t, "python3", p.path("sdk/python/tests/conformance.py")) }
		tests["typescript conforms"] = func(t *testing.T) { p.conform(t, "node", p.typeScript.SuiteProgram()) }
	}
	if p.has("docs/traces.md") {
		tests["python traces"] = func(t *testing.T) { harness.PythonMakesSpans(t, p.path("docs/traces.md")) }
		tests["typescript traces"] = func(t *testing.T) { p.typeScript.MakesSpansOn(t, p.path("docs/traces.md")) }
	}
	if p.has("docs/history.md") {
		tests["recipes"] = p.runRecipes
	}
	return tests
}

func (p oldPrograms) path(file string) string { return filepath.Join(p.tree, file) }

func (p oldPrograms) has(file string) bool { return harness.IsPresent(p.path(file)) }

// conform plays the scenarios of the release that allow a replay at every turn.
func (p oldPrograms) conform(t *testing.T, program ...string) {
	var names []string
	for _, text := range harness.ReadMatching(t, p.tree, "sdk/conformance/scenarios/*.yaml") {
		for _, scenario := range strings.Split("\n"+text, "\n- name: ")[1:] {
			if !strings.Contains(scenario, "modes: [plain]") {
				names = append(names, strings.Fields(scenario)[0])
			}
		}
	}
	flags := []string{"--mode", "replay", "--only", "^(" + strings.Join(names, "|") + ")$"}
	verdicts, stderr, err := harness.PlaySuite(t, harness.PythonEnv(t), flags, program...)
	for _, v := range verdicts {
		if v.Error != "" {
			t.Errorf("%s: %s", v.Scenario, v.Error)
		}
	}
	if err != nil || len(verdicts) == 0 || len(verdicts) != len(names) {
		t.Errorf("%d verdicts on %d scenarios, %v\n%s", len(verdicts), len(names), err, stderr)
	}
}
