package project_test

import (
	"fmt"
	"go/ast"
	"go/types"
	"log/slog"
	"os"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/machines"
)

// Apply decides from the entry and the replicated state alone, or nodes come to different
// states. So core, the packages of the state machines and all packages that these use have no
// clock, randomness, goroutine or network.
//
// Three kinds of a state machine's files are exempt: lead*.go has a leader's loop, propose*.go prepares
// and sends operations, and relay*.go of package tunnels passes packets between clients. The relay
// never names core.Tx or core.Op, so it can neither hold nor register code of apply.
//
// The other files use no name from an exempt file. No rule sees the
// order of a map: the state's hashes do.

// mixed are the packages that also have code which apply does not run. There the rules hold for
// the functions that apply's packages reach.
var mixed = []string{
	"store", "log", "internal/format/run", "internal/base/oslimit", "internal/base/poison", "internal/base/secrets",
	"internal/forward", "internal/frames", "internal/format/spans", "internal/base/lossless", "internal/base/warnings", "internal/base/defaults",
}

// harmless are functions and variables that vary, each with the reason why apply decides the same.
// A name after a file is harmless only there.
var harmless = map[string]string{
	"context.Canceled":         "a constant error",
	"context.DeadlineExceeded": "a constant error",
	"log.Prepare":              "runs before apply",
	"store.openBolt":           "waits for a file's lock",
	"(*log.Journal).Flush":     "writes what apply has decided",
	"(*log.Journal).SealSome":  "writes what apply has decided",
	"(*store.DB).Flush":        "writes what apply has decided",
	"cron/plan.go zones.Load":  "checks, views and the leader work out times; apply gets them in operations",
	"schema/check/jsonschema_library.go runtime.GOMAXPROCS": "the size of a pool of compiled schemas",
	"router.Router": "only its methods outside the leader's files pass",
}

// varying are the packages by which nodes could differ, with the names that do so; nil: all.
var varying = map[string][]string{
	"context": nil, "net": nil, "net/http": {"Client", "Get", "Post", "DefaultClient"},
	"math/rand": nil, "math/rand/v2": nil, "crypto/rand": nil, "uuid": nil,
	"time":    {"Now", "Since", "Until", "After", "AfterFunc", "Sleep", "NewTimer", "NewTicker", "Tick", "Local", "LoadLocation"},
	"runtime": {"NumCPU", "GOMAXPROCS", "GOARCH"},
	"os":      {"Getenv", "LookupEnv", "Environ", "Hostname", "Getpid"},
}

// ofApply are the names without which no code gets into apply.
var ofApply = []string{"Tx", "Op", "Ops"}

// applying returns the folders of core and the state machines.
func applying() []string {
	dirs := []string{"core"}
	for _, machine := range machines.New(event.DefaultLimits(), slog.New(slog.DiscardHandler)).List() {
		typ := reflect.Indirect(reflect.ValueOf(machine)).Type()
		dirs = append(dirs, strings.TrimPrefix(typ.PkgPath(), module+"/"))
	}
	return dirs
}

func TestApplyIsPure(t *testing.T) {
	t.Parallel()
	for _, found := range impurities(t, nil) {
		t.Error(found)
	}
}

// Each file with "bad" in its name breaks a rule.
func TestImpureCodeIsFound(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const clock, core = `import "time"; `, `import "` + module + `/core"; `
	added := map[string]string{
		"router/bad_clock.go":     clock + "var _ = time.Now()",
		"router/bad_alias.go":     `import other "time"; var _ = other.AfterFunc`,
		"router/bad_goroutine.go": "func _() { go println() }",
		"router/bad_select.go":    "func _(c chan int) { select { case <-c: } }",
		"router/bad_context.go":   `import "context"; var _ context.Context`,
		"router/bad_random.go":    `import "math/rand/v2"; var _ = rand.Int()`,

		"router/lead_x.go":       clock + "var xNow = time.Now(); type xLoop struct{}; func (xPlain) run() {}",
		"router/propose_x.go":    "func xSend() {}",
		"router/bad_name.go":     "var _ = xNow",
		"router/bad_type.go":     "type _ struct{ l *xLoop }",
		"router/bad_method.go":   "type xPlain struct{}; func _(p xPlain) { p.run() }",
		"router/bad_proposer.go": "func _() { xSend() }",

		"router/relay_bad.go":             "func _() { go println() }",
		"router/tunnels/relay_bad_tx.go":  core + "func _(*core.Tx) {}",
		"router/tunnels/relay_bad_op.go":  core + "var _ = func(s struct{ Op int }, _ core.StateMachine) int { return s.Op }",
		"router/tunnels/relay_bad_ops.go": "func _(s struct{ Ops []int }) { s.Ops = nil }",

		"internal/format/jsonwrite/bad.go": clock + "var _ = time.Now()",
		"router/x.go":                      `import "` + module + `/log"; func _(i interface{ XTick() }) { log.XOuter(); i.XTick() }`,
		"log/bad_call.go":                  clock + "func XOuter() { xInner() }; func xInner() { time.Sleep(1) }",
		"log/bad_interface.go":             clock + "type xClock struct{}; func (xClock) XTick() { time.Sleep(1) }",
		"log/x_unreached.go":               clock + "func XUnreached() { time.Sleep(1) }",
	}
	// The rules reach every inner package of core, the engine and the router but the planner of repairs and the
	// router's leader, whatever a file's name.
	for _, folder := range []string{"core/internal", "workflows/engine/internal", "router/internal"} {
		parts, err := os.ReadDir(folder)
		if err != nil {
			t.Fatal(err)
		}
		for _, part := range parts {
			if part.Name() != "repair" && part.Name() != "leader" {
				added[path.Join(folder, part.Name(), "lead_bad.go")] = clock + "var _ = time.Now()"
			}
		}
	}
	found := strings.Join(impurities(t, added), "\n")
	for name := range added {
		if got, want := strings.Contains(found, name+":"), strings.Contains(name, "bad"); got != want {
			t.Errorf("%s: found %v, want %v", name, got, want)
		}
	}
}

// purityCheck walks from apply's packages through all code that they use.
type purityCheck struct {
	*program
	applying []string
	entered  map[string]bool // folders
	visited  map[ast.Node]bool
	found    []string
}

// impurities returns where the module, with some added files, breaks the rules.
func impurities(t *testing.T, added map[string]string) []string {
	t.Helper()
	dirs := applying()
	c := purityCheck{program: loadProgram(t, dirs, added), applying: dirs, entered: map[string]bool{}, visited: map[ast.Node]bool{}}
	for _, dir := range dirs {
		c.enter(dir)
	}
	c.enter("router/internal/note") // It has only types, so no call leads there.
	slices.Sort(c.found)
	return c.found
}

func (c *purityCheck) enter(dir string) {
	if c.entered[dir] {
		return
	}
	c.entered[dir] = true
	for _, f := range c.files[dir] {
		switch name := c.fileOf(f.Package); {
		case isRelay(name):
			c.checkRelay(f)
		case !c.exempt(name):
			c.check(f, name)
		}
	}
}

func isRelay(file string) bool { return strings.HasPrefix(file, "router/tunnels/relay") }

func (c *purityCheck) exempt(file string) bool {
	name := path.Base(file)
	return slices.Contains(c.applying, path.Dir(file)) && (strings.HasPrefix(name, "lead") || strings.HasPrefix(name, "propose") || isRelay(file))
}

func (c *purityCheck) checkRelay(f *ast.File) {
	for n := range ast.Preorder(f) {
		if n, ok := n.(*ast.SelectorExpr); ok && slices.Contains(ofApply, n.Sel.Name) {
			c.report(n, "uses "+n.Sel.Name, "the relay")
		}
	}
}

// check checks a file or a declaration. route says how apply reaches it.
func (c *purityCheck) check(code ast.Node, route string) {
	if c.visited[code] {
		return
	}
	c.visited[code] = true
	for n := range ast.Preorder(code) {
		switch n := n.(type) {
		case *ast.GoStmt:
			c.report(n, "begins a goroutine", route)
		case *ast.SelectStmt:
			c.report(n, "waits in a select", route)
		case *ast.Ident:
			c.checkName(n, route)
		}
	}
}

func (c *purityCheck) checkName(n *ast.Ident, route string) {
	o := c.info.Uses[n]
	if o == nil || o.Pkg() == nil || harmless[shortName(o)] != "" || harmless[c.fileOf(n.Pos())+" "+shortName(o)] != "" {
		return
	}
	names, varies := varying[o.Pkg().Path()]
	if varies && o.Parent() == o.Pkg().Scope() && (names == nil || slices.Contains(names, n.Name)) {
		c.report(n, "uses "+shortName(o), route)
	}
	if file := c.fileOf(o.Pos()); c.exempt(file) {
		c.report(n, "uses "+n.Name+" of "+file, route)
	}
	for _, target := range c.targets(o) {
		code := c.declared[target]
		switch dir := path.Dir(c.fileOf(target.Pos())); {
		case code == nil:
		case slices.Contains(mixed, dir):
			c.check(code, route+" > "+shortName(target))
		default:
			c.enter(dir)
		}
	}
}

// shortName returns a name such as log.Open or (*log.Journal).Flush.
func shortName(o types.Object) string {
	if f, ok := o.(*types.Func); ok {
		return strings.Replace(f.FullName(), o.Pkg().Path(), o.Pkg().Name(), 1)
	}
	return o.Pkg().Name() + "." + o.Name()
}

func (c *purityCheck) report(n ast.Node, fault, route string) {
	c.found = append(c.found, fmt.Sprintf("%s: %s (%s)", c.fset.Position(n.Pos()), fault, route))
}
