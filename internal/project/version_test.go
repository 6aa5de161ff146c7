package project_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/release"
)

// inFileNames matches the start of the name of a package or an image.
const inFileNames = `\bedri(?:-bin-\*|-examples)?[-_:]`

// versionCopies has the files that cannot import the version, each with the pattern that precedes its copies.
var versionCopies = map[string]string{
	"deploy/compose.yaml":                       inFileNames,
	"deploy/helm/edri/Chart.yaml":               `^(?:version|appVersion): `,
	"docs/operate/deploy/compose.md":            inFileNames,
	"docs/start/install-server.md":              inFileNames,
	"docs/operate/deploy/kubernetes.md":         inFileNames,
	"docs/operate/deploy/kubernetes-operate.md": inFileNames,
	"docs/start/install.md":                     inFileNames,
	"package.json":                              `^  "version": "`,
	"sdk/python/edri/_version.py":               `^__version__ = "`,
	"sdk/python/pyproject.toml":                 `^version = "`,
	"sdk/typescript/package.json":               `^  "version": "`,
	"sdk/typescript/src/version.ts":             `^export const VERSION: string = "`,
}

func TestCopiesOfTheVersionAreCurrent(t *testing.T) {
	t.Parallel()
	for file, before := range versionCopies {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		want := regexp.MustCompile(`(?m)(`+before+`)\d+\.\d+\.\d+`).ReplaceAllString(string(text), "${1}"+release.Version)
		switch {
		case !strings.Contains(want, release.Version):
			t.Errorf("%s has no version after %s", file, before)
		case *update:
			if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
				t.Error(err)
			}
		case string(text) != want:
			t.Errorf("%s has another version than %s: run make version", file, release.Version)
		}
	}
}
