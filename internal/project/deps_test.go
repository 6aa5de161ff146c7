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

// groups are names for several folders in the tables below. Each may name others.
var groups = map[string]string{
	"BASE":     "event internal/base/... internal/fault/... internal/pki",
	"FORMATS":  "BASE internal/format/... internal/forward internal/frames internal/origin",
	"STATE":    "FORMATS store log core",
	"MACHINES": "STATE access registry timers router router/links router/tunnels managers/kv cron workflows/engine",
	"SDK":      "event schema managers workflows client decider",
	"COMMAND":  "FORMATS SDK internal/ui/... cmd/internal/cli cmd/edri/internal/app cmd/edri/internal/flagvalue cmd/edri/internal/output cmd/edri/internal/payload cmd/edri/internal/complete",
	"PROTO":    "api/edriv1/...",

	"HISTORY_TOOL": "FORMATS SDK core access internal/ui/explain cmd/edri/internal/eventrow cmd/edri/internal/rights",
	"TOOLS": "cmd/edri/internal/certs cmd/edri/internal/conform cmd/edri/internal/export cmd/edri/internal/importer " +
		"cmd/edri/internal/sqldb cmd/edri/internal/table cmd/edri/internal/testnode",

	"ROUTER_FORMATS": "STATE router/internal/rows router/internal/note router/internal/token router/internal/subconfig router/internal/routerop",

	"API_NODE":     "MACHINES PROTO consensus internal/node/wake internal/worker/... api/internal/apierror api/internal/auth api/internal/filerelay api/internal/lists api/internal/runevents api/internal/saferules",
	"API_HANDLERS": "API_NODE consensus/backup schema/... workflows workflows/wire api/internal/backend api/internal/rpc api/internal/reading",

	"CLIENT_BASE":    "FORMATS PROTO client/internal/encode client/internal/revisions client/internal/sending client/internal/transport client/internal/rpcerr",
	"WORKFLOW_PARTS": "workflows/internal/clustertime workflows/internal/errortext workflows/internal/goroutines workflows/internal/jsonvalue workflows/internal/stepoutput workflows/internal/unfinished",

	"ENGINE_FORMATS":  "STATE workflows workflows/internal/unfinished " + inEngine("limits jsonread check attr rows queuerows note history runop"),
	"ENGINE_FEATURES": "ENGINE_FORMATS timers router " + inEngine("definitions rights runtimers queues waits calls failures unread bulk retention"),
}

// inEngine returns the folders of some packages of the workflow engine.
func inEngine(names string) string {
	const folder = "workflows/engine/internal/"
	return folder + strings.ReplaceAll(names, " ", " "+folder)
}

// inConsensus returns the folders of some inner packages of consensus.
func inConsensus(names string) string {
	const folder = "consensus/internal/"
	return folder + strings.ReplaceAll(names, " ", " "+folder)
}

// layers says which folders of this module the code of a folder may import. A
// name ending in /... stands for the folder and all below it; the longest
// matching name decides. Every folder with Go code must match one.
var layers = map[string]string{
	// The floors of internal/.
	"internal/base/...":   "BASE",
	"internal/format/...": "FORMATS schema",
	"internal/node/...":   "MACHINES consensus workflows internal/node/...",
	"internal/worker/...": "FORMATS PROTO managers workflows internal/worker/...",
	"internal/ui/...":     "FORMATS SDK core access internal/ui/...",
	"internal/project":    "",

	"internal/format/duplex": "PROTO",

	// Exported signatures name the types of these, so their paths are fixed. Each has the rule of its floor.
	"internal/fault/...": "BASE",
	"internal/pki":       "BASE",
	"internal/forward":   "FORMATS",
	"internal/frames":    "FORMATS schema",
	"internal/origin":    "FORMATS",
	"internal/virtual":   "MACHINES consensus workflows internal/node/...",

	// Names and storage.
	"event":               "",
	"schema":              "event",
	"schema/check":        "FORMATS schema",
	"api/edriv1/...":      "PROTO",
	"store":               "internal/base/... internal/fault",
	"log":                 "FORMATS store",
	"core":                "FORMATS store log",
	"consensus/raftlog":   "FORMATS store",
	"consensus/transport": "FORMATS store",
	"consensus/backup":    "FORMATS store log",
	"consensus":           "STATE consensus/...",

	// A node's parts, and the packages that serve them. Each imports only from the rows below it.
	"consensus/internal/leader":     "STATE " + inConsensus("shared proposer succession"),
	"consensus/internal/packing":    "STATE " + inConsensus("shared disk files snapshot datadir"),
	"consensus/internal/health":     "STATE " + inConsensus("shared peercall datadir disk files archiver"),
	"consensus/internal/reads":      "STATE " + inConsensus("shared peercall"),
	"consensus/internal/files":      "STATE consensus/transport consensus/raftlog " + inConsensus("shared datadir snapshot proposer"),
	"consensus/internal/succession": "STATE " + inConsensus("shared peercall"),
	"consensus/internal/proposer":   "STATE " + inConsensus("shared peercall"),
	"consensus/internal/disk":       "STATE " + inConsensus("shared"),
	"consensus/internal/shared":     "STATE consensus/transport " + inConsensus("datadir"),
	"consensus/internal/snapshot":   "STATE consensus/transport",
	"consensus/internal/datadir":    "STATE",
	"consensus/internal/peercall":   "STATE",
	"consensus/internal/archiver":   "STATE consensus/backup consensus/internal/keeper",
	"consensus/internal/keeper":     "STATE consensus/backup",

	// The state machines.
	"access":           "FORMATS store core",
	"timers":           "FORMATS store core",
	"registry":         "STATE schema/check",
	"router":           "STATE timers router/internal/...",
	"router/links":     "STATE",
	"router/tunnels":   "STATE schema timers router",
	"managers/kv":      "STATE timers",
	"cron":             "STATE timers router managers/kv",
	"workflows/engine": "STATE timers router managers managers/kv cron workflows internal/worker/foreign workflows/internal/unfinished workflows/engine/internal/...",

	// The router's inner packages. Only the first two set timers, and none sees the leader's memory.
	"router/internal/deliveries": "ROUTER_FORMATS timers router/internal/effectid router/internal/requests",
	"router/internal/requests":   "ROUTER_FORMATS timers",
	"router/internal/purge":      "ROUTER_FORMATS",
	"router/internal/effectid":   "ROUTER_FORMATS",
	"router/internal/routerop":   "STATE router/internal/rows router/internal/subconfig router/internal/token",
	"router/internal/subconfig":  "STATE router/internal/rows",
	"router/internal/rows":       "STATE",
	"router/internal/note":       "event",
	"router/internal/token":      "event",

	// Only workflows/engine itself may import apply, listing and repair.
	"workflows/engine/internal/...":       "ENGINE_FEATURES",
	"workflows/engine/internal/limits":    "ENGINE_FORMATS",
	"workflows/engine/internal/jsonread":  "ENGINE_FORMATS",
	"workflows/engine/internal/check":     "ENGINE_FORMATS",
	"workflows/engine/internal/attr":      "ENGINE_FORMATS",
	"workflows/engine/internal/rows":      "ENGINE_FORMATS",
	"workflows/engine/internal/queuerows": "ENGINE_FORMATS",
	"workflows/engine/internal/note":      "ENGINE_FORMATS",
	"workflows/engine/internal/history":   "ENGINE_FORMATS",
	"workflows/engine/internal/runop":     "ENGINE_FORMATS",

	// What users' programs link.
	".":              "SDK",
	"managers":       "FORMATS schema internal/worker/foreign internal/worker/middleware internal/worker/hosted",
	"workflows":      "FORMATS managers internal/worker/foreign internal/worker/middleware WORKFLOW_PARTS",
	"workflows/wire": "FORMATS PROTO managers workflows",
	"client":         "FORMATS PROTO SDK workflows/wire internal/worker/foreign internal/worker/hosted client/internal/...",
	"decider":        "FORMATS SDK",
	"traces":         "FORMATS",

	// The inside of the client. None of these may import the client itself.
	"client/internal/encode":       "FORMATS PROTO",
	"client/internal/revisions":    "FORMATS PROTO",
	"client/internal/sending":      "FORMATS",
	"client/internal/transport":    "FORMATS PROTO",
	"client/internal/rpcerr":       "FORMATS PROTO client/internal/transport",
	"client/internal/nodes":        "CLIENT_BASE",
	"client/internal/tunnelstream": "CLIENT_BASE client/internal/nodes schema",
	"client/internal/runstreams":   "CLIENT_BASE client/internal/nodes workflows workflows/wire",
	"client/internal/consumer":     "CLIENT_BASE client/internal/nodes client/internal/tunnelstream managers workflows/wire internal/worker/foreign internal/worker/hosted",

	// The inside of package workflows. None of these may import that package.
	"workflows/internal/clustertime": "",
	"workflows/internal/errortext":   "",
	"workflows/internal/goroutines":  "",
	"workflows/internal/jsonvalue":   "",
	"workflows/internal/stepoutput":  "FORMATS",
	"workflows/internal/unfinished":  "FORMATS",

	// The services of a node.
	"managers/push":          "FORMATS managers internal/worker/hosted",
	"router/connector":       "FORMATS PROTO log core consensus router router/links managers client internal/worker/hosted internal/node/wake",
	"api/internal/runevents": "FORMATS core log workflows workflows/engine",

	"api/internal/...": "FORMATS log workflows",
	"api":              "MACHINES PROTO consensus consensus/backup schema/... workflows workflows/wire api/internal/... internal/node/wake internal/worker/...",
	"gateway/...":      "FORMATS schema/... managers client gateway/...",
	"server/login":     "event store",
	"server":           "MACHINES PROTO SDK internal/... consensus/... router/connector managers/push workflows/wire api bench server/login server/internal/...",

	"server/internal/lockouts": "BASE core client",
	"server/internal/restorer": "STATE consensus/backup",

	// The parts of the API. Only two packages of handlers use another one.
	"api/internal/apierror":          "FORMATS PROTO",
	"api/internal/filerelay":         "FORMATS PROTO",
	"api/internal/saferules":         "FORMATS PROTO",
	"api/internal/lists":             "FORMATS core",
	"api/internal/auth":              "STATE PROTO access consensus internal/worker/host api/internal/apierror api/internal/runevents",
	"api/internal/backend":           "API_NODE",
	"api/internal/rpc":               "API_NODE api/internal/backend",
	"api/internal/reading":           "API_NODE api/internal/backend",
	"api/internal/cloudevents":       "API_HANDLERS",
	"api/internal/services/...":      "API_HANDLERS",
	"api/internal/services/eventapi": "API_HANDLERS api/internal/services/workflowapi",
	// The effects of an acknowledgement pass the gate of repairs, as any commit does.
	"api/internal/services/subscriptionapi": "API_HANDLERS api/internal/services/workflowapi",
	"api/internal/services/inspectapi":      "API_HANDLERS api/internal/story api/internal/services/...",

	// The parts of the gateway. None imports the gateway itself.
	"gateway/internal/limits":     "FORMATS",
	"gateway/internal/headers":    "FORMATS",
	"gateway/internal/ratelimit":  "FORMATS",
	"gateway/internal/reasons":    "FORMATS",
	"gateway/internal/eventdata":  "FORMATS schema/check " + inGateway("headers"),
	"gateway/internal/problems":   "FORMATS client " + inGateway("eventdata headers"),
	"gateway/internal/cors":       "FORMATS " + inGateway("headers problems"),
	"gateway/internal/static":     "FORMATS " + inGateway("headers limits problems"),
	"gateway/internal/templates":  "FORMATS gateway/live",
	"gateway/internal/tunnelwire": "FORMATS schema " + inGateway("eventdata limits"),
	"gateway/internal/sitedef":    "FORMATS client schema/check " + inGateway("accounts cors eventdata headers reasons static templates"),
	"gateway/internal/openapi":    "FORMATS " + inGateway("eventdata headers sitedef tunnelwire"),
	"gateway/internal/receive":    "FORMATS managers schema/check " + inGateway("eventdata headers limits problems sitedef spool"),

	// Programs.
	"cmd/...":             "FORMATS SDK internal/ui/... internal/worker/host schema/check gateway server bench traces cmd/internal/...",
	"cmd/internal/...":    "BASE client cmd/internal/cli",
	"sdk/conformance/...": "SDK",
	"examples/...":        "SDK server",
	"bench":               "BASE SDK gateway",

	// The command line. No group of commands imports another, and the shared packages do not link the server.
	"cmd/edri":                       "COMMAND server traces cmd/edri/internal/commands/...",
	"cmd/edri/internal/...":          "COMMAND",
	"cmd/edri/internal/commands/...": "COMMAND TOOLS internal/worker/host schema/check gateway server bench traces cmd/internal/...",

	"cmd/edri/internal/importer":  "BASE client cmd/internal/cli cmd/edri/internal/export cmd/edri/internal/table",
	"cmd/edri/internal/testnode":  "BASE internal/virtual consensus server",
	"cmd/edri/internal/conform":   "FORMATS SDK internal/virtual sdk/conformance cmd/edri/internal/testnode",
	"cmd/edri/internal/certs":     "BASE client cmd/internal/cli",
	"cmd/edri/internal/eventrow":  "FORMATS",
	"cmd/edri/internal/rights":    "HISTORY_TOOL",
	"cmd/edri/internal/table":     "HISTORY_TOOL",
	"cmd/edri/internal/export":    "HISTORY_TOOL",
	"cmd/edri/internal/sqldb/...": "HISTORY_TOOL cmd/edri/internal/sqldb/flow",

	"cmd/edri/internal/commands/project": "COMMAND examples/starter",

	// For tests.
	"cmd/internal/clitest":      "integration/reference",
	"internal/node/machinetest": "FORMATS PROTO core",
	"core/coretest":             "event core",
	"managers/managerstest":     "BASE managers internal/format/effecterr",
	"workflows/workflowstest":   "MACHINES PROTO internal/node/machines client managers workflows workflows/wire workflows/internal/hooks",
	"workflows/internal/...":    "event workflows workflows/engine workflows/internal/hooks workflows/internal/unfinished",
	"client/clienttest":         "SDK managers/managerstest workflows/workflowstest",
	"server/servertest":         "BASE server",
	"integration/...":           "BASE SDK internal/ui/console server bench integration/...",
	"integration/harness":       "FORMATS PROTO SDK integration/...",
	"integration/openruns":      "FORMATS SDK server consensus internal/virtual", // to set a node's clock
	"integration/bench/replay":  "BASE SDK core consensus/raftlog internal/node/machines",
	"integration/trial":         "event managers server core consensus",
}

// testLayers lists the imports that the tests of a folder may have beyond its own layer. Every test
// may also import FORMATS, PROTO, integration/outside and testSupport.
var testLayers = map[string]string{
	"core":                    "MACHINES internal/node/machines",
	"consensus":               "MACHINES internal/node/... server", // to restore from an archive
	"router/connector":        "timers",
	"api":                     "client",
	"cmd/edri":                "TOOLS gateway cmd/internal/... internal/virtual", // to begin runs with older rules
	"client":                  "api core server",
	"cmd/edri/internal/sqldb": "server", // to restore a backup
	"server":                  "integration/line",
	"gateway":                 "workflows",                                 // to write the output of a run
	"workflows":               "workflows/engine workflows/internal/hooks", // to begin runs with older rules
	"traces":                  "SDK gateway integration/collector",
	"internal/worker/host":    "SDK",
	"internal/project":        "internal/node/machines",
	"integration/meetings":    "consensus gateway internal/ui/...", // to set a node's clock, to send webhooks, and to use the console
	"integration/...":         "internal/ui/linkfields",
	"examples/...":            "gateway",
}

// testSupport are the folders that only tests may import: their code is a test's.
var testSupport = []string{"internal/ui/console/consoletest", "core/coretest", "internal/node/machinetest", "managers/managerstest", "client/clienttest", "workflows/workflowstest", "server/servertest", "integration/guide", "integration/harness", "integration/nginx", "integration/openruns", "integration/recipes", "integration/reference", "cmd/internal/clitest"}

// external says which folders may import a third-party module, the standard
// library aside. Other modules are open to every folder.
var external = map[string][]string{
	"go.etcd.io/bbolt":                       {"store", "log", "consensus", "consensus/raftlog"},
	"github.com/hashicorp/raft":              folders("integration/bench/replay consensus consensus/raftlog consensus/transport " + inConsensus("datadir disk files health leader packing peercall proposer reads shared succession")),
	"github.com/hashicorp/raft-wal":          {"consensus/raftlog"},
	"github.com/hashicorp/raft-boltdb/v2":    {"consensus/raftlog"},
	"connectrpc.com/connect":                 {"internal/format/duplex", "router/connector", "api/...", "client", "client/internal/...", "server", "traces", "integration/collector"},
	"connectrpc.com/grpcreflect":             {"api"},
	"github.com/prometheus/client_golang":    {"api", "api/internal/auth", "api/internal/backend", "server"},
	"github.com/spf13/cobra":                 {"cmd/..."},
	"github.com/anishathalye/porcupine":      {},
	"github.com/rogpeppe/go-internal":        {},
	"pgregory.net/rapid":                     {},
	"google.golang.org/protobuf":             {"router/connector", "event", "log", "core", "timers", "router/internal/routerop", "router/internal/subconfig", "cron", "workflows/wire", "workflows/workflowstest", "internal/node/machinetest", "api/...", "client", "client/internal/...", "traces", "integration/collector"},
	"go.opentelemetry.io":                    {"traces", "integration/collector"},
	"filippo.io/age":                         {"internal/base/encryption"},
	"github.com/minio/minio-go/v7":           {"internal/base/objects", "examples/recipes/large-results-go"},
	"github.com/parquet-go/parquet-go":       {"cmd/edri/internal/export"},
	"github.com/robfig/cron/v3":              {"cron", "internal/format/crontab"},
	"github.com/tidwall/btree":               {"store", "log"},
	"github.com/klauspost/compress":          {"log", "internal/format/archive", "router/connector", "gateway", "gateway/internal/static", "cmd/edri/internal/importer"},
	"github.com/coder/websocket":             {"gateway/internal/ws", "internal/worker/host"},
	"github.com/coreos/go-oidc/v3":           {"server/login"},
	"golang.org/x/oauth2":                    {"server/login"},
	"github.com/go-jose/go-jose/v4":          {"server/login"},
	"go.yaml.in/yaml/v4":                     {"schema/check", "gateway/internal/sitedef", "server", "cmd/..."},
	"golang.org/x/text":                      {"internal/base/textfile", "gateway/...", "cmd/..."},
	"github.com/santhosh-tekuri/jsonschema":  {"schema/check"},
	"github.com/ncruces/go-sqlite3":          {"cmd/edri/internal/sqldb"},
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
		{dir: "event", imports: []string{"github.com/spf13/pflag"}},
		{dir: "store", imports: []string{module + "/event"}},
		{dir: "log", imports: []string{"github.com/hashicorp/raft"}},
		{dir: "consensus/raftlog", imports: []string{module + "/log"}},
		{dir: "api", imports: []string{"go.etcd.io/bbolt"}},
		{dir: "client", imports: []string{module + "/consensus"}},
		{dir: "cmd/edri/internal/commands/schedule", imports: []string{module + "/cmd/edri/internal/commands/kv"}},
		{dir: "cmd/edri/internal/app", imports: []string{module + "/server"}},
		{dir: "cmd/edri", imports: []string{module + "/store"}},
		{dir: "server", imports: []string{"log"}},
		{dir: "server", test: true, imports: []string{"log"}},
		{dir: "store", imports: []string{"testing/fstest"}},
		{dir: "internal/fault", imports: []string{"github.com/spf13/pflag"}},
		{dir: "schema", imports: []string{module + "/schema/check"}},
		{dir: "schema", imports: []string{"github.com/spf13/pflag"}},
		{dir: "gateway", imports: []string{module + "/internal/node/machines"}},
		{dir: "internal/base/pace", imports: []string{module + "/internal/format/ops"}},
		{dir: "internal/format/ops", imports: []string{module + "/core"}},
		{dir: "internal/ui/console", imports: []string{module + "/consensus"}},
		{dir: "server", imports: []string{module + "/internal/ui/console/consoletest"}},
		{dir: "workflows/engine/internal/apply", imports: []string{module + "/workflows/engine/internal/repair"}},
		{dir: "workflows/engine/internal/listing", imports: []string{module + "/workflows/engine/internal/apply"}},
		{dir: "workflows/engine/internal/runop", imports: []string{module + "/workflows/engine/internal/runtimers"}},
		{dir: "internal/nofloor"},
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
	layer, ok := lookup(layers, f.dir)
	if !ok {
		return []string{"folder " + f.dir + " is not in the table of layers"}
	}
	own := folders(layers[layer])
	if f.test {
		extra, _ := lookup(testLayers, f.dir)
		own = slices.Concat(own, folders("FORMATS PROTO integration/outside "+testLayers[extra]), testSupport, []string{f.dir})
	}
	var found []string
	for _, imported := range f.imports {
		if why := forbidden(f, own, imported); why != "" {
			found = append(found, why)
		}
	}
	return found
}

// inGateway returns the folders of some packages of the gateway.
func inGateway(names string) string {
	const folder = "gateway/internal/"
	return folder + strings.ReplaceAll(names, " ", " "+folder)
}

// folders returns the folders of a list, with those of its groups.
func folders(list string) (all []string) {
	for name := range strings.FieldsSeq(list) {
		if group, ok := groups[name]; ok {
			all = append(all, folders(group)...)
		} else {
			all = append(all, name)
		}
	}
	return all
}

// forbidden says why f may not import a package, "" if it may.
func forbidden(f goFile, own []string, imported string) string {
	if imported == "log" {
		return "imports the standard library's log: use the injected slog.Logger"
	}
	if imported == module {
		return "imports the root, which only serves go get"
	}
	if inner, ok := strings.CutPrefix(imported, module+"/"); ok {
		if !matchesAny(own, inner) {
			return f.dir + " may not import " + inner
		}
		if matchesAny(testSupport, inner) && !f.test && !matchesAny(testSupport, f.dir) {
			return "production code imports " + inner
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
		if !matches(mod+"/...", imported) {
			continue
		}
		if matchesAny(allowed, f.dir) {
			return ""
		}
		return f.dir + " may not import " + imported
	}
	first, _, _ := strings.Cut(imported, "/")
	if matchesAny(folders("FORMATS schema"), f.dir) && strings.Contains(first, ".") {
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
