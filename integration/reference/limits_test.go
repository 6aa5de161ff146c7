package reference

import (
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
)

var limitCell = regexp.MustCompile(`\| ([^|]+) <!-- (\S+)\.(\w+) -->`)

// arithmetic rewrites the units of the page and the code as numbers. Durations become seconds.
var arithmetic = strings.NewReplacer(
	",", "", " bytes", "", " characters", "", " KiB", "<<10", " MiB", "<<20", " GiB", "<<30",
	" seconds", "", " second", "", " minutes", "*60", " hour", "*3600", " days", "*86400", " years", "*365*86400",
	"time.Millisecond", "0.001", "time.Second", "1", "time.Minute", "60", "time.Hour", "3600", "event.MaxDataBytes", strconv.Itoa(event.MaxDataBytes),
)

func TestLimitsMatchTheirConstants(t *testing.T) {
	t.Parallel()
	cells := limitCell.FindAllStringSubmatch(read(t, "docs/reference/limits.md"), -1)
	if len(cells) < 100 {
		t.Fatalf("only %d limits name their constants", len(cells))
	}
	packages := map[string]map[string]string{}
	for _, cell := range cells {
		limit, dir, name := cell[1], cell[2], cell[3]
		if packages[dir] == nil {
			packages[dir] = declaredValues(t, dir)
		}
		value := packages[dir][name]
		equal, err := types.Eval(token.NewFileSet(), nil, token.NoPos, arithmetic.Replace(limit+" == "+value))
		if err != nil || !constant.BoolVal(equal.Value) {
			t.Errorf("docs/reference/limits.md says %s, but %s.%s is %q (error %v)", limit, dir, name, value, err)
		}
	}
}

// declaredValues returns the expressions of a package's constants and variables, by name.
func declaredValues(t *testing.T, dir string) map[string]string {
	t.Helper()
	values := map[string]string{}
	inspect(t, dir+"/*.go", "\nconst ", func(_ string, spec *ast.ValueSpec) {
		for i, value := range spec.Values {
			values[spec.Names[i].Name] = types.ExprString(value)
		}
	})
	return values
}
