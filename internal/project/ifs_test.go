package project_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"testing"
)

// A reader skips the first statement of an if, and expects only the value that the if tests there.
func TestAnIfHidesNoOtherWork(t *testing.T) {
	t.Parallel()
	for _, f := range goFiles(t) {
		if f.test || f.generated {
			continue
		}
		for _, at := range hiddenWork(t, f.path, nil) {
			t.Errorf("%s: write this statement before its if", at)
		}
	}
}

func TestHiddenWorkIsFound(t *testing.T) {
	t.Parallel()
	for head, want := range map[string]int{
		"c.state = 1; c.seq == 0": 1, "n++; n > 0": 1, "n += 2; n > 0": 1, "f(); ok": 1, "a := f(); b": 1, "a, b = 1, 2; a > 0": 1,
		"err := f(); err != nil": 0, "c.a, err = f(); err != nil": 0, "c.a = f(); c.a > 0": 0, "ok": 0,
	} {
		if got := hiddenWork(t, "p.go", "package p; func _() { if "+head+" {} }"); len(got) != want {
			t.Errorf("if %s: found %d, want %d", head, len(got), want)
		}
	}
}

func hiddenWork(t *testing.T, file string, source any) (found []token.Position) {
	t.Helper()
	fset := token.NewFileSet()
	syntax, err := parser.ParseFile(fset, file, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for n := range ast.Preorder(syntax) {
		if s, ok := n.(*ast.IfStmt); ok && s.Init != nil && !testsItsValue(s) {
			found = append(found, fset.Position(s.Init.Pos()))
		}
	}
	return found
}

func testsItsValue(s *ast.IfStmt) bool {
	a, ok := s.Init.(*ast.AssignStmt)
	if !ok || a.Tok != token.DEFINE && (a.Tok != token.ASSIGN || len(a.Rhs) > 1) {
		return false
	}
	for n := range ast.Preorder(s.Cond) {
		tested, ok := n.(ast.Expr)
		if ok && slices.ContainsFunc(a.Lhs, func(set ast.Expr) bool { return types.ExprString(set) == types.ExprString(tested) }) {
			return true
		}
	}
	return false
}
