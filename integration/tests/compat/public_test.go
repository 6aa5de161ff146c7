package compat_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

// testHelpers matches the internal packages that prepare a test, and are not its subject.
var testHelpers = regexp.MustCompile(`/internal/(base/(slow|freeport|wakeup)|format/(feature|replayrules)|pki)$`)

// goPackage is the source of a package and its tests.
type goPackage struct {
	positions *token.FileSet
	tests     map[string]*ast.File // by the file's name
	info      types.Info
	private   []ast.Decl // of the tests
}

// publicGoTests returns the test files of the named package without the declarations that need a private name, directly
// or through a helper. All other code stays on its line. leftOut has the names of the removed tests.
func publicGoTests(t *testing.T, name string, sources map[string]string) (files map[string]string, leftOut []string) {
	t.Helper()
	p := parseGoPackage(t, name, sources)
	for known := -1; known < len(p.private); {
		known = len(p.private)
		for _, file := range p.tests {
			for _, d := range file.Decls {
				if !slices.Contains(p.private, d) && p.needsPrivateName(d) {
					p.private = append(p.private, d)
				}
			}
		}
	}
	for _, d := range p.private {
		if f, ok := d.(*ast.FuncDecl); ok && strings.HasPrefix(f.Name.Name, "Test") {
			leftOut = append(leftOut, f.Name.Name)
		}
	}
	files = map[string]string{}
	for name, file := range p.tests {
		files[name] = p.publicText(file, []byte(sources[name]))
	}
	return files, leftOut
}

func parseGoPackage(t *testing.T, name string, sources map[string]string) *goPackage {
	p := &goPackage{positions: token.NewFileSet(), tests: map[string]*ast.File{}}
	p.info = types.Info{Uses: map[*ast.Ident]types.Object{}, Defs: map[*ast.Ident]types.Object{}, Implicits: map[ast.Node]types.Object{}}
	var files []*ast.File
	for _, source := range slices.Sorted(maps.Keys(sources)) {
		file, err := parser.ParseFile(p.positions, source, sources[source], parser.SkipObjectResolution)
		harness.Must(t, err)
		if file.Name.Name != name {
			continue
		}
		files = append(files, file)
		if strings.HasSuffix(source, "_test.go") {
			p.tests[source] = file
		}
	}
	config := types.Config{Importer: emptyImporter{}, Error: func(error) {}}
	_, _ = config.Check(name, p.positions, files, &p.info) // each imported name is an error
	return p
}

// emptyImporter spares the compilation of imports: only the package's own names need to be resolved.
type emptyImporter struct{}

var majorVersion = regexp.MustCompile(`[./]v\d+$`)

func (emptyImporter) Import(from string) (*types.Package, error) {
	p := types.NewPackage(from, path.Base(majorVersion.ReplaceAllString(from, "")))
	p.MarkComplete()
	return p, nil
}

func (p *goPackage) needsPrivateName(d ast.Decl) bool {
	for node := range ast.Preorder(d) {
		if name, ok := node.(*ast.Ident); ok && p.info.Uses[name] != nil && p.isPrivate(p.info.Uses[name]) {
			return true
		}
		if selector, ok := node.(*ast.SelectorExpr); ok && p.info.Uses[selector.Sel] == nil && p.isOnlyPrivate(selector.Sel.Name) {
			return true // the type checker skips a map's value if its key is imported
		}
	}
	return false
}

// isOnlyPrivate reports whether the package declares an unexported name, and its tests do not.
func (p *goPackage) isOnlyPrivate(name string) (found bool) {
	if token.IsExported(name) {
		return false
	}
	for declared := range p.info.Defs {
		if declared.Name != name {
			continue
		}
		if p.tests[p.positions.File(declared.Pos()).Name()] != nil {
			return false
		}
		found = true
	}
	return found
}

func (p *goPackage) isPrivate(o types.Object) bool {
	if imported, ok := o.(*types.PkgName); ok {
		from := imported.Imported().Path()
		return strings.Contains(from, "/internal/") && !testHelpers.MatchString(from)
	}
	if o.Pkg() == nil { // built in
		return false
	}
	if p.tests[p.positions.File(o.Pos()).Name()] == nil {
		// the client's fake nodes use its short names for the protocol's public types
		name, isType := o.(*types.TypeName)
		return !o.Exported() && (!isType || !name.IsAlias())
	}
	// An interface may call a method that no test names.
	if named, ok := o.Type().(*types.Named); ok && named.Obj() == o {
		for method := range named.Methods() {
			if method.Exported() && p.isPrivate(method) {
				return true
			}
		}
	}
	return slices.ContainsFunc(p.private, func(d ast.Decl) bool { return d.Pos() <= o.Pos() && o.Pos() < d.End() })
}

// publicText overwrites the private declarations with spaces, and the imports that only they use.
func (p *goPackage) publicText(file *ast.File, text []byte) string {
	erase := func(n ast.Node) {
		for i := n.Pos() - file.FileStart; i < n.End()-file.FileStart; i++ {
			if text[i] != '\n' {
				text[i] = ' '
			}
		}
	}
	used := map[string]bool{"_": true, ".": true}
	for _, d := range file.Decls {
		if slices.Contains(p.private, d) {
			erase(d)
			continue
		}
		for node := range ast.Preorder(d) {
			used[p.packageOf(node)] = true
		}
	}
	for _, d := range file.Decls {
		imports, ok := d.(*ast.GenDecl)
		if !ok || imports.Tok != token.IMPORT {
			break
		}
		for _, spec := range imports.Specs {
			switch {
			case used[p.info.PkgNameOf(spec.(*ast.ImportSpec)).Name()]:
			case len(imports.Specs) == 1:
				erase(imports)
			default:
				erase(spec)
			}
		}
	}
	return string(text)
}

// packageOf returns "fmt" for the expression fmt.Sprint, and an empty string for a node of another kind.
func (p *goPackage) packageOf(node ast.Node) string {
	if selector, ok := node.(*ast.SelectorExpr); ok {
		if name, ok := selector.X.(*ast.Ident); ok {
			if _, isVariable := p.info.Uses[name].(*types.Var); !isVariable {
				return name.Name
			}
		}
	}
	return ""
}

func TestOnlyGoTestsOfPrivateNamesAreLeftOut(t *testing.T) {
	t.Parallel()
	files, leftOut := publicGoTests(t, "p", map[string]string{
		"p.go": "package p; type Client struct{ Name, secret string }",
		"p_test.go": `package p
			import "fmt"
			import "example.com/internal/wire"
			func TestHelper() { peek(Client{}) }
			func TestImport() { wire.Read() }
			func TestPublic() { secret := Client{}.Name; fmt.Print(secret) }
			func peek(c Client) { fmt.Print(c.secret) }`,
	})
	slices.Sort(leftOut)
	got := strings.Join(strings.Fields(files["p_test.go"]), " ")
	want := `package p import "fmt" func TestPublic() { secret := Client{}.Name; fmt.Print(secret) }`
	if got != want || !slices.Equal(leftOut, []string{"TestHelper", "TestImport"}) {
		t.Errorf("left out %q, and kept %s", leftOut, got)
	}
}
