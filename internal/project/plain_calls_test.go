package project_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

// sharedPackages pass values between packages that they cannot import, which invites the type any.
var sharedPackages = []string{"foreign", "nodeconsumer", "frames"}

// A reader must be able to follow each call between packages by "go to definition".
func TestPackagesMeetThroughTypedCalls(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	fset := token.NewFileSet()
	var forHosts []string
	for _, f := range goFiles(t) {
		if f.test || f.generated {
			continue
		}
		syntax, err := parser.ParseFile(fset, f.path, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		findHiddenLinks(syntax, func(n ast.Node, advice string) { t.Errorf("%s: %s", fset.Position(n.Pos()), advice) })
		if slices.Contains(strings.Fields("client managers workflows"), f.dir) {
			forHosts = append(forHosts, exportedForHosts(syntax)...)
		}
	}
	slices.Sort(forHosts)
	want := []string{"managers.DecodeForeignEffects", "managers.JoinForeign", "managers.Settlement", "workflows.DefineForeign"}
	if !slices.Equal(forHosts, want) {
		t.Errorf("the public names with types of foreign or nodeconsumer are %v, want %v", forHosts, want)
	}
}

func TestHiddenLinksAreFound(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]int{
		"var Join func(Socket) error":                   1,
		"func init() { managers.A, managers.B = a, b }": 2,
		"const GiveBack managers.Verb = -1 - iota":      1,
		"const GiveBack = managers.Verb(-1)":            1,
		"func Define() any":                             1,
		"type M interface{ Run(cluster interface{}) }":  1,
		"type C struct{ Effects any }":                  1,
		"//go:linkname f managers.f\nfunc f()":          1,
		"func F[T any](T) { var g func(); g() }":        0,
		"func f(managers *T) { managers.A = 1 }":        0,
		"const most managers.Count = 7":                 0,
	} {
		syntax, err := parser.ParseFile(token.NewFileSet(), "", "package foreign\nimport \""+module+"/managers\"\n"+source, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		got := 0
		findHiddenLinks(syntax, func(ast.Node, string) { got++ })
		if got != want {
			t.Errorf("%s: found %d hidden links, want %d", source, got, want)
		}
	}
}

// findHiddenLinks reports the places where a file reaches another package, or is reached, other than by a typed call.
func findHiddenLinks(f *ast.File, report func(n ast.Node, advice string)) {
	for _, decl := range f.Decls {
		if group, ok := decl.(*ast.GenDecl); ok && (group.Tok == token.VAR || group.Tok == token.CONST) {
			for _, spec := range group.Specs {
				value := spec.(*ast.ValueSpec)
				if _, ok := value.Type.(*ast.FuncType); ok {
					report(spec, "a function variable; call the function, or pass it as an argument")
				}
				if group.Tok == token.CONST && len(value.Values) > 0 && isNegativeOfImportedType(f, value.Type, value.Values[0]) {
					report(spec, "a negative constant of another package's type; declare a type of its own")
				}
			}
		}
	}
	for n := range ast.Preorder(f) {
		switch n := n.(type) {
		case *ast.Comment:
			if strings.HasPrefix(n.Text, "//go:linkname") {
				report(n, "a linkname; call the function")
			}
		case *ast.AssignStmt:
			for _, target := range n.Lhs {
				if isImported(f, target) {
					report(target, "sets a variable of another package; pass an argument")
				}
			}
		}
	}
	if slices.Contains(sharedPackages, f.Name.Name) {
		for _, field := range declaredFields(f) {
			if typ := types.ExprString(field.Type); typ == "any" || typ == "interface{}" {
				report(field, "any in place of a type; name the type, or take it as a type parameter")
			}
		}
	}
}

func isNegativeOfImportedType(f *ast.File, typ, value ast.Expr) bool {
	if conversion, ok := value.(*ast.CallExpr); ok {
		typ, value = conversion.Fun, conversion.Args[0]
	}
	return isImported(f, typ) && strings.HasPrefix(types.ExprString(value), "-")
}

// isImported reports whether e is a name of another package of this module.
func isImported(f *ast.File, e ast.Expr) bool {
	selector, ok := e.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	owner, ok := selector.X.(*ast.Ident)
	return ok && owner.Obj == nil && slices.ContainsFunc(f.Imports, func(spec *ast.ImportSpec) bool {
		imported := strings.Trim(spec.Path.Value, `"`)
		name := path.Base(imported)
		if spec.Name != nil {
			name = spec.Name.Name
		}
		return strings.HasPrefix(imported, module) && name == owner.Name
	})
}

// declaredFields returns the parameters, results and struct fields below a node, outside the code of functions.
func declaredFields(root ast.Node) (fields []*ast.Field) {
	ast.Inspect(root, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BlockStmt, *ast.FuncLit:
			return false
		case *ast.StructType:
			fields = append(fields, n.Fields.List...)
		case *ast.FuncType:
			fields = append(fields, n.Params.List...)
			if n.Results != nil {
				fields = append(fields, n.Results.List...)
			}
		}
		return true
	})
	return fields
}

// exportedForHosts returns the exported functions and types that show a type of foreign or nodeconsumer. It trims f.
func exportedForHosts(f *ast.File) (names []string) {
	isForHosts := func(field *ast.Field) bool {
		typ := types.ExprString(field.Type)
		return strings.Contains(typ, "foreign.") || strings.Contains(typ, "nodeconsumer.")
	}
	ast.FileExports(f)
	for n := range ast.Preorder(f) {
		var name *ast.Ident
		switch n := n.(type) {
		case *ast.FuncDecl:
			name = n.Name
		case *ast.TypeSpec:
			name = n.Name
		}
		if name != nil && slices.ContainsFunc(declaredFields(n), isForHosts) {
			names = append(names, f.Name.Name+"."+name.Name)
		}
	}
	return names
}
