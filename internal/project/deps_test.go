package project_test

import (
	"bytes"
	"go/ast"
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

// machineList is the one internal package that stands above the state machines. The name
// "internal/..." leaves it out.
const machineList = "internal/node/machines"

// layers says which folders of this module the code of a folder may import. A
// name ending in /... stands for the folder and all below it; the longest
// matching name decides. Every folder with Go code must match one.
var layers = map[string][]string{
	"event":                     {},
	"internal/...":              {"internal/..."},
	"internal/format/forward":   {"event", "internal/format/ids", "internal/format/origin"},
	"internal/base/gist":        {},
	"internal/format/jsonwrite": {"event"},
	"internal/base/lossless":    {},
	"internal/format/ids":       {"event"},
	"internal/format/origin":    {"event"},
	"internal/format/cehttp":    {"event"},
	"internal/worker/hosted":    {"managers"},
	"internal/worker/host":      {"event", "internal/...", "internal/worker/hosted", "managers", "workflows", "api/edriv1/..."},
	"internal/ui/linkfields":    {"event", "client"},
	"api/internal/story":        {"event", "internal/format/ids", "log", "workflows"},
	"internal/format/spans":     {"event", "internal/format/ops", "internal/format/wire"},
	"traces":                    {"event", "internal/base/checking", "internal/format/spans", "internal/format/wire"},
	"internal/node/wake":        {"event", "log", "core"},
	"internal/format/sse":       {"event"},
	"internal/ui/console":       {"event", "internal/base/shell", "core", "managers", "workflows", "client", "internal/ui/explain"},
	"internal/ui/explain":       {"event", "internal/base/gist", "internal/base/shell", "internal/base/lossless", "core", "access", "internal/format/ids", "internal/ui/linkfields", "managers", "workflows", "client"},
	"internal/format/frames":    {"event", "schema", "internal/format/wire"},
	"schema":                    {"event"},
	"schema/check":              {"event", "internal/...", "schema"},
	"store":                     {"internal/..."},
	"log":                       {"event", "store", "internal/..."},
	"consensus/raftlog":         {"event", "store", "internal/..."},
	"consensus/transport":       {"event", "store", "internal/..."},
	"consensus/backup":          {"event", "store", "log", "internal/..."},
	"core":                      {"event", "store", "log", "internal/..."},
	"consensus": {"event", "store", "log", "internal/...", "core",
		"consensus/raftlog", "consensus/transport", "consensus/backup"},
	"access":                {"event", "store", "internal/...", "core"},
	"registry":              {"event", "store", "log", "internal/...", "core", "schema/check"},
	"timers":                {"event", "store", "internal/...", "core"},
	"router":                {"event", "store", "log", "internal/...", "core", "timers"},
	"router/links":          {"event", "store", "log", "internal/...", "core"},
	"router/connector":      {"event", "log", "internal/...", "internal/worker/hosted", "core", "consensus", "router", "router/links", "managers", "api/edriv1/...", "client"},
	"managers":              {"event", "internal/base/lossless", "internal/...", "schema"},
	"router/tunnels":        {"event", "store", "log", "internal/...", "schema", "core", "timers", "router"},
	"managers/kv":           {"event", "store", "log", "internal/...", "core", "timers"},
	"managers/push":         {"event", "internal/...", "internal/worker/hosted", "managers"},
	"cron":                  {"event", "store", "log", "internal/...", "core", "timers", "router", "managers/kv"},
	"workflows":             {"event", "internal/base/lossless", "managers", "internal/..."},
	"workflows/wire":        {"event", "internal/base/lossless", "internal/...", "managers", "workflows", "api/edriv1/..."},
	"workflows/engine":      {"event", "store", "log", "internal/...", "core", "timers", "router", "managers", "managers/kv", "cron", "workflows"},
	machineList:             {"event", "core", "access", "registry", "timers", "router", "router/links", "router/tunnels", "managers/kv", "cron", "workflows/engine"},
	"internal/node/virtual": {"event", "log", "internal/...", machineList, "core", "consensus", "timers", "router", "cron", "workflows", "workflows/engine"},
	// For tests of packages that implement or use the cluster of managers.
	"core/coretest":                   {"event", "core"},
	"managers/managerstest":           {"event", "managers"},
	"internal/ui/console/consoletest": {"event", "managers", "workflows", "client"},
	"client/clienttest":               {"event", "managers/managerstest", "workflows", "workflows/workflowstest", "client"},
	"workflows/workflowstest":         {"event", "internal/base/lossless", "log", "internal/...", "core", "access", "timers", "router", "managers", "managers/kv", "cron", machineList, "workflows", "workflows/wire", "workflows/engine", "api/edriv1/..."},
	"api/edriv1/...":                  {"api/edriv1/..."},
	"api":                             {"event", "internal/worker/host", "internal/...", "api/internal/story", "internal/node/wake", "store", "log", "core", "consensus", "consensus/backup", "access", "registry", "schema", "schema/check", "timers", "router", "router/tunnels", "managers/kv", "cron", "workflows", "workflows/wire", "workflows/engine", "api/edriv1/..."},
	"client":                          {"event", "internal/base/abort", "internal/format/feature", "internal/format/spans", "internal/worker/foreign", "internal/format/forward", "internal/format/frames", "internal/worker/hosted", "internal/format/ids", "internal/base/lossless", "internal/format/ops", "internal/format/origin", "internal/base/pki", "internal/base/redact", "internal/base/textfile", "schema", "managers", "workflows", "workflows/wire", "api/edriv1/..."},
	"gateway/internal/...":            {"event"},
	"gateway/live":                    {"event", "internal/...", "client"},
	"gateway":                         {"event", "internal/...", "schema", "schema/check", "managers", "client", "gateway/live", "gateway/internal/..."},
	"bench":                           {"event", "managers", "workflows", "client", "gateway"},
	"server/login":                    {"event", "store"},
	"server": {"event", "internal/ui/console", "internal/worker/host", "internal/node/virtual", "router/tunnels", "internal/...", "store", "log", "core", "consensus", "consensus/raftlog", "server/login",
		"consensus/transport", "consensus/backup", "access", "registry", "timers", "router", "router/connector", "managers", "managers/kv", "managers/push", "internal/worker/hosted", "internal/ui/linkfields", "cron", "workflows", "workflows/wire", "workflows/engine", machineList, "api", "api/edriv1/...", "client", "bench"},
	"server/servertest":         {"internal/base/freeport", "server"},
	"cmd/...":                   {"event", "internal/base/checking", "internal/base/connlimit", "internal/base/oslimit", "internal/ui/console", "internal/worker/host", "internal/ui/explain", "internal/ui/linkfields", "internal/format/origin", "internal/base/pki", "internal/base/procgroup", "internal/base/redact", "internal/base/remote", "internal/base/shell", "internal/base/textfile", "schema", "schema/check", "managers", "workflows", "gateway", "server", "client", "bench", "traces", "cmd/internal/..."},
	"cmd/internal/...":          {"internal/base/spelling"},
	"cmd/internal/certs":        {"internal/base/pki", "cmd/internal/cli"},
	"cmd/internal/testnode":     {"internal/base/freeport", "internal/node/virtual", "consensus", "server"},
	"cmd/internal/conform":      {"event", "internal/base/checking", "internal/format/ids", "internal/base/procgroup", "internal/base/tap", "internal/node/virtual", "managers", "workflows", "client", "sdk/conformance", "cmd/internal/testnode"},
	"sdk/conformance":           {},
	"sdk/conformance/conformer": {"workflows", "client"},
	"cmd/internal/importer":     {"event", "client", "cmd/internal/cli"},
	".":                         {"event", "schema", "managers", "workflows", "client"},
	"examples/...":              {"event", "schema", "managers", "workflows", "client", "server"},
	"integration/...":           {"event", "internal/base/freeport", "schema", "managers", "workflows", "client", "server", "bench", "integration/..."},
	"integration/bench":         {"event", "internal/ui/console", "internal/base/freeport", "schema", "managers", "workflows", "client", "server", "bench", "integration/..."},
	// A node as edri-server is one, with something about it that tests need.
	"integration/trial": {"event", "managers", "server", "core", "consensus"},

	"gateway/internal/accounts": {"event", "client"},
	"gateway/internal/spool":    {"internal/base/oslimit"},
}

// testLayers lists the imports that the tests of a folder may have beyond
// its own layer and internal/..., which every test may import.
// Hand-written codecs are compared with the generated ones.
var testLayers = map[string][]string{
	"timers":                 {"core/coretest"},
	"internal/format/spans":  {"api/edriv1/..."},
	"traces":                 {"managers", "workflows", "client", "gateway", "server/servertest", "integration/collector"},
	"event":                  {"api/edriv1/..."},
	"core":                   {"core/coretest", "api/edriv1/...", "access", "registry", "timers", "router", "managers/kv", "cron", "workflows/engine", machineList},
	"consensus":              {"internal/node/wake", "core/coretest", "api/edriv1/...", "access", "timers", "router", "managers/kv", "cron", machineList},
	"internal/worker/host":   {"integration/nginx", "schema", "client", "workflows/workflowstest", "server/servertest"},
	"internal/project":       {"event", machineList},
	"internal/node/wake":     {"api/edriv1/..."},
	"router":                 {"api/edriv1/..."},
	"registry":               {"api/edriv1/..."},
	"router/tunnels":         {"api/edriv1/..."},
	"internal/format/frames": {"api/edriv1/..."},
	"managers/kv":            {"api/edriv1/..."},
	"cron":                   {"core/coretest", "api/edriv1/..."},
	"workflows/engine":       {"core/coretest", "api/edriv1/..."},
	"workflows":              {"workflows/workflowstest"},
	"consensus/transport":    {"api/edriv1/..."},
	"api":                    {"client"},
	"router/connector":       {"timers"},
	"managers":               {"managers/managerstest"},
	"client":                 {"api", "core", "server", "server/servertest", "managers/managerstest", "workflows/workflowstest", "client/clienttest"},
	"gateway/live":           {"server/servertest"},
	"gateway":                {"server/servertest"},
	"internal/ui/console":    {"server/servertest", "internal/ui/console/consoletest"},
	"integration/meetings":   {"consensus", "internal/format/feature", "gateway", "internal/format/webhook"}, // to set a node's clock and feature level, and to send webhooks
	"integration/...":        {"internal/ui/console/consoletest", "internal/ui/linkfields", "managers", "managers/managerstest"},
	"server":                 {"internal/ui/explain", "schema", "integration/line", "managers/managerstest", "client/clienttest"},
	"examples/...":           {"workflows/workflowstest", "server/servertest", "gateway"},
	"cmd/...":                {"api/edriv1/...", "internal/base/freeport", "server/servertest"},
}

// testSupport are the folders that only tests may import: their code is a test's.
var testSupport = []string{"internal/ui/console/consoletest", "core/coretest", "managers/managerstest", "client/clienttest", "workflows/workflowstest", "server/servertest", "integration/nginx"}

// external says which folders may import a third-party module, the standard
// library aside. Other modules are open to every folder.
var external = map[string][]string{
	"go.etcd.io/bbolt":                       {"store", "log", "consensus", "consensus/raftlog"},
	"github.com/hashicorp/raft":              {"consensus", "consensus/raftlog", "consensus/transport"},
	"github.com/hashicorp/raft-wal":          {"consensus/raftlog"},
	"github.com/hashicorp/raft-boltdb/v2":    {"consensus/raftlog"},
	"connectrpc.com/connect":                 {"router/connector", "api/edriv1/...", "api", "client", "server", "traces", "integration/collector"},
	"connectrpc.com/grpcreflect":             {"api"},
	"github.com/prometheus/client_golang":    {"api", "server"},
	"github.com/spf13/cobra":                 {"cmd/..."},
	"github.com/anishathalye/porcupine":      {},
	"github.com/rogpeppe/go-internal":        {},
	"pgregory.net/rapid":                     {},
	"google.golang.org/protobuf":             {"router/connector", "event", "log", "core", "timers", "router", "cron", "workflows/wire", "workflows/workflowstest", "api/edriv1/...", "api", "client", "traces", "integration/collector"},
	"go.opentelemetry.io":                    {"traces", "integration/collector"},
	"github.com/robfig/cron/v3":              {"cron"},
	"github.com/tidwall/btree":               {"store", "log"},
	"github.com/klauspost/compress":          {"log", "router/connector", "gateway", "cmd/internal/importer"},
	"github.com/coder/websocket":             {"gateway/internal/ws", "internal/worker/host"},
	"github.com/coreos/go-oidc/v3":           {"server/login"},
	"golang.org/x/oauth2":                    {"server/login"},
	"github.com/go-jose/go-jose/v4":          {"server/login"},
	"go.yaml.in/yaml/v4":                     {"schema/check", "gateway", "server", "cmd/..."},
	"github.com/santhosh-tekuri/jsonschema":  {"schema/check"},
	"github.com/google/jsonschema-go":        {"schema/check"},
	"github.com/cloudevents/sdk-go/v2/event": {},
}

func TestImportsGoDownTheTableOnly(t *testing.T) {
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
		{dir: "event", imports: []string{"github.com/google/uuid"}},
		{dir: "store", imports: []string{module + "/event"}},
		{dir: "log", imports: []string{"github.com/hashicorp/raft"}},
		{dir: "consensus/raftlog", imports: []string{module + "/log"}},
		{dir: "api", imports: []string{"go.etcd.io/bbolt"}},
		{dir: "client", imports: []string{module + "/consensus"}},
		{dir: "cmd/edri", imports: []string{module + "/store"}},
		{dir: "server", imports: []string{"log"}},
		{dir: "server", test: true, imports: []string{"log"}},
		{dir: "store", imports: []string{"testing/fstest"}},
		{dir: "internal/base/fault", imports: []string{"github.com/google/uuid"}},
		{dir: "schema", imports: []string{module + "/schema/check"}},
		{dir: "schema", imports: []string{"github.com/google/uuid"}},
		{dir: "gateway", imports: []string{module + "/" + machineList}},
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
	layer, ok := lookup(layers, f.dir)
	if !ok {
		return []string{"folder " + f.dir + " is not in the table of layers"}
	}
	own := layers[layer]
	if f.test {
		extra, _ := lookup(testLayers, f.dir)
		own = slices.Concat(own, testLayers[extra], []string{"internal/...", f.dir})
	}
	var found []string
	for _, imported := range f.imports {
		if why := forbidden(f, own, imported); why != "" {
			found = append(found, why)
		}
	}
	return found
}

// forbidden says why f may not import a package, "" if it may.
func forbidden(f goFile, own []string, imported string) string {
	if imported == "log" {
		return "imports the standard library's log: use the injected slog.Logger"
	}
	if inner, ok := strings.CutPrefix(imported, module+"/"); ok {
		if !matchesAny(own, inner) {
			return f.dir + " may not import " + inner
		}
		return ""
	}
	if f.test {
		return ""
	}
	if (imported == "testing" || strings.HasPrefix(imported, "testing/")) && !matchesAny(testSupport, f.dir) {
		return "production code imports " + imported
	}
	for mod, allowed := range external {
		if matches(mod+"/...", imported) && !matchesAny(allowed, f.dir) {
			return f.dir + " may not import " + imported
		}
	}
	first, _, _ := strings.Cut(imported, "/")
	if stdlibOnly := matches("internal/...", f.dir) || f.dir == "event" || f.dir == "schema"; stdlibOnly && strings.Contains(first, ".") &&
		!(f.dir == "event" && matches("google.golang.org/protobuf/...", imported)) {
		return f.dir + " may import only the standard library, not " + imported
	}
	return ""
}

// The table of packages in ARCHITECTURE.md has each folder of the rules, below all that
// it may import.
func TestTheTableOfPackagesIsInTheOrderOfImports(t *testing.T) {
	t.Parallel()
	row := map[string]int{} // by folder
	for i, line := range strings.Split(section(t, "## Packages"), "\n") {
		if cell, _, ok := strings.Cut(strings.TrimPrefix(line, "| `"), "` |"); ok {
			for folder := range strings.SplitSeq(cell, "`, `") {
				row[folder] = i
			}
		}
	}
	// rowsOf returns the first and the last row of the folders that match a pattern.
	rowsOf := func(pattern string) (first, last int) {
		for folder, i := range row {
			base := strings.TrimSuffix(pattern, "/...")
			if matches(pattern, folder) || strings.HasPrefix(base, folder+"/") && row[base] == 0 {
				if first == 0 || i < first {
					first = i
				}
				last = max(last, i)
			}
		}
		return first, last
	}
	for importer, imports := range layers {
		first, last := rowsOf(importer)
		if first == 0 {
			t.Errorf("%s is not in the table", importer)
		}
		for _, imported := range imports {
			if _, lowest := rowsOf(imported); lowest > last {
				t.Errorf("%s, which may be imported by %s, stands below it", imported, importer)
			}
		}
	}
}

// section returns the text of ARCHITECTURE.md under a heading.
func section(t *testing.T, heading string) string {
	t.Helper()
	text, err := os.ReadFile("ARCHITECTURE.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ = bytes.Cut(text, []byte("\n"+heading+"\n"))
	text, _, _ = bytes.Cut(text, []byte("\n## "))
	return string(text)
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
		p.doc = p.doc || (f.hasDoc && (path.Base(f.path) == "doc.go" || matches("examples/...", dir)))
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
	hasDoc    bool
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
		hasDoc:    syntax.Doc != nil && len(strings.Fields(syntax.Doc.Text())) > 3,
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
func lookup(table map[string][]string, dir string) (string, bool) {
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
	if pattern == "internal/..." && (dir == machineList || dir == "internal/worker/host" || dir == "internal/node/virtual" || dir == "internal/worker/hosted" || strings.HasPrefix(dir, "internal/ui/console") || dir == "api/internal/story" || dir == "internal/node/wake" || dir == "internal/ui/linkfields" || dir == "internal/ui/explain") { // they stand above other packages
		return false
	}
	if base, ok := strings.CutSuffix(pattern, "/..."); ok {
		return dir == base || strings.HasPrefix(dir, base+"/")
	}
	return dir == pattern
}
