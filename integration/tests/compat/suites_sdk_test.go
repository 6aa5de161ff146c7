package compat_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/harness"
)

// sdkWithReleasedTests returns the folder of a copy of today's SDK, in which some folders are the release's.
func sdkWithReleasedTests(t *testing.T, o suiteOptions, language string, folders ...string) string {
	t.Helper()
	root, sdk := t.TempDir(), "sdk/"+language
	harness.WriteFiles(t, root, harness.ReadMatching(t, "..", sdk+"/*.json", sdk+"/src/*.ts", sdk+"/src/*/*.ts"))
	harness.WriteFiles(t, root, harness.ReadMatching(t, "..", sdk+"/edri/*.py", sdk+"/edri/*/*.py", sdk+"/edri/*/*/*.py"))
	harness.WriteFiles(t, root, harness.ReadMatching(t, o.tree, "docs/*.md", "sdk/conformance/*.json"))
	harness.WriteFiles(t, root, forwardingModules())
	harness.WriteFiles(t, root, o.change.files(t))
	for _, folder := range folders {
		harness.Must(t, os.CopyFS(filepath.Join(root, sdk, folder), os.DirFS(filepath.Join(o.tree, sdk, folder))))
	}
	return filepath.Join(root, sdk)
}

// runReporting runs tests with a reporter of testdata/compat, which writes their results when all have ended.
func runReporting(t *testing.T, dir string, env []string, program string, args ...string) (results []releasedResult) {
	t.Helper()
	report := filepath.Join(t.TempDir(), "results.json")
	cmd := exec.CommandContext(harness.Within(t, 10*time.Minute), program, args...)
	cmd.Dir = dir
	cmd.Env = slices.Concat(cmd.Environ(), env, []string{"EDRI_TEST_RESULTS=" + report, "EDRI_BINARY=" + harness.Binaries + "/edri"})
	cmd.WaitDelay = 10 * time.Second // a failed test may leave a worker behind
	out, err := cmd.CombinedOutput()
	text, _ := os.ReadFile(report) // a missing report is no JSON
	if json.Unmarshal(text, &results) != nil || err != nil && !anyFailed(results) {
		results = append(results, releasedResult{Test: wholeSuite, Failures: []string{fmt.Sprintf("%q: %v\n%s", args, err, out)}})
	}
	return results
}

// runReleasedPython runs the tests in the files that match a glob, if their names match a pattern.
func runReleasedPython(t *testing.T, python, sdk, glob, pattern string, env ...string) []releasedResult {
	runner := harness.InCheckout(t, "integration", "testdata", "compat", "report.py")
	folder, files := filepath.Split(filepath.Join(sdk, glob))
	return runReporting(t, folder, append(env, "PYTHONPATH="+sdk), python, runner, files, pattern)
}

func releasedPythonClient(t *testing.T, o suiteOptions) []releasedResult {
	harness.PythonSDK(t)
	sdk := sdkWithReleasedTests(t, o, "python", "tests", "examples")
	_, env := harness.StartSDKCluster(t, harness.Within(t, 10*time.Minute))
	return runReleasedPython(t, "python3", sdk, "tests/test_*.py", o.pattern(), env...)
}

// Each file gets a process, because the SDK gives some warnings only once.
func releasedPythonWorkflows(t *testing.T, o suiteOptions) (results []releasedResult) {
	harness.PythonSDK(t)
	sdk := sdkWithReleasedTests(t, o, "python", "tests", "examples")
	node := "EDRI_URL=" + harness.Start(t, 1).URLs()[0]
	for _, file := range slices.Sorted(maps.Keys(harness.ReadMatching(t, sdk, "tests/flow/test_*.py"))) {
		results = append(results, runReleasedPython(t, "python3", sdk, file, o.pattern(), node)...)
	}
	return results
}

func releasedPydantic(t *testing.T, o suiteOptions) []releasedResult {
	python := harness.InCheckout(t, "bin", ".otel", "bin", "python")
	if !harness.IsPresent(python) {
		t.Skip("needs a Python with Pydantic 2: run 'make otel'")
	}
	sdk := sdkWithReleasedTests(t, o, "python", "tests", "examples")
	return runReleasedPython(t, python, sdk, "tests/flow/test_*.py", "(?=.*models)"+o.pattern(), "EDRI_TEST_PYDANTIC=1")
}

var (
	privateImport   = regexp.MustCompile(`(?m)^import (\{ (\w+).*\}) from "(\.\./(?:dist/)?src/.*)";$`)
	typeScriptError = regexp.MustCompile(`(?m)^.*error TS\d+: .*`)
)

// compileReleasedTypeScript returns today's SDK with the release's tests, and the compiler's errors.
func compileReleasedTypeScript(t *testing.T, o suiteOptions, flags ...string) (sdk string, problems []string) {
	harness.SkipUnless(t, "Node 20 or later", "node", "-e", "process.exit(+(parseInt(process.versions.node) < 20))")
	sdk = sdkWithReleasedTests(t, o, "typescript", "test", "examples")
	harness.SkipUnless(t, "the TypeScript compiler", "npm", "install", "--prefix", sdk, "--prefer-offline", "--no-audit", "--fetch-retries=0")
	out, err := harness.TypeScriptSDK(sdk).Command(t, "node", append([]string{"node_modules/typescript/bin/tsc"}, flags...)...).CombinedOutput()
	problems = typeScriptError.FindAllString(string(out), -1)
	if err != nil && problems == nil {
		t.Fatalf("tsc: %v\n%s", err, out)
	}
	// A private name that is gone becomes undefined. So it fails the tests that use it, and not their whole file.
	for file, text := range harness.ReadMatching(t, sdk, "dist/test/*.js", "test/*.mjs") {
		files := map[string]string{file: privateImport.ReplaceAllString(text, `import * as _$2 from "$3"; const $1 = _$2;`)}
		for _, match := range privateImport.FindAllStringSubmatch(text, -1) {
			if module := filepath.Join(filepath.Dir(file), match[3]); !harness.IsPresent(filepath.Join(sdk, module)) {
				files[module] = ""
			}
		}
		harness.WriteFiles(t, sdk, files)
	}
	return sdk, problems
}

func runReleasedTypeScript(t *testing.T, sdk, file, pattern string, env ...string) []releasedResult {
	reporter := harness.InCheckout(t, "integration", "testdata", "compat", "report.mjs")
	return runReporting(t, sdk, env, "node", "--test-reporter="+reporter, "--test-name-pattern="+pattern, file)
}

func releasedTypeScriptClient(t *testing.T, o suiteOptions) []releasedResult {
	sdk, problems := compileReleasedTypeScript(t, o)
	_, env := harness.StartSDKCluster(t, harness.Within(t, 10*time.Minute))
	return append(runReleasedTypeScript(t, sdk, "dist/test/all.js", o.pattern(), env...), releasedResult{Test: "types", Failures: problems})
}

// This suite has the files of tests that all.js does not import.
func releasedTypeScriptWorkflows(t *testing.T, o suiteOptions) (results []releasedResult) {
	sdk, _ := compileReleasedTypeScript(t, o, "--noCheck") // the client's suite checks the types
	files := harness.ReadMatching(t, sdk, "dist/test/*.js", "test/*.mjs")
	for _, file := range slices.Sorted(maps.Keys(files)) {
		if strings.Contains(files[file], ` test } from "node:test"`) && !strings.Contains(files["dist/test/all.js"], "/"+filepath.Base(file)) {
			results = append(results, runReleasedTypeScript(t, sdk, file, o.pattern())...)
		}
	}
	return results
}
