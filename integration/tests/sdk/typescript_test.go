package sdk_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/nginx"
	"github.com/edri-io/edri/internal/base/slow"
)

// Workers in TypeScript meet the conformance suite, virtual time, and the surroundings of real programs.
func TestTypeScriptWorkers(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s, sdk := compileTypeScriptSDK(t)
	pipeline := harness.PipelineCommands("cp sdk/typescript/examples/*.ts . && npx tsc --noCheck --module nodenext documents.ts",
		"node documents.js", `{"by": "desk 1", "approved": true}`)
	for name, test := range map[string]typeScriptTest{
		"conformance":  conforms,
		"histories":    replaysHistories,
		"open runs":    continuesOpenRuns,
		"virtual time": runsOnVirtualTime,
		"guide": func(t *testing.T, _ harness.TypeScriptSDK) {
			typeSDKPage(t, s, "typescript/quickstart", "", pipeline...)
		},
		"options":     runsTestFile("test/options.mjs"),
		"behavior":    runsTestFile("test/behavior.mjs"),
		"blobs":       runsTestFile("test/blobs.mjs"),
		"owners":      runsTestFile("test/owners.mjs"),
		"older runs":  runsTestFile("test/older-runs.mjs"),
		"consumers":   runsTestFile("test/consumers.mjs"),
		"declaration": runsTestFile("test/declaration.mjs"),
		"reference": func(t *testing.T, sdk harness.TypeScriptSDK) {
			sdk.Run(t, "node", "test/reference.mjs", filepath.Join(harness.PythonSDK(t), "../.."))
		},
		"lost host":   keepsAttempts,
		"distance":    movesToLeader,
		"early turns": playsEarlyTurns,
		"quiet":       warnsOnlyOfACrash,
		"check":       isChecked,
		"faults":      survivesFaults,
		"signals":     stopsAtSignals,
		"blocked":     bearsBlockedThread,
		"native code": endsInNativeCode,
		"debugger":    bearsDebugger,
		"reloader":    bearsReloader,
		"runtimes":    worksInOtherRuntimes,
		"nginx":       worksBehindNginx,
		"gateway":     guardsSite,
		"uploads":     runsPage("web/sdk-uploads"),
		"blobs page":  runsPage("guides/blobs"),
		"blob faults": putsBlobsWhileANodeDies,
		"output":      runsPage("guides/workflows/output"),
		"elsewhere":   runsPage("guides/workflows/other-workers"),
		"version":     showsVersion,
		"tunnels":     playsDrawnConversations,
		"deciders":    sharesAggregates,
		"old ids":     findsOldIDs,
		"traces":      makesSpans,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, sdk)
		})
	}
}

type typeScriptTest func(*testing.T, harness.TypeScriptSDK)

func runsTestFile(file string) typeScriptTest {
	return func(t *testing.T, sdk harness.TypeScriptSDK) { sdk.Run(t, "node", "--test-reporter=spec", file) }
}

// firstCompilation holds the compiler and its output, so that the package's tests compile the SDK only once.
var firstCompilation struct {
	sync.Mutex
	dir string
}

// compileTypeScriptSDK returns a shell with a compiled copy of the SDK, which the test may change.
func compileTypeScriptSDK(t *testing.T) (*harness.Shell, harness.TypeScriptSDK) {
	t.Helper()
	harness.SkipUnless(t, "Node 26 or later", "node", "-e", "process.exit(+(parseInt(process.versions.node) < 26))")
	s, dir := checkOutSDK(t, "typescript")
	s.Setenv("npm_config_offline", "true") // npm's cache has the compiler after the first compilation
	sdk := harness.TypeScriptSDK(dir)
	copyOutput := func(from, to string) {
		for _, folder := range []string{"node_modules", "dist"} {
			harness.Must(t, os.CopyFS(filepath.Join(to, folder), os.DirFS(filepath.Join(from, folder))))
		}
	}
	firstCompilation.Lock()
	defer firstCompilation.Unlock()
	if firstCompilation.dir != "" {
		copyOutput(firstCompilation.dir, dir)
		return s, sdk
	}
	harness.SkipUnless(t, "the TypeScript compiler", "npm", "install", "--prefix", dir, "--prefer-offline", "--no-audit", "--fetch-retries=0")
	sdk.Run(t, "node", "node_modules/typescript/bin/tsc", "--noCheck") // TestSDK checks the types
	kept := filepath.Join(harness.Binaries, ".typescript")
	copyOutput(dir, kept)
	firstCompilation.dir = kept
	return s, sdk
}

// The tests also have the block of docs/guides/workflows/queues.md.
func runsOnVirtualTime(t *testing.T, sdk harness.TypeScriptSDK) {
	page, err := guide.Text("../docs/guides/workflows/queues.md")
	harness.Must(t, err)
	tests, err := os.ReadFile(filepath.Join(string(sdk), "test/flows.ts"))
	harness.Must(t, err)
	_, block, found := strings.Cut(string(page), "```ts\n")
	if block, _, _ = strings.Cut(block, "```"); !found || !strings.Contains(string(tests), block) {
		t.Errorf("test/flows.ts lacks the block of docs/guides/workflows/queues.md:\n%s", block)
	}
	sdk.Run(t, "node", "--test-reporter=spec", "dist/test/flows.js")
	sdk.Run(t, "node", "--test-reporter=spec", "dist/test/cancels.js")
	sdk.Run(t, "node", "--test-reporter=spec", "dist/test/unchanged.js")
	sdk.Run(t, "node", "--test-reporter=spec", "dist/test/years.js")
	sdk.Run(t, "node", "--test-reporter=spec", "dist/test/thrown.js")
	sdk.Run(t, "node", "--test-reporter=spec", "dist/test/mistakes.js")
	sdk.Run(t, "node", "--test-reporter=spec", "dist/test/habits.js")
	sdk.Run(t, "node", "--test-reporter=spec", "dist/test/unfinished.js")
	sdk.Run(t, "node", "--test-reporter=spec", "dist/test/branch-failures.js")
	sdk.Run(t, "node", "--test-reporter=spec", "dist/test/canceled-loop.js")
	sdk.Run(t, "node", "--test-reporter=spec", "dist/test/lines.js")
	sdk.Run(t, "node", "--test-reporter=spec", "dist/test/answers.js")
	sdk.Run(t, "node", "--test-reporter=spec", "dist/test/applications.js")
	sdk.Run(t, "node", "test/digests.mjs", filepath.Join(harness.PythonSDK(t), "../conformance/digests.json"))
}

func conforms(t *testing.T, sdk harness.TypeScriptSDK) {
	conform(t, nil, "node", sdk.SuiteProgram())
}

func replaysHistories(t *testing.T, sdk harness.TypeScriptSDK) {
	replayRecorded(t, "typescript", nil, "node", sdk.SuiteProgram())
}

// nodeWorker is a process of test/worker.ts, with both its outputs.
type nodeWorker struct {
	*exec.Cmd
	t       *testing.T
	servers string
	lines   *bufio.Scanner
	said    []string
}

const workerScript = "dist/test/worker.js"

// startTypeScriptWorker starts Node with these arguments.
func startTypeScriptWorker(t *testing.T, sdk harness.TypeScriptSDK, servers string, args ...string) *nodeWorker {
	t.Helper()
	w := &nodeWorker{Cmd: sdk.Command(t, "node", args...), t: t, servers: servers}
	w.Env = append(w.Env, "EDRI_URL="+servers)
	out, err := w.StdoutPipe()
	harness.Must(t, err)
	w.Stderr, w.lines = w.Stdout, bufio.NewScanner(out)
	w.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // a reloader has a child
	w.Cancel = func() error { return syscall.Kill(-w.Process.Pid, syscall.SIGKILL) }
	harness.Must(t, w.Start())
	t.Cleanup(func() {
		if w.ProcessState == nil {
			_, _ = w.Cancel(), w.Wait() // it is killed
		}
	})
	return w
}

// says reads on to the next line with a text, and returns that line.
func (w *nodeWorker) says(text string) string {
	w.t.Helper()
	for w.lines.Scan() {
		if w.said = append(w.said, w.lines.Text()); strings.Contains(w.lines.Text(), text) {
			return w.lines.Text()
		}
	}
	w.t.Fatalf("the worker did not say %q:\n%s", text, strings.Join(w.said, "\n"))
	return ""
}

// do runs the command line, which must succeed.
func (w *nodeWorker) do(args ...string) string {
	w.t.Helper()
	out := harness.Edri(w.t, w.servers, nil, args...)
	if out.Code != 0 {
		w.t.Fatalf("edri %q: %s%s\nthe worker said %q", args, out.Stdout, out.Stderr, w.said)
	}
	return out.Stdout
}

// hold starts a run whose only step runs at most once. The returned function lets the step end, and
// checks that its effect is committed once.
func (w *nodeWorker) hold(id string) (release func()) {
	file := filepath.Join(w.t.TempDir(), "go")
	w.do("workflow", "start", "hold", "--id", id, "--input", fmt.Sprintf("%q", file))
	w.says("holding")
	return func() {
		w.t.Helper()
		harness.Must(w.t, os.WriteFile(file, nil, 0o600))
		w.do("workflow", "wait", id)
		w.hasOneEffect(id)
	}
}

func (w *nodeWorker) hasOneEffect(run string) {
	w.t.Helper()
	w.do("events", "tail", "--stream", run, "--from", "1", "--limit", "1")
	if got := w.do("events", "query", "--stream", run, "-o", "jsonl"); strings.Count(got, "\n") > 1 {
		w.t.Errorf("run %s has the effects %s", run, got)
	}
}

func keepsAttempts(t *testing.T, sdk harness.TypeScriptSDK) {
	c := harness.Start(t, 3, harness.PatientRaft...)
	head := harness.Leader(t, c)
	followers := c.Followers(head)
	w := startTypeScriptWorker(t, sdk, followers[0].URL()+","+followers[1].URL(), workerScript)
	w.says("ready")
	w.servers = strings.Join(c.URLs(), ",")
	release := w.hold("failover")
	for _, n := range followers { // each is the host in its turn, or never
		harness.Must(t, n.Kill())
		harness.Must(t, n.Start())
		harness.Must(t, c.WaitReady(harness.Within(t, time.Minute)))
	}
	w.says("ready")
	release()
}

func stopsAtSignals(t *testing.T, sdk harness.TypeScriptSDK) {
	url := harness.Start(t, 1).Nodes()[0].URL()
	w := startTypeScriptWorker(t, sdk, url, workerScript)
	w.says("ready")
	release := w.hold("graceful")
	file := filepath.Join(t.TempDir(), "go")
	w.do("events", "append", "--source", "/test", "--type", "hold", "--data", fmt.Sprintf("%q", file))
	w.says("handling")
	harness.Must(t, w.Process.Signal(syscall.SIGTERM))
	release()
	harness.Must(t, os.WriteFile(file, nil, 0o600))
	w.says("stopped")
	harness.Must(t, w.Wait())
	w.do("events", "tail", "--stream", "handled", "--from", "1", "--limit", "1")

	w = startTypeScriptWorker(t, sdk, url, workerScript)
	w.says("ready")
	w.hold("impatient")
	go func() {
		for w.Process.Signal(syscall.SIGINT) == nil {
			time.Sleep(100 * time.Millisecond)
		}
	}()
	if _ = w.Wait(); w.ProcessState.ExitCode() != 130 {
		t.Errorf("after a second Ctrl-C: %v", w.ProcessState)
	}
}

// A step may block the thread for longer than the host bears silence. A workflow may not.
func bearsBlockedThread(t *testing.T, sdk harness.TypeScriptSDK) {
	w := startTypeScriptWorker(t, sdk, harness.Start(t, 1).Nodes()[0].URL(), workerScript)
	w.says("ready")
	w.do("workflow", "start", "busy", "--input", "6500", "--wait")
	release := w.hold("before")
	w.do("workflow", "start", "stuck", "--id", "stuck")
	w.says("interrupting a workflow")
	release()
	w.hold("after")()
	if slices.Contains(w.said[1:], "ready") {
		t.Errorf("the worker has lost its host: %q", w.said)
	}
	source, err := os.ReadFile(filepath.Join(string(sdk), workerScript))
	harness.Must(t, err)
	before, _, _ := strings.Cut(string(source), "// stuck here")
	line := fmt.Sprintf("worker.js:%d:", strings.Count(before, "\n")+1)
	if got := w.do("workflow", "show", "stuck"); !strings.Contains(got, "paused") || !strings.Contains(got, line) {
		t.Errorf("want a pause at %s, got\n%s", line, got)
	}
}

// Nothing interrupts native code, so the worker makes way for another.
func endsInNativeCode(t *testing.T, sdk harness.TypeScriptSDK) {
	w := startTypeScriptWorker(t, sdk, harness.Start(t, 1).Nodes()[0].URL(), workerScript)
	w.says("ready")
	pipe := filepath.Join(t.TempDir(), "pipe")
	harness.Must(t, syscall.Mkfifo(pipe, 0o600))
	w.do("workflow", "start", "reads", "--id", "reads", "--input", fmt.Sprintf("%q", pipe))
	w.says("a workflow blocks its thread")
	_ = w.Wait() // it has killed itself
	if got := w.do("workflow", "show", "reads"); !strings.Contains(got, "paused") {
		t.Errorf("want a pause, got\n%s", got)
	}
}

// Node's own debugger stays in a workflow's code for longer than the watchdog and the host would wait.
func bearsDebugger(t *testing.T, sdk harness.TypeScriptSDK) {
	w := startTypeScriptWorker(t, sdk, harness.Start(t, 1).Nodes()[0].URL(), "--inspect=127.0.0.1:0", workerScript)
	address := regexp.MustCompile(`127.0.0.1:\d+`).FindString(w.says("Debugger listening"))
	w.says("ready")
	debugger := sdk.Command(t, "node", "inspect", address)
	keys, err := debugger.StdinPipe()
	harness.Must(t, err)
	screen, err := debugger.StdoutPipe()
	harness.Must(t, err)
	harness.Must(t, debugger.Start())
	defer func() { _, _ = debugger.Process.Kill(), debugger.Wait() }()
	shown := bufio.NewScanner(screen)
	shown.Split(bufio.ScanWords)
	shows := func(word string) {
		for shown.Scan() {
			if strings.HasSuffix(shown.Text(), word) {
				return
			}
		}
		t.Fatalf("the debugger did not show %q", word)
	}
	shows("debug>")
	w.do("workflow", "start", "debugged", "--id", "debugged")
	shows("break")
	time.Sleep(12 * time.Second) // the debugger's long pause is the fault under test
	_, err = io.WriteString(keys, "cont\n")
	harness.Must(t, err)
	w.do("workflow", "wait", "debugged")
}

// At a change, node --watch sends SIGTERM, waits for the end, and starts the program again.
func bearsReloader(t *testing.T, sdk harness.TypeScriptSDK) {
	program := filepath.Join(t.TempDir(), "main.mjs")
	text := fmt.Appendf(nil, "import %q;\n", filepath.Join(string(sdk), workerScript))
	harness.Must(t, os.WriteFile(program, text, 0o600))
	w := startTypeScriptWorker(t, sdk, harness.Start(t, 1).Nodes()[0].URL(), "--watch", program)
	w.says("ready")
	release := w.hold("before")
	harness.Must(t, os.WriteFile(program, append(text, '\n'), 0o600))
	w.says("Restarting")
	release()
	w.says("ready")
	w.hold("after")()
}

// By default nginx drops the upgrade. Then handlers fetch, and a worker of workflows says what is missing.
func worksBehindNginx(t *testing.T, sdk harness.TypeScriptSDK) {
	nginx.Find(t)
	url := harness.Start(t, 1).Nodes()[0].URL()
	plain := nginx.Proxy(t, url)
	startTypeScriptWorker(t, sdk, plain, workerScript).says("let the proxy pass the header Upgrade")
	w := startTypeScriptWorker(t, sdk, plain, workerScript, "handlers")
	w.servers = url
	w.says("the handlers fetch")
	w.do("events", "append", "--source", "/test", "--type", "hold", "--data", `"/"`)
	w.do("events", "tail", "--stream", "handled", "--from", "1", "--limit", "1")

	w = startTypeScriptWorker(t, sdk, nginx.Start(t, `location / { proxy_pass `+url+`; proxy_http_version 1.1;
		proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $http_connection; }`), workerScript)
	w.servers = url
	w.says("ready")
	w.hold("proxied")()
}

func guardsSite(t *testing.T, sdk harness.TypeScriptSDK) {
	url, site := harness.Start(t, 1).Nodes()[0].URL(), t.TempDir()
	for name, text := range map[string]string{
		"site.yaml":  "guard: session.check\nroutes:\n  POST /greet: {request: greet}\n",
		"types.yaml": "set: site\ntypes:\n  session.check: {kind: request, recorded: false}\n  greet: {kind: request}\n",
	} {
		harness.Must(t, os.WriteFile(filepath.Join(site, name), []byte(text), 0o600))
	}
	w := startTypeScriptWorker(t, sdk, url, workerScript, "handlers")
	w.do("types", "apply", filepath.Join(site, "types.yaml"))
	w.says("ready")
	free, err := cluster.FreeAddresses(1)
	harness.Must(t, err)
	gateway := cluster.NewProcess("gateway", filepath.Join(t.TempDir(), "log"), harness.Binaries+"/edri", []string{"EDRI_URL=" + url}, "gateway", "run", site, "--listen", free[0])
	harness.Must(t, gateway.Start())
	defer func() { harness.Must(t, gateway.Kill()) }()

	ctx := harness.Within(t, time.Minute)
	post := func(cookie string) string {
		for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
			request, err := http.NewRequestWithContext(ctx, "POST", "http://"+free[0]+"/greet", strings.NewReader("{}"))
			harness.Must(t, err)
			request.Header = http.Header{"Cookie": {cookie}, "Content-Type": {"application/json"}}
			response, err := http.DefaultClient.Do(request)
			if err != nil {
				continue
			}
			var body any
			_ = json.NewDecoder(response.Body).Decode(&body) // the comparison shows a wrong body
			if response.Body.Close(); response.StatusCode != http.StatusServiceUnavailable {
				return fmt.Sprintln(response.StatusCode, response.Header["X-By"], slices.Contains(response.Header["Set-Cookie"], "seen=1"), body)
			}
		}
		return string(harness.Tail(gateway.LogPath))
	}
	if got := post("other=1"); !strings.HasPrefix(got, "401 ") || !strings.Contains(got, "who are you?") {
		t.Errorf("a stranger got %s", got)
	}
	if got := post("user=ann"); got != "201 [node] true hello\n" {
		t.Errorf("a user got %s", got)
	}
}
