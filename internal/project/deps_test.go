package project_test

import (
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const module = "github.com/edri-io/edri"

// order lists the top-level folders, the lowest first. A package imports only from its own folder and from earlier ones.
// managers and workflows also have a node's side, whose packages stand later.
var order = strings.Fields(`
	event api internal schema traces managers workflows client decider gateway .
	store log core consensus router managers/kv managers/push cron workflows/engine
	bench server sdk examples cmd integration`)

// testSupport are the packages that only tests may import. They run a node, or parts of one, so they stand above the order.
var testSupport = strings.Fields(`
	client/clienttest managers/managerstest workflows/workflowstest workflows/internal/hooks workflows/internal/simulator server/servertest
	core/coretest core/machinetest server/console/consoletest cmd/internal/clitest
	integration/guide integration/harness integration/nginx integration/openruns integration/recipes integration/reference`)

// A ban forbids imports that the order would allow. A name that ends in /... stands for a folder and all below it.
type ban struct{ from, to, why string }

const (
	nodeFolders   = "store log/... core/... consensus/... router/... managers/kv managers/push cron/... workflows/engine/... server/..."
	stateMachines = "core/... router router/internal/... router/links router/tunnels managers/kv cron/... workflows/engine/..."
	usersPackages = "managers workflows client decider gateway traces"
)

var bans = []ban{
	{"internal/base/...", "internal/format/... internal/worker/...", "helpers know no format"},
	{"store", "event", "rows are only bytes"},
	{"workflows/engine/... client client/internal/... server/api/... server/virtual", "workflows", "internal/format/run has the records of runs"},
	{"store log/... core/... consensus/... " + stateMachines, usersPackages, "the lower parts of a node link no SDK"},
	{stateMachines, "consensus/...", "state machines know nothing of Raft"},
	{"consensus/raftlog consensus/transport", "log core/...", "Raft's log and transport only carry bytes"},
	{"server/console/... server/explain", "store consensus/... server", "the console reads by way of a client"},
	{"bench/... examples/... sdk/conformance/conformer", nodeFolders, "it uses edri as a user does"},
	{"cmd/...", "store log/... consensus/... router/... cron/... workflows/engine/...", "commands reach a node by way of server or a client"},
	{"cmd/edri/internal/app cmd/edri/internal/output cmd/edri/internal/payload cmd/internal/cli", "server", "shared packages link no node"},
	{"cmd/edri/internal/...", "cmd/edri/internal/commands/...", "no group of commands imports another"},
	{"workflows/engine/internal/...", "workflows/engine/internal/apply workflows/engine/internal/listing workflows/engine/internal/repair",
		"only the engine itself uses these"},
	{"workflows/engine/internal/rows workflows/engine/internal/runop workflows/engine/internal/history router/internal/rows router/internal/routerop",
		"core/timers workflows/engine/internal/runtimers", "codecs touch only their arguments"},
}

// external says which folders may import a third-party module, the standard
// library aside. Other modules are open to every folder.
var external = map[string][]string{
	"go.etcd.io/bbolt":                       {"store", "log", "consensus", "consensus/raftlog"},
	"github.com/hashicorp/raft":              {"consensus/...", "integration/bench/replay"},
	"github.com/hashicorp/raft-wal":          {"consensus/raftlog"},
	"github.com/hashicorp/raft-boltdb/v2":    {"consensus/raftlog"},
	"connectrpc.com/connect":                 {"api/...", "internal/format/duplex", "router/connector", "client/...", "server/...", "traces", "integration/collector"},
	"connectrpc.com/grpcreflect":             {"server/api"},
	"github.com/prometheus/client_golang":    {"server/..."},
	"github.com/spf13/cobra":                 {"cmd/..."},
	"github.com/anishathalye/porcupine":      {},
	"github.com/rogpeppe/go-internal":        {},
	"pgregory.net/rapid":                     {},
	"google.golang.org/protobuf":             {"event", "internal/format/errorwire", "api/...", "internal/format/run/...", "client/...", "traces", "log", "core/...", "router/...", "cron", "workflows/...", "server/api/...", "integration/collector"},
	"go.opentelemetry.io":                    {"traces", "integration/collector"},
	"filippo.io/age":                         {"internal/base/encryption"},
	"github.com/minio/minio-go/v7":           {"internal/base/objects"},
	"github.com/parquet-go/parquet-go":       {"cmd/edri/internal/export"},
	"github.com/robfig/cron/v3":              {"cron", "internal/format/crontab"},
	"github.com/tidwall/btree":               {"store", "log"},
	"github.com/klauspost/compress":          {"log", "internal/format/archive", "router/connector", "gateway", "gateway/internal/static", "cmd/edri/internal/importer"},
	"github.com/coder/websocket":             {"gateway/internal/ws", "server/host"},
	"github.com/coreos/go-oidc/v3":           {"server/login"},
	"golang.org/x/oauth2":                    {"server/login"},
	"github.com/go-jose/go-jose/v4":          {"server/login"},
	"go.yaml.in/yaml/v4":                     {"schema/check", "gateway/internal/sitedef", "server/...", "sdk/conformance/driver", "cmd/..."},
	"golang.org/x/text":                      {"internal/base/textfile", "gateway/...", "cmd/..."},
	"github.com/santhosh-tekuri/jsonschema":  {"schema/check"},
	"github.com/ncruces/go-sqlite3":          {"cmd/edri/internal/sqldb"},
	"github.com/google/jsonschema-go":        {"schema/check"},
	"github.com/cloudevents/sdk-go/v2/event": {},
}

func TestImportsRunOneWay(t *testing.T) {
	t.Parallel()
	for _, f := range goFiles(t) {
		for _, v := range violations(f) {
			t.Errorf("%s: %s", f.path, v)
		}
	}
}

// The rules themselves must bite: each of these files breaks one.
func TestForbiddenImportsAreFound(t *testing.T) {
	t.Parallel()
	for _, f := range []goFile{
		{dir: "event", imports: []string{module + "/store"}},
		{dir: "event", imports: []string{"github.com/spf13/pflag"}},
		{dir: "store", imports: []string{module + "/event"}},
		{dir: "log", imports: []string{"github.com/hashicorp/raft"}},
		{dir: "consensus/raftlog", imports: []string{module + "/log"}},
		{dir: "server/api", imports: []string{"go.etcd.io/bbolt"}},
		{dir: "client", imports: []string{module + "/consensus"}},
		{dir: "cmd/edri/internal/commands/schedule", imports: []string{module + "/cmd/edri/internal/commands/kv"}},
		{dir: "cmd/edri/internal/app", imports: []string{module + "/server"}},
		{dir: "cmd/edri", imports: []string{module + "/store"}},
		{dir: "server", imports: []string{"log"}},
		{dir: "server", test: true, imports: []string{"log"}},
		{dir: "store", imports: []string{"testing/fstest"}},
		{dir: "internal/fault", imports: []string{"github.com/spf13/pflag"}},
		{dir: "internal/frames", imports: []string{module + "/schema"}},
		{dir: "core/timers", imports: []string{module + "/managers"}},
		{dir: "api/edriv1/wire", imports: []string{module + "/server/api"}},
		{dir: "managers", imports: []string{module + "/managers/kv"}},
		{dir: "core/timers", imports: []string{module + "/router"}},
		{dir: "schema", imports: []string{"github.com/spf13/pflag"}},
		{dir: "gateway", imports: []string{module + "/server/machines"}},
		{dir: "internal/base/pace", imports: []string{module + "/internal/format/ops"}},
		{dir: "internal/format/ops", imports: []string{module + "/core"}},
		{dir: "server/console", imports: []string{module + "/consensus"}},
		{dir: "server", imports: []string{module + "/server/console/consoletest"}},
		{dir: "workflows/engine/internal/apply", imports: []string{module + "/workflows/engine/internal/repair"}},
		{dir: "workflows/engine/internal/listing", imports: []string{module + "/workflows/engine/internal/apply"}},
		{dir: "workflows/engine/internal/runop", imports: []string{module + "/workflows/engine/internal/runtimers"}},
		{dir: "core", imports: []string{module}},
		{dir: "newfolder"},
		{dir: ".", imports: []string{module + "/server"}},
		{dir: "managers", imports: []string{"testing"}},
		{dir: "server", imports: []string{module + "/managers/managerstest"}},
		{dir: "server", imports: []string{module + "/client/clienttest"}},
		{dir: "client", imports: []string{module + "/workflows/workflowstest"}},
	} {
		if len(violations(f)) == 0 {
			t.Errorf("folder %s (test %v) importing %q passed", f.dir, f.test, f.imports)
		}
	}
}

// violations returns the rules that the place and the imports of f break.
func violations(f goFile) []string {
	if rank(f.dir) < 0 {
		return []string{"folder " + f.dir + " is not in the order of folders"}
	}
	var found []string
	for _, imported := range f.imports {
		if why := forbidden(f, imported); why != "" {
			found = append(found, why)
		}
	}
	return found
}

// rank returns the place of a package in the order, or -1. The later of two matches is the closer one.
func rank(dir string) int {
	for i, folder := range slices.Backward(order) {
		if matches(folder+"/...", dir) {
			return i
		}
	}
	return -1
}

// forbiddenInside says why the code in one folder of this module may not import another, "" if it may.
func forbiddenInside(from, to string) string {
	switch {
	case matchesAny(testSupport, from):
		return ""
	case matchesAny(testSupport, to):
		return "production code imports " + to
	case rank(to) > rank(from):
		return from + " may not import " + to + ", which is later in the order of folders"
	}
	for _, b := range bans {
		if matchesAny(strings.Fields(b.from), from) && matchesAny(strings.Fields(b.to), to) && !matches(to+"/...", from) && !matches(from+"/...", to) {
			return from + " may not import " + to + ": " + b.why
		}
	}
	return ""
}

// forbidden says why f may not import a package, "" if it may.
func forbidden(f goFile, imported string) string {
	if imported == "log" {
		return "imports the standard library's log: use the injected slog.Logger"
	}
	if imported == module {
		return "imports the root, which only serves go get"
	}
	if f.test {
		return ""
	}
	if inner, ok := strings.CutPrefix(imported, module+"/"); ok {
		return forbiddenInside(f.dir, inner)
	}
	if (imported == "testing" || strings.HasPrefix(imported, "testing/")) && !matchesAny(testSupport, f.dir) {
		return "production code imports " + imported
	}
	for mod, allowed := range external {
		if !matches(mod+"/...", imported) {
			continue
		}
		if matchesAny(allowed, f.dir) {
			return ""
		}
		return f.dir + " may not import " + imported
	}
	first, _, _ := strings.Cut(imported, "/")
	if matchesAny([]string{"event", "schema", "internal/..."}, f.dir) && strings.Contains(first, ".") {
		return f.dir + " may import only the standard library, not " + imported
	}
	return ""
}

func TestEveryPackageHasADocFile(t *testing.T) {
	t.Parallel()
	type state struct{ handwritten, doc bool }
	packages := map[string]*state{}
	for _, f := range goFiles(t) {
		if f.test {
			continue
		}
		dir := f.dir // an example is one file, which is read alone
		p := packages[dir]
		if p == nil {
			p = &state{}
			packages[dir] = p
		}
		p.handwritten = p.handwritten || !f.generated
		p.doc = p.doc || (len(strings.Fields(f.summary)) > 3 && (path.Base(f.path) == "doc.go" || matches("examples/...", dir)))
	}
	for dir, p := range packages {
		if p.handwritten && !p.doc {
			t.Errorf("%s: no doc.go with a package comment touching its package clause", dir)
		}
	}
}

// goFile has the facts about one source file that the rules need.
type goFile struct {
	path, dir string // relative to the root, with slashes
	test      bool
	generated bool
	summary   string // the first sentence of the package's doc
	imports   []string
}

// goFiles parses every Go file of this module; nested modules (a folder with
// its own go.mod), testdata and hidden folders are not part of it.
func goFiles(t *testing.T) []goFile {
	t.Helper()
	var files []goFile
	err := filepath.WalkDir(".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			return skipFolder(name, d.Name())
		}
		if !strings.HasSuffix(name, ".go") {
			return nil
		}
		f, err := parse(name)
		if err != nil {
			return err
		}
		files = append(files, f)
		return nil
	})
	if err != nil {
		t.Fatalf("walk source files: %v", err)
	}
	if len(files) == 0 {
		t.Fatal("no source file found")
	}
	return files
}

func skipFolder(name, base string) error {
	if name == "." {
		return nil
	}
	if base == "testdata" || base == "bin" || base == "node_modules" || strings.HasPrefix(base, ".") || strings.HasPrefix(base, "_") {
		return filepath.SkipDir
	}
	if _, err := os.Stat(filepath.Join(name, "go.mod")); err == nil {
		return filepath.SkipDir
	}
	return nil
}

func parse(name string) (goFile, error) {
	syntax, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly|parser.ParseComments)
	if err != nil {
		return goFile{}, err
	}
	slashed := filepath.ToSlash(name)
	f := goFile{
		path:      slashed,
		dir:       path.Dir(slashed),
		test:      strings.HasSuffix(name, "_test.go"),
		generated: ast.IsGenerated(syntax),
		summary:   new(doc.Package).Synopsis(syntax.Doc.Text()),
	}
	for _, spec := range syntax.Imports {
		imported, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			return goFile{}, err
		}
		f.imports = append(f.imports, imported)
	}
	return f, nil
}

// lookup returns the key of table that matches dir most closely.
func lookup(table map[string]string, dir string) (string, bool) {
	best, found := "", false
	for key := range table {
		if matches(key, dir) && (!found || len(strings.TrimSuffix(key, "/...")) > len(strings.TrimSuffix(best, "/..."))) {
			best, found = key, true
		}
	}
	return best, found
}

func matchesAny(patterns []string, dir string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool { return matches(p, dir) })
}

func matches(pattern, dir string) bool {
	if base, ok := strings.CutSuffix(pattern, "/..."); ok {
		return dir == base || strings.HasPrefix(dir, base+"/")
	}
	return dir == pattern
}
