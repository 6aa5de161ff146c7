package reference

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

const root = "../../"

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(root + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// sources returns the Go files that match a pattern, by name, without tests.
func sources(t *testing.T, pattern string) map[string]string {
	t.Helper()
	names, err := filepath.Glob(root + pattern)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for _, name := range names {
		if !strings.HasSuffix(name, "_test.go") {
			name = strings.TrimPrefix(name, root)
			files[name] = read(t, name)
		}
	}
	return files
}

// inspect visits the syntax nodes of type N in each file that matches a pattern and contains a word.
func inspect[N ast.Node](t *testing.T, pattern, word string, visit func(file string, n N)) {
	t.Helper()
	for name, text := range sources(t, pattern) {
		if !strings.Contains(text, word) {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(file) {
			if n, ok := n.(N); ok {
				visit(name, n)
			}
		}
	}
}

// literals returns the string literals in a syntax node, in their order.
func literals(node ast.Node) (list []string) {
	for n := range ast.Preorder(node) {
		if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			text, _ := strconv.Unquote(literal.Value) // the parser has accepted it
			list = append(list, text)
		}
	}
	return list
}

// mapEntries returns the entries of a variable that is a map literal with string keys.
func mapEntries(t *testing.T, file, variable string) map[string]ast.Expr {
	t.Helper()
	entries := map[string]ast.Expr{}
	inspect(t, file, variable, func(_ string, spec *ast.ValueSpec) {
		if spec.Names[0].Name != variable {
			return
		}
		for _, element := range spec.Values[0].(*ast.CompositeLit).Elts {
			pair := element.(*ast.KeyValueExpr)
			entries[literals(pair.Key)[0]] = pair.Value
		}
	})
	if len(entries) == 0 {
		t.Fatalf("%s has no map %s", file, variable)
	}
	return entries
}

func callee(call *ast.CallExpr) string { return types.ExprString(call.Fun) }

// describedItems returns the text below each heading of level 3 in a page, by heading.
func describedItems(page string) map[string]string {
	items := map[string]string{}
	for _, item := range strings.Split(page, "\n### ")[1:] {
		item, _, _ = strings.Cut(item, "\n## ")
		heading, text, _ := strings.Cut(item, "\n")
		items[strings.Trim(heading, "`")] = strings.TrimSpace(text)
	}
	return items
}

// checkList checks a section whose headings come from the code, and whose descriptions are written on the page.
func checkList(t *testing.T, page, section string, names []string) {
	t.Helper()
	_, text, _ := split(t, page, section)
	described := describedItems(text)
	var want strings.Builder
	for _, name := range names {
		if described[name] == "" {
			t.Errorf("%s lacks a description: write it in docs/reference/%s", name, page)
		}
		want.WriteString("### `" + name + "`\n\n" + described[name] + "\n\n")
	}
	Check(t, page, section, want.String())
}
