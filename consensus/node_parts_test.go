package consensus

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

// A listing of the folder shows the parts, and the methods of a part are in its own files.
func TestEachFileBelongsToOnePart(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	owners := []string{"node"}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[Node]()) {
		if field.Anonymous && len(field.Index) == 1 {
			owners = append(owners, field.Name) // inner, and the parts that are no packages
		}
	}
	names, err := filepath.Glob("*.go")
	if err != nil || !slices.Contains(names, "node.go") {
		t.Fatalf("node.go is not among the files %v: %v", names, err)
	}
	for _, name := range names {
		prefix, _, _ := strings.Cut(strings.TrimSuffix(name, ".go"), "_")
		test := strings.HasSuffix(name, "_test.go")
		if name == "doc.go" || name == "export_test.go" || test && prefix == "sim" {
			continue // simulations run whole clusters
		}
		if _, err := os.Stat(filepath.Join("internal", prefix)); err == nil && test {
			continue // it tests an inner package through a whole node
		}
		if !slices.Contains(owners, prefix) {
			t.Errorf("%s: the name must begin with one of %v", name, owners)
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			if method, ok := decl.(*ast.FuncDecl); ok && method.Recv != nil && !test {
				owner := strings.ToLower(strings.TrimPrefix(types.ExprString(method.Recv.List[0].Type), "*"))
				if owner != prefix && slices.Contains(owners, owner) {
					t.Errorf("%s: move the method %s to a file of %s", name, method.Name, owner)
				}
			}
		}
	}
}

// A part of the node gets functions and small interfaces, never the Node: all that it can reach
// stands in its fields.
func TestNoPartGetsTheNode(t *testing.T) {
	t.Parallel()
	names, err := filepath.Glob("*.go")
	if err != nil || !slices.Contains(names, "node.go") {
		t.Fatalf("node.go is not among the files %v: %v", names, err)
	}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, use := range usesOfNode(file) {
			t.Errorf("%s: %s", name, use)
		}
	}
}

// The rule itself must bite: each of these gives the Node away.
func TestPartsThatGetTheNodeAreFound(t *testing.T) {
	t.Parallel()
	for _, code := range []string{
		"type part struct { node *Node }",
		"type part struct { *Node }",
		"type part struct { find func(*Node) int }",
		"func newPart(n *Node) *part { return &part{} }",
		"func (p *part) work(node *Node) {}",
		"func (n *Node) open() { n.part = newPart(n) }",
		"func (n *Node) open() { n.part = part{owner: n} }",
		"func (n *Node) open() { n.part.owner = n }",
		"func (node *Node) open() { all := node; use(all) }",
		"func (n *Node) open() { n.part.find = func() any { return n } }",
		"func Open() *Node { n := &Node{}; n.part = newPart(n); return n }",
		"func Open() *Node { n := &Node{}; n.part = part{n}; return n }",
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package consensus\n"+code, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		if len(usesOfNode(file)) == 0 {
			t.Errorf("this passed: %s", code)
		}
	}
}

// usesOfNode lists where a file names the type Node, and where it uses a Node otherwise than
// by its fields and methods.
func usesOfNode(file *ast.File) (uses []string) {
	for _, decl := range file.Decls {
		name, node, makes := declared(decl)
		if name == "Config" {
			continue // its functions are the user's, and get the Node
		}
		allowed := allowedUses(decl, makes)
		ast.Inspect(decl, func(at ast.Node) bool {
			id, ok := at.(*ast.Ident)
			if ok && !allowed[id] && (id.Name == "Node" || id.Name == node) {
				uses = append(uses, name+" uses "+id.Name)
			}
			return true
		})
	}
	return uses
}

// declared returns the name of a declaration, and by which name it knows the Node: as its
// receiver, or since it makes the Node and returns it.
func declared(decl ast.Decl) (name, node string, makes bool) {
	switch d := decl.(type) {
	case *ast.GenDecl:
		if spec, ok := d.Specs[0].(*ast.TypeSpec); ok {
			return spec.Name.Name, "", false
		}
	case *ast.FuncDecl:
		switch {
		case d.Recv == nil && d.Type.Results != nil && isNode(d.Type.Results.List[0].Type):
			return d.Name.Name, "n", true
		case d.Recv != nil && isNode(d.Recv.List[0].Type) && len(d.Recv.List[0].Names) > 0:
			return d.Name.Name, d.Recv.List[0].Names[0].Name, false
		}
		return d.Name.Name, "", false
	}
	return "", "", false
}

func isNode(e ast.Expr) bool {
	star, ok := e.(*ast.StarExpr)
	if !ok {
		return false
	}
	id, ok := star.X.(*ast.Ident)
	return ok && id.Name == "Node"
}

// allowedUses returns the identifiers of a declaration that give nothing away.
func allowedUses(decl ast.Decl, makes bool) map[ast.Node]bool {
	allowed := map[ast.Node]bool{}
	allow := func(list ...ast.Expr) {
		for _, e := range list {
			if star, ok := e.(*ast.StarExpr); ok {
				e = star.X
			}
			allowed[e] = true
		}
	}
	if d, ok := decl.(*ast.FuncDecl); ok && d.Recv != nil {
		allow(d.Recv.List[0].Type)
	}
	ast.Inspect(decl, func(at ast.Node) bool {
		switch at := at.(type) {
		case *ast.TypeSpec:
			allow(at.Name)
		case *ast.Field:
			for _, name := range at.Names {
				allow(name)
			}
		case *ast.KeyValueExpr:
			allow(at.Key)
		case *ast.SelectorExpr:
			allow(at.X, at.Sel)
		case *ast.CallExpr:
			if isConfigs(at.Fun) {
				allow(at.Args...)
			}
		case *ast.FuncType:
			if makes && at.Results != nil {
				allow(at.Results.List[0].Type)
			}
		case *ast.CompositeLit:
			if makes {
				allow(at.Type)
			}
		case *ast.AssignStmt:
			if makes && at.Tok == token.DEFINE {
				allow(at.Lhs...)
			}
		case *ast.ReturnStmt:
			if makes {
				allow(at.Results...)
			}
		}
		return true
	})
	return allowed
}

// isConfigs reports whether a called function is Config.Network or one of Config.Leading.
func isConfigs(function ast.Expr) bool {
	switch f := function.(type) {
	case *ast.SelectorExpr:
		return f.Sel.Name == "Network"
	case *ast.Ident:
		return f.Name == "run"
	}
	return false
}
