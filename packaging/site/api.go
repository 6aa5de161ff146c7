package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// apiLinks has, for a source file that docs/reference/sdk/api.md links to, the generated page that the site links to instead.
// The pages are in the site's folder api.
var apiLinks = map[string]string{
	"sdk/python/edri/__init__.py": "python/index.html",
	"sdk/typescript/src/index.ts": "typescript/index.html",
	"doc.go":                      "go/index.html",
}

// writeAPIReference writes the pages of all three languages. The Makefile installs Sphinx and TypeDoc in the directory tools.
func writeAPIReference(tools, out string) error {
	out, err := filepath.Abs(out)
	if err != nil {
		return err
	}
	pages, err := goReference()
	if err != nil {
		return err
	}
	if err := pages.write(out + "/go"); err != nil {
		return err
	}
	cache, err := os.MkdirTemp("", "edri-sphinx")
	if err != nil {
		return err
	}
	defer os.RemoveAll(cache)
	for _, args := range [][]string{
		{".sphinx/bin/sphinx-build", "--quiet", "--doctree-dir", cache, "packaging/site/python", out + "/python"},
		{".typedoc/node_modules/.bin/typedoc", "--options", "packaging/site/typedoc.json", "--out", out + "/typescript"},
	} {
		generator := exec.Command(filepath.Join(tools, args[0]), args[1:]...)
		generator.Dir = root
		generator.Env = append(os.Environ(), "PYTHONPATH=sdk/python", "PYTHONHASHSEED=0")
		if printed, err := generator.CombinedOutput(); err != nil {
			return fmt.Errorf("run %s: %w\n%s", generator.Path, err, printed)
		}
	}
	for _, page := range apiLinks {
		if _, err := os.Stat(filepath.Join(out, page)); err != nil {
			return err
		}
	}
	return nil
}

// goAPI has the directories of the Go packages that users may import.
var goAPI = strings.Fields(`. api/edriv1 client client/clienttest decider event gateway managers managers/managerstest
	schema schema/check server/servertest traces workflows workflows/workflowstest`)
