package project_test

import (
	"fmt"
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"strings"
	"testing"
)

// program has packages of this module with their syntax and types.
type program struct {
	fset     *token.FileSet
	info     *types.Info
	files    map[string][]*ast.File // by folder
	packages map[string]*types.Package
	declared map[types.Object]ast.Node
	methods  map[string][]*types.Func // by name
	others   types.Importer
	added    map[string]string // sources that are not on the disk, by path
}

// loadProgram reads the packages in dirs and all that they import, with some added files.
func loadProgram(t *testing.T, dirs []string, added map[string]string) *program {
	t.Helper()
	p := &program{
		fset:  token.NewFileSet(),
		info:  &types.Info{Uses: map[*ast.Ident]types.Object{}, Defs: map[*ast.Ident]types.Object{}},
		files: map[string][]*ast.File{}, packages: map[string]*types.Package{},
		declared: map[types.Object]ast.Node{}, methods: map[string][]*types.Func{}, added: added,
	}
	compiled := compiledImports(t, dirs)
	p.others = importer.ForCompiler(p.fset, "gc", func(name string) (io.ReadCloser, error) { return os.Open(compiled[name]) })
	for _, dir := range dirs {
		if _, err := p.Import(module + "/" + dir); err != nil {
			t.Fatal(err)
		}
	}
	return p
}

// compiledImports returns the compiler's file for each package that those in dirs need.
func compiledImports(t *testing.T, dirs []string) map[string]string {
	t.Helper()
	args := []string{"list", "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}"}
	for _, dir := range dirs {
		args = append(args, "./"+dir)
	}
	out, err := exec.CommandContext(t.Context(), "go", args...).Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	compiled := map[string]string{}
	for line := range strings.SplitSeq(string(out), "\n") {
		name, file, _ := strings.Cut(line, " ")
		compiled[name] = file
	}
	return compiled
}

// Import implements types.Importer.
func (p *program) Import(name string) (*types.Package, error) {
	dir, ours := strings.CutPrefix(name, module+"/")
	if !ours {
		return p.others.Import(name)
	}
	if known := p.packages[dir]; known != nil {
		return known, nil
	}
	if err := p.parse(dir); err != nil {
		return nil, err
	}
	config := types.Config{Importer: p}
	checked, err := config.Check(name, p.fset, p.files[dir], p.info)
	if err != nil {
		return nil, fmt.Errorf("check %s: %w", dir, err)
	}
	p.packages[dir] = checked
	for _, f := range p.files[dir] {
		ast.Inspect(f, p.noteDeclaration)
	}
	return checked, nil
}

func (p *program) parse(dir string) error {
	listed, err := build.ImportDir(dir, 0)
	if err != nil {
		return err
	}
	sources := map[string]any{}
	for _, name := range listed.GoFiles {
		sources[path.Join(dir, name)] = nil // the parser reads it
	}
	for name, source := range p.added {
		if path.Dir(name) == dir {
			sources[name] = "package " + listed.Name + "\n" + source
		}
	}
	for name, source := range sources {
		f, err := parser.ParseFile(p.fset, name, source, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		p.files[dir] = append(p.files[dir], f)
	}
	return nil
}

// noteDeclaration notes the functions, methods and variables at the top level of a file.
func (p *program) noteDeclaration(n ast.Node) (descend bool) {
	switch n := n.(type) {
	case *ast.File, *ast.GenDecl:
		return true
	case *ast.FuncDecl:
		f := p.info.Defs[n.Name].(*types.Func)
		p.declared[f] = n
		if n.Recv != nil {
			p.methods[f.Name()] = append(p.methods[f.Name()], f)
		}
	case *ast.ValueSpec:
		for _, name := range n.Names {
			p.declared[p.info.Defs[name]] = n
		}
	}
	return false
}

// targets returns what a name can stand for: itself, or the methods that implement it.
// It does not follow interfaces of other modules: io.Writer would lead everywhere.
func (p *program) targets(o types.Object) []types.Object {
	f, ok := o.(*types.Func)
	if !ok {
		return []types.Object{o}
	}
	receiver := f.Signature().Recv()
	if receiver == nil || !types.IsInterface(receiver.Type()) || !strings.HasPrefix(f.Pkg().Path(), module) {
		return []types.Object{f.Origin()}
	}
	var found []types.Object
	for _, m := range p.methods[f.Name()] {
		if types.Implements(m.Signature().Recv().Type(), receiver.Type().Underlying().(*types.Interface)) {
			found = append(found, m)
		}
	}
	return found
}

func (p *program) fileOf(at token.Pos) string { return p.fset.Position(at).Filename }
