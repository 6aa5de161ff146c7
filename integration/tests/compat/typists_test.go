package compat_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

// edit replaces a text in a file of the last release.
type edit struct{ file, old, new string }

// apply changes the file's text. It fails if the text lacks the old part.
func (e edit) apply(text string) (string, error) {
	if e.old == "" || !strings.Contains(text, e.old) {
		return "", fmt.Errorf("%s of %s lacks %q", e.file, lastRelease.commit, e.old)
	}
	return strings.ReplaceAll(text, e.old, e.new), nil
}

// typistEdits make the release's tests use today's code. The stage sets the variables.
var typistEdits = []edit{
	{"integration/cluster/build.go", "func Build(ctx context.Context, dir string) error {",
		`func Build(ctx context.Context, dir string) error { return exec.Command("sh", "-c", "ln -s \"$STAGE_PROGRAMS\"/* \"$0\"", dir).Run()`},
	{"integration/harness/main.go", `speedUpInterpreters(dir+"/.interpreters")`, "nil"}, // they inherit today's settings
	{"integration/harness/traces.go", "ExpectLevel(t, ctx, c.Nodes(), feature.Newest)", "_ = feature.Newest"},
	{"integration/tests/manual/install_test.go", `filepath.Abs("..")`, `filepath.Abs(os.Getenv("STAGE_CHECKOUT"))`},
	{"integration/tests/sdk/new_project_test.go", "harness.InCheckout(t))", `os.Getenv("STAGE_CHECKOUT"))`},

	// These tests have a worker or a command of their own, so they take the changelog's steps.
	{"integration/tests/workflows/page_test.go", "workflows.Config{}", `workflows.Config{Defaults: "0.7"}`},
	{"integration/recipes/run_recipes_test.go", `, "reused", "terminated terminated canceled running")`,
		`+" --accept decided", "reused", "terminated terminated canceled running")`},
	// Since Go 1.27, an empty json.RawMessage prints as null.
	{"integration/recipes/run_recipes_test.go", "!= 0, change.Reason, change.Input, change.Result, failure.Type, failure.Message, failure.Details)",
		"!= 0, change.Reason, string(change.Input), string(change.Result), failure.Type, failure.Message, string(failure.Details))"},
}

// isCompiledOnStage reports whether the typist's package holds Go code of the pages, and not a test that types them.
func (ty typist) isCompiledOnStage() bool { return !strings.HasPrefix(ty.pkg, "integration/") }

// compileTypists compiles the typists' packages in the release's tree, with typistEdits and with the further tests of
// testdata/typists. It returns the folder of the test binaries.
func compileTypists(t *testing.T, typists []typist) (binaries string) {
	tree, dir := harness.ReleasedTree(t, lastRelease.commit), t.TempDir()
	files := harness.ReadMatching(t, testdata(t, "typists"), "integration/tests/*/*.go")
	for _, e := range typistEdits {
		text, err := e.apply(cmp.Or(files[e.file], harness.ReadMatching(t, tree, e.file)[e.file]))
		harness.Must(t, err)
		files[e.file] = text
	}
	replace := map[string]string{}
	for file := range files {
		replace[file] = filepath.Join(dir, file)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	harness.Must(t, err)
	files["overlay.json"] = string(overlay)
	harness.WriteFiles(t, dir, files)

	args := []string{"-c", "-vet=off", "-overlay", dir + "/overlay.json", "-o", dir + "/"}
	for _, each := range typists {
		if !each.isCompiledOnStage() && !slices.Contains(args, "./"+each.pkg) {
			args = append(args, "./"+each.pkg)
		}
	}
	goInLastRelease(t, "test", args...)
	return dir
}

func (ty typist) binaryName() string { return path.Base(ty.pkg) + ".test" }
