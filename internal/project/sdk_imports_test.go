package project_test

import (
	"cmp"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// sdkLayers are the folders of both SDKs, the lowest first. A module imports only from its own layer and from
// lower layers. The other names in a row are modules at the top of an SDK that belong to the layer.
var sdkLayers = []string{
	"runtime location version",
	"warnings",
	"values",
	"types",
	"checks",
	"operations errors ops wire _values",
	"connection server servers sessions transport",
	"deliveries consumer",
	"host thread thread-start",
	"tunnels",
	"client async_client reader",
	"workflows flow",
	"steps",
	"handlers",
	"worker app",
	"aggregates",
	"index __init__ testing",
}

// sdkImport is an import of a module, such as "host/link", by another module of its SDK.
type sdkImport struct {
	from, to string
}

func TestTheSDKsImportOnlyFromLowerLayers(t *testing.T) {
	t.Parallel()
	for _, i := range slices.Concat(pythonImports(t), typeScriptImports(t)) {
		if sdkLayerOf(t, i.to) > sdkLayerOf(t, i.from) {
			t.Errorf("%s imports %s, which is in a higher layer", i.from, i.to)
		}
	}
}

func sdkLayerOf(t *testing.T, module string) int {
	name, _, _ := strings.Cut(strings.TrimPrefix(module, "_internal/"), "/")
	for _, spelling := range []string{name, strings.TrimPrefix(name, "_")} {
		for layer, names := range sdkLayers {
			if slices.Contains(strings.Fields(names), spelling) {
				return layer
			}
		}
	}
	t.Fatalf("%s is in no layer: move it into a folder of sdk/README.md", module)
	return 0
}

// sdk/python/tests/test_imports.py checks the same for Python.
func TestTheTypeScriptSDKHasNoImportCycles(t *testing.T) {
	t.Parallel()
	imports := map[string][]string{}
	for _, i := range typeScriptImports(t) {
		imports[i.from] = append(imports[i.from], i.to)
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

var (
	// typeScriptImport finds `from "./x.js"` of an import or export, `import "./x.js"` and `import("./x.js")`.
	typeScriptImport = regexp.MustCompile(`\b(?:from|import)\s*\(?\s*["'](\.[\w./-]+)\.js["']`)
	pythonImport     = regexp.MustCompile(`(?m)^ *from \.(\.*)([\w.]*) import (\w*)`)
	pythonTypesBlock = regexp.MustCompile(`(?m)^if TYPE_CHECKING:.*\n(?:(?: .*)?\n)*`)
)

// typeScriptImports includes the imports of types.
func typeScriptImports(t *testing.T) (all []sdkImport) {
	for module, source := range sdkModules(t, "sdk/typescript/src", ".ts") {
		for _, match := range typeScriptImport.FindAllStringSubmatch(source, -1) {
			all = append(all, sdkImport{module, path.Join(path.Dir(module), match[1])})
		}
	}
	if known := (sdkImport{from: "workflows/copy", to: "warnings/warnings"}); !slices.Contains(all, known) {
		t.Fatalf("the import %v was not found", known)
	}
	return all
}

// pythonImports leaves out the imports that only type checkers see.
func pythonImports(t *testing.T) (all []sdkImport) {
	for module, source := range sdkModules(t, "sdk/python/edri", ".py") {
		for _, match := range pythonImport.FindAllStringSubmatch(pythonTypesBlock.ReplaceAllString(source, ""), -1) {
			up, down := strings.Repeat("../", len(match[1])), strings.ReplaceAll(cmp.Or(match[2], match[3]), ".", "/")
			all = append(all, sdkImport{from: module, to: path.Join(path.Dir(module), up, down)})
		}
	}
	if known := (sdkImport{from: "_internal/workflows/copy", to: "_internal/values/encode"}); !slices.Contains(all, known) {
		t.Fatalf("the import %v was not found", known)
	}
	return all
}

// sdkModules returns the source of each module, by its path within the SDK without the extension.
func sdkModules(t *testing.T, root, extension string) map[string]string {
	modules := map[string]string{}
	err := fs.WalkDir(os.DirFS(root), ".", func(file string, _ fs.DirEntry, err error) error {
		module, isSource := strings.CutSuffix(file, extension)
		if err != nil || !isSource {
			return err
		}
		source, err := os.ReadFile(path.Join(root, file))
		modules[module] = string(source)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return modules
}
