package project_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"strconv"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/format/feature"
)

// No cluster works below feature.Floor, so only stored data has the levels up to it. A name of such a level must be
// compared with the level of the entry that is being applied, or stand in a file named *_stored.go.

// storedLevelFiles are the other files that may use these names, each with the code of apply that needs them.
var storedLevelFiles = map[string]string{
	"core/access/ready_made_roles.go": "the levels of the ready-made roles, for setRole",
	"core/ids.go":                     "noteLastBeforeIDs, when an entry raises the level",
	"core/retention_holders.go":       "stopsRules, for firstBlockingPin",
}

func TestOnlyStoredDataHasTheLevelsUpToTheFloor(t *testing.T) {
	t.Parallel()
	names, fset := namesUpToFloor(t), token.NewFileSet()
	for _, f := range goFiles(t) {
		if f.test || f.generated || strings.HasSuffix(f.path, "_stored.go") || storedLevelFiles[f.path] != "" {
			continue
		}
		syntax, err := parser.ParseFile(fset, f.path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range levelsOutsideApply(syntax, names) {
			t.Errorf("%s: %s is outside apply, where each cluster has this level; delete the condition", fset.Position(name.Pos()), types.ExprString(name))
		}
	}
}

func TestLevelsOutsideApplyAreFound(t *testing.T) {
	t.Parallel()
	names := namesUpToFloor(t)
	for source, want := range map[string]int{
		"v.Feature >= feature.Audit":       1,
		"op.Since(feature.DeclaredLimits)": 1,
		"x.tx.Feature() < feature.Audit":   0,
		"c.meta.Feature >= feature.Audit":  0,
		"v.Feature < feature.Floor":        0,
	} {
		syntax, err := parser.ParseExpr(source)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(levelsOutsideApply(syntax, names)); got != want {
			t.Errorf("%s: found %d names, want %d", source, got, want)
		}
	}
}

// namesUpToFloor returns the names of the changes of the levels up to feature.Floor, such as "feature.Audit".
func namesUpToFloor(t *testing.T) map[string]bool {
	t.Helper()
	syntax, err := parser.ParseFile(token.NewFileSet(), "internal/format/feature/doc.go", nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	names := map[string]bool{}
	for n := range ast.Preorder(syntax) {
		if spec, ok := n.(*ast.ValueSpec); ok {
			level, err := strconv.Atoi(types.ExprString(spec.Values[0]))
			names["feature."+spec.Names[0].Name] = err == nil && level <= feature.Floor
		}
	}
	for _, bound := range []string{"First", "Floor", "Newest"} {
		delete(names, "feature."+bound)
	}
	return names
}

// levelsOutsideApply returns the uses of the names, except in comparisons with core.Tx.Feature or with the level that
// core applies.
func levelsOutsideApply(syntax ast.Node, names map[string]bool) (found []ast.Expr) {
	ast.Inspect(syntax, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BinaryExpr:
			if n.Op.Precedence() == token.EQL.Precedence() { // a comparison
				left := types.ExprString(n.X)
				return !strings.HasSuffix(left, ".Feature()") && left != "c.meta.Feature" && left != "meta.Feature"
			}
		case *ast.SelectorExpr:
			if names[types.ExprString(n)] {
				found = append(found, n)
			}
		}
		return true
	})
	return found
}
