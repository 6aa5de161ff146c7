package recipes

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/internal/base/slow"
)

const (
	repository = "../.."
	patience   = 5 * time.Minute
)

// Recipe is a copy of one recipe, with a node and a mock API of its own.
type Recipe struct {
	Node    string // the node's URL
	Web     string // the URL that replaces port 8000 of the page
	Service *Service

	t         *testing.T
	dir       string
	env       []string
	commands  []command           // not typed yet
	processes map[string]*process // by their commands
	latest    *process            // the shell's $!
}

// command is a command of a page, with the output that the page shows for it, if any.
type command struct{ line, want string }

// Open prepares the recipe of a page. programs is the folder of cluster.Build. Without the libraries, the test is skipped.
func Open(t *testing.T, programs, page string) *Recipe {
	t.Helper()
	r := prepare(t, programs)
	if sources, _ := filepath.Glob(filepath.Join(r.dir, page, "*.ts")); len(sources) > 0 {
		r.installSDK(programs)
	}
	if page != "overview" {
		r.dir = filepath.Join(r.dir, page)
	}
	r.readPage(page)
	return r
}

// prepare copies all recipes, and starts the node and the mock API.
func prepare(t *testing.T, programs string) *Recipe {
	t.Helper()
	slow.Test(t)
	root, err := filepath.Abs(repository)
	must(t, err)
	modules, err := filepath.EvalSymlinks(filepath.Join(root, "bin/.recipes/node_modules"))
	if err != nil {
		t.Skip("needs the recipes' libraries: install them with make recipes")
	}
	libraries := filepath.Dir(modules)
	// Next.js follows no link out of a project, so the copy must be next to node_modules.
	dir, err := os.MkdirTemp(libraries, "test-")
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) }) // make recipes deletes leftovers
	must(t, os.CopyFS(dir, os.DirFS(filepath.Join(root, "examples/recipes"))))

	r := &Recipe{t: t, dir: dir, Node: startNode(t, programs), Service: newService(t), processes: map[string]*process{}}
	r.Export("PATH="+strings.Join([]string{programs, libraries + "/bin", modules + "/.bin", root + "/bin/.outside/bin", os.Getenv("PATH")}, ":"),
		"HOME="+t.TempDir(), "PYTHONPATH="+root+"/sdk/python", "PYTHONPYCACHEPREFIX="+libraries+"/pycache",
		"EDRI_URL="+r.Node, "SERVICE_URL="+r.Service.url)
	r.stayOffline()
	return r
}

func startNode(t *testing.T, programs string) (url string) {
	nodes, err := cluster.Start(t.Context(), cluster.Config{Dir: t.TempDir(), Binaries: programs, Nodes: 1})
	must(t, err)
	t.Cleanup(func() { must(t, nodes.Close()) })
	must(t, nodes.WaitReady(t.Context()))
	return nodes.URLs()[0]
}

// stayOffline turns telemetry off, and sets a proxy that fails the test if a library calls another host.
func (r *Recipe) stayOffline() {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		r.t.Errorf("the recipe tried to reach %s", request.Host)
		w.WriteHeader(http.StatusForbidden)
	}))
	r.t.Cleanup(proxy.Close)
	r.Export("http_proxy="+proxy.URL, "https_proxy="+proxy.URL, "no_proxy=127.0.0.1,localhost", "NODE_USE_ENV_PROXY=1",
		"NEXT_TELEMETRY_DISABLED=1", "CI=1", // in CI, Next.js does not look for upgrades
		"OPENAI_AGENTS_DISABLE_TRACING=1", "AWS_EC2_METADATA_DISABLED=true",
		"npm_config_offline=true", "npm_config_update_notifier=false")
}

var compileSDK sync.Once

// installSDK puts the TypeScript SDK into node_modules. The first caller compiles it in the folder programs.
func (r *Recipe) installSDK(programs string) {
	root, err := filepath.Abs(repository)
	must(r.t, err)
	built := filepath.Join(programs, "typescript")
	r.Export("SDK_SOURCE="+root+"/sdk/typescript", "SDK_BUILT="+built)
	compileSDK.Do(func() {
		r.Run(`mkdir "$SDK_BUILT" && cd "$SDK_BUILT" && cp -R "$SDK_SOURCE"/{src,*.json} . && tsc --noCheck`)
	})
	must(r.t, os.CopyFS(filepath.Join(r.dir, "node_modules/edri"), os.DirFS(built)))
}

func (r *Recipe) readPage(page string) {
	addresses, err := cluster.FreeAddresses(2)
	must(r.t, err)
	r.Web = "http://" + addresses[0]
	_, webPort, _ := strings.Cut(addresses[0], ":")
	_, servicePort, _ := strings.Cut(addresses[1], ":")
	ports := strings.NewReplacer("8000", webPort, "8081", servicePort)
	chapters, err := guide.Read(filepath.Join(repository, "docs/recipes", page+".md"))
	must(r.t, err)
	for _, chapter := range chapters {
		for _, block := range chapter.Blocks {
			for _, line := range block.Commands() {
				r.commands = append(r.commands, command{line: ports.Replace(line)})
			}
			if block.Language == "text" {
				r.commands[len(r.commands)-1].want = strings.Join(block.Lines, "\n")
			}
		}
	}
	r.t.Cleanup(func() {
		if len(r.commands) > 0 && !r.t.Failed() && !r.t.Skipped() {
			r.t.Errorf("the test did not type %q", r.commands)
		}
	})
}

// Export sets variables, as NAME=value, for later commands. Commands inherit none of the user's variables but PATH.
func (r *Recipe) Export(variables ...string) { r.env = append(r.env, variables...) }

// TypeAll types the remaining commands of the page.
func (r *Recipe) TypeAll() {
	r.t.Helper()
	for len(r.commands) > 0 {
		r.typeNext()
	}
}

// TypeUntil types the page's commands, and stops before the first command that contains the words.
func (r *Recipe) TypeUntil(words string) {
	r.t.Helper()
	for len(r.commands) > 0 && !strings.Contains(r.commands[0].line, words) {
		r.typeNext()
	}
}

func (r *Recipe) typeNext() {
	r.t.Helper()
	next := r.commands[0]
	r.commands = r.commands[1:]
	if variable, ok := strings.CutPrefix(next.line, "export "); ok {
		r.Export(variable)
	} else if line, ok := strings.CutSuffix(next.line, " &"); ok {
		r.start(line)
	} else if next.line == "kill $!" {
		r.latest.kill()
	} else if got := r.Run(next.line); next.want != "" && got != next.want {
		r.t.Fatalf("%s printed %q, but the page shows %q", next.line, got, next.want)
	}
}

// Run runs a command that must succeed, and returns its output.
func (r *Recipe) Run(line string) string {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), patience)
	defer cancel()
	var stderr strings.Builder
	cmd := r.shell(ctx, line)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		r.t.Fatalf("%s: %v\n%s%s", line, err, out, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// Await waits until a condition holds.
func (r *Recipe) Await(what string, holds func() bool) {
	r.t.Helper()
	for end := time.Now().Add(patience); !holds(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			r.t.Fatalf("not within %v: %s\n%s", patience, what, r.Run("edri workflow ls"))
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
