package project_test

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// typeScriptImport matches an import or a re-export of another module of the SDK.
var typeScriptImport = regexp.MustCompile(`(?m)^(?:import|export) (type )?(?:[^;"]* from )?"\./([\w-]+)\.js"`)

// publicTypeImports are the only imports that may close a cycle, and only as "import type". The SDK's
// public types refer to each other, and each is declared beside the function that takes it.
var publicTypeImports = map[string][]string{
	"context":    {"workflow"},
	"options":    {"handler", "queues", "runs", "work", "workflow"},
	"signatures": {"client", "workflow"},
	"types":      {"definitions"},
}

func TestTheTypeScriptSDKHasNoImportCycles(t *testing.T) {
	t.Parallel()
	imports := typeScriptImports(t)
	if !slices.Contains(imports["copy"], "branches") {
		t.Fatalf("copy.ts imports %q, want branches among them", imports["copy"])
	}
	checked := map[string]bool{}
	var visit func(path []string, name string)
	visit = func(path []string, name string) {
		if at := slices.Index(path, name); at >= 0 {
			t.Errorf("import cycle: %s -> %s", strings.Join(path[at:], " -> "), name)
		}
		if checked[name] {
			return
		}
		checked[name] = true
		for _, next := range imports[name] {
			visit(append(path, name), next)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(imports)) {
		visit(nil, name)
	}
}

// typeScriptImports returns the modules that each module imports, without publicTypeImports.
func typeScriptImports(t *testing.T) map[string][]string {
	t.Helper()
	files, _ := filepath.Glob("sdk/typescript/src/*.ts") // the pattern is valid
	imports := map[string][]string{}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		name := strings.TrimSuffix(filepath.Base(file), ".ts")
		for _, match := range typeScriptImport.FindAllStringSubmatch(string(source), -1) {
			onlyTypes, imported := match[1] != "", match[2]
			if !onlyTypes || !slices.Contains(publicTypeImports[name], imported) {
				imports[name] = append(imports[name], imported)
			}
		}
	}
	return imports
}
