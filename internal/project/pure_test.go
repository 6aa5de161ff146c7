package project_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"log/slog"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/node/machines"
)

// Apply decides from the entry and the replicated state alone, or nodes come to different
// states. So core and the packages of the state machines use no clock, randomness, goroutine or
// network. Three kinds of files are exempt: lead*.go has a leader's loop, propose*.go prepares
// and sends operations, and relay*.go of package tunnels passes packets between clients. The relay
// never names core.Tx or core.Op, so it can neither hold nor register code of apply.
//
// The other files use no name from an exempt file. Neither rule sees the
// order of a map: the state's hashes do.

// applying returns the folders of the packages whose code runs in apply.
func applying() []string {
	dirs := []string{"core"}
	for _, machine := range machines.New(event.DefaultLimits(), slog.New(slog.DiscardHandler)).List() {
		typ := reflect.Indirect(reflect.ValueOf(machine)).Type()
		dirs = append(dirs, strings.TrimPrefix(typ.PkgPath(), module+"/"))
	}
	return dirs
}

// varying are imports by which nodes could differ.
var varying = []string{"context", "net", "math/rand", "math/rand/v2", "crypto/rand", "github.com/google/uuid"}

// clocks are the names of package time that read a clock or wait for it.
var clocks = []string{"Now", "Since", "Until", "After", "AfterFunc", "Sleep", "NewTimer", "NewTicker", "Tick"}

// ofApply are the names without which no code gets into apply.
var ofApply = []string{"Tx", "Op", "Ops"}

func TestApplyIsPure(t *testing.T) {
	t.Parallel()
	for _, dir := range applying() {
		t.Run(dir, func(t *testing.T) {
			t.Parallel()
			fset := token.NewFileSet()
			var files []*ast.File
			for _, path := range filesIn(t, dir) {
				f, err := parser.ParseFile(fset, path, nil, parser.SkipObjectResolution)
				if err != nil {
					t.Fatal(err)
				}
				files = append(files, f)
			}
			for _, found := range impurities(fset, files) {
				t.Error(found)
			}
		})
	}
}

// Each of these files breaks a rule.
func TestImpureCodeIsFound(t *testing.T) {
	t.Parallel()
	const lead = "package p\nvar node int\ntype loop struct{}\nfunc (loop) run() {}\n"
	for name, source := range map[string]string{
		"a clock":            "import \"time\"\nvar now = time.Now()",
		"another clock":      "import clock \"time\"\nvar now = clock.Now()",
		"a goroutine":        "func f() { go f() }",
		"a select":           "func f(c chan int) { select { case <-c: } }",
		"a context":          "import \"context\"\nvar c context.Context",
		"randomness":         "import \"math/rand/v2\"\nvar n = rand.Int()",
		"a leader's name":    "func f() int { return node }",
		"a leader's type":    "type mine struct{ l *loop }",
		"a leader's method":  "func f(l interface{ run() }) {}\nfunc g() { f(loop{}) }",
		"a method's call":    "func f() { var l = after; l.run() }\nvar after = before\nvar before = make([]loop, 1)[0]",
		"a proposer's name":  "func f() { send() }",
		"a clock in a const": "import \"time\"\nvar wait = time.AfterFunc",
	} {
		fset := token.NewFileSet()
		var files []*ast.File
		for file, text := range map[string]string{"lead.go": lead, "propose.go": "package p\nfunc send() {}", "apply.go": "package p\n" + source} {
			f, err := parser.ParseFile(fset, file, text, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, f)
		}
		if len(impurities(fset, files)) == 0 {
			t.Errorf("%s is not found", name)
		}
	}
}

func TestApplyCannotHideInTheRelay(t *testing.T) {
	t.Parallel()
	for name, source := range map[string]string{
		"tunnels/relay_tx.go":  "func f(*core.Tx) {}",
		"tunnels/relay_op.go":  "var row = core.Op(1)",
		"tunnels/relay_ops.go": "func f(s core.StateMachine) { s.Ops = nil }",
		"router/relay.go":      "func f() { go f() }",
	} {
		fset := token.NewFileSet()
		f, err := parser.ParseFile(fset, filepath.FromSlash(name), "package p\n"+source, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		if len(impurities(fset, []*ast.File{f})) == 0 {
			t.Errorf("%s is not found", name)
		}
	}
}

// filesIn returns the files of a package, without its tests.
func filesIn(t *testing.T, dir string) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(filepath.FromSlash(dir), "*.go"))
	if err != nil || len(paths) == 0 {
		t.Fatalf("%s has files %q, error %v", dir, paths, err)
	}
	return slices.DeleteFunc(paths, func(p string) bool { return strings.HasSuffix(p, "_test.go") })
}

// impurities returns where the files of a package break the rules.
func impurities(fset *token.FileSet, files []*ast.File) (found []string) {
	isRelay := func(at token.Pos) bool {
		dir, name := filepath.Split(fset.Position(at).Filename)
		return filepath.Base(dir) == "tunnels" && strings.HasPrefix(name, "relay")
	}
	exempt := func(at token.Pos) bool {
		name := filepath.Base(fset.Position(at).Filename)
		return strings.HasPrefix(name, "lead") || strings.HasPrefix(name, "propose") || isRelay(at)
	}
	report := func(at token.Pos, format string, args ...any) {
		found = append(found, fmt.Sprintf("%s: %s", fset.Position(at), fmt.Sprintf(format, args...)))
	}
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	// Imports stay empty, which costs errors, but no name of the package itself.
	config := types.Config{Importer: emptyImports{}, Error: func(error) {}}
	_, _ = config.Check("p", fset, files, info)
	for _, f := range files {
		if isRelay(f.Package) {
			for n := range ast.Preorder(f) {
				if n, ok := n.(*ast.SelectorExpr); ok && slices.Contains(ofApply, n.Sel.Name) {
					report(n.Pos(), "the relay uses %s", n.Sel.Name)
				}
			}
		}
		if exempt(f.Package) {
			continue
		}
		time := ""
		for _, spec := range f.Imports {
			imported := strings.Trim(spec.Path.Value, `"`)
			if slices.Contains(varying, imported) {
				report(spec.Pos(), "imports %s", imported)
			}
			if imported == "time" {
				if time = "time"; spec.Name != nil {
					time = spec.Name.Name
				}
			}
		}
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.GoStmt:
				report(n.Pos(), "begins a goroutine")
			case *ast.SelectStmt:
				report(n.Pos(), "waits in a select")
			case *ast.SelectorExpr:
				if x, ok := n.X.(*ast.Ident); ok && time != "" && x.Name == time && slices.Contains(clocks, n.Sel.Name) {
					report(n.Pos(), "uses time.%s", n.Sel.Name)
				}
			case *ast.Ident:
				if o := info.Uses[n]; o != nil && o.Pkg() != nil && o.Pkg().Path() == "p" && exempt(o.Pos()) {
					report(n.Pos(), "uses %s of %s", n.Name, filepath.Base(fset.Position(o.Pos()).Filename))
				}
			}
			return true
		})
	}
	return found
}

// emptyImports has every package, without its names.
type emptyImports struct{}

func (emptyImports) Import(importPath string) (*types.Package, error) {
	p := types.NewPackage(importPath, path.Base(importPath))
	p.MarkComplete()
	return p, nil
}
