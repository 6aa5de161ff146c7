package project_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"testing"
)

// Feature levels have their names in internal/format/feature, and replay rules in internal/format/replayrules.
// Other code writes no number for them but 0, which means "not given". Tests may use numbers.

var (
	// holdsLevel matches the variables, fields and methods that hold a feature level or replay rules.
	holdsLevel = regexp.MustCompile(`^(?i:feature|featureLevel|rules|level)$`)
	// returnsLevel matches the functions that return one.
	returnsLevel = regexp.MustCompile(`^([lL]evelOf.*|.*Level|level|[rR]ules|[nN]eeds)$`)
)

func TestLevelsAndRulesAreNamed(t *testing.T) {
	t.Parallel()
	fset := token.NewFileSet()
	for _, f := range goFiles(t) {
		if f.test || f.generated {
			continue
		}
		syntax, err := parser.ParseFile(fset, f.path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, at := range bareLevels(syntax) {
			t.Errorf("%s: a bare number; use a name of internal/format/feature or internal/format/replayrules", fset.Position(at))
		}
	}
}

func TestBareLevelsAreFound(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]int{
		"var _ = tx.Feature() >= 4":                     1,
		"var _ = 2 > r.run.Rules":                       1,
		"var _ = state.FeatureLevel() == uint32(3)":     1,
		"var _ = op.Since(2)":                           1,
		"var _ = Meta{Feature: 1}":                      1,
		"func f() { level = 2 }":                        1,
		"func levelOfSend() uint32 { return 3 }":        1,
		"func LevelOfSend() uint32 { return 3 }":        1,
		"var _ = v.Feature < feature.Audit":             0,
		"var _ = r.rules() == 0 && len(rules) >= 100":   0,
		"func count() int { return 3 }":                 0,
		"func f() { read(level + 1); a, level = g(1) }": 0,
	} {
		syntax, err := parser.ParseFile(token.NewFileSet(), "", "package p\n"+source, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(bareLevels(syntax)); got != want {
			t.Errorf("%s: found %d bare numbers, want %d", source, got, want)
		}
	}
}

// bareLevels returns where a file compares, sets or returns a level or rules as a number.
func bareLevels(f *ast.File) (found []token.Pos) {
	check := func(holder, value ast.Expr) {
		if holdsLevel.MatchString(lastName(holder)) && isNumber(value) {
			found = append(found, value.Pos())
		}
	}
	function := ""
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			function = n.Name.Name
		case *ast.BinaryExpr:
			if n.Op.Precedence() == token.EQL.Precedence() { // a comparison
				check(n.X, n.Y)
				check(n.Y, n.X)
			}
		case *ast.KeyValueExpr:
			check(n.Key, n.Value)
		case *ast.AssignStmt:
			for i, value := range n.Rhs {
				check(n.Lhs[i], value)
			}
		case *ast.CallExpr:
			if lastName(n.Fun) == "Since" && len(n.Args) == 1 && isNumber(n.Args[0]) {
				found = append(found, n.Args[0].Pos())
			}
		case *ast.ReturnStmt:
			if returnsLevel.MatchString(function) && len(n.Results) == 1 && isNumber(n.Results[0]) {
				found = append(found, n.Pos())
			}
		}
		return true
	})
	return found
}

// lastName returns c of c, a.b.c and a.b.c().
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.CallExpr:
		return lastName(e.Fun)
	}
	return ""
}

// isNumber reports whether e is an integer other than 0, such as 2 or uint32(2).
func isNumber(e ast.Expr) bool {
	if call, ok := e.(*ast.CallExpr); ok && lastName(call.Fun) == "uint32" {
		e = call.Args[0]
	}
	literal, ok := e.(*ast.BasicLit)
	return ok && literal.Kind == token.INT && literal.Value != "0"
}
