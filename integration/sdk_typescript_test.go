package integration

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
	"syscall"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/nginx"
	"github.com/edri-io/edri/internal/base/slow"
)

// Workers in TypeScript meet the conformance suite, virtual time, and the surroundings of real programs.
func TestTypeScriptWorkers(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s, sdk := compileTypeScriptSDK(t)
	pipeline := pipelineCommands("cp sdk/typescript/examples/*.ts . && npx tsc --noCheck --module nodenext documents.ts",
		"node documents.js", `{"by": "desk 1", "approved": true}`)
	for name, test := range map[string]func(*testing.T){
		"conformance":  sdk.conforms,
		"virtual time": sdk.runsOnVirtualTime,
		"guide":        func(t *testing.T) { typeSDKPage(t, s, "typescript-workflows", "", pipeline...) },
		"options":      func(t *testing.T) { sdk.run(t, "node", "--test-reporter=spec", "test/options.mjs") },
		"defaults":     func(t *testing.T) { sdk.run(t, "node", "--test-reporter=spec", "test/defaults.mjs") },
		"consumers":    func(t *testing.T) { sdk.run(t, "node", "--test-reporter=spec", "test/consumers.mjs") },
		"declaration":  func(t *testing.T) { sdk.run(t, "node", "--test-reporter=spec", "test/declaration.mjs") },
		"reference":    func(t *testing.T) { sdk.run(t, "node", "test/reference.mjs", filepath.Join(pythonSDK(t), "../..")) },
		"lost host":    sdk.keepsAttempts,
		"distance":     sdk.movesToLeader,
		"quiet":        sdk.warnsOnlyOfACrash,
		"check":        sdk.isChecked,
		"faults":       sdk.survivesFaults,
		"signals":      sdk.stopsAtSignals,
		"blocked":      sdk.bearsBlockedThread,
		"native code":  sdk.endsInNativeCode,
		"debugger":     sdk.bearsDebugger,
		"reloader":     sdk.bearsReloader,
		"runtimes":     sdk.worksInOtherRuntimes,
		"nginx":        sdk.worksBehindNginx,
		"gateway":      sdk.guardsSite,
		"uploads":      sdk.runsPage("sdk-uploads"),
		"output":       sdk.runsPage("output"),
		"elsewhere":    sdk.runsPage("workflows-elsewhere"),
		"version":      sdk.showsVersion,
		"tunnels":      sdk.playsDrawnConversations,
		"deciders":     sdk.sharesAggregates,
		"old ids":      sdk.findsOldIDs,
		"traces":       sdk.makesSpans,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t)
		})
	}
}

// typeScriptSDK is the folder of a compiled SDK.
type typeScriptSDK string

func compileTypeScriptSDK(t *testing.T) (*shell, typeScriptSDK) {
	t.Helper()
	skipUnless(t, "Node 20 or later", "node", "-e", "process.exit(+(parseInt(process.versions.node) < 20))")
	s, dir := checkOutSDK(t, "typescript")
	skipUnless(t, "the TypeScript compiler", "npm", "install", "--prefix", dir, "--prefer-offline", "--no-audit", "--fetch-retries=0")
	s.setenv("npm_config_offline", "true") // npm's cache has the compiler now
	sdk := typeScriptSDK(dir)
	sdk.run(t, "node", "node_modules/typescript/bin/tsc", "--noCheck") // TestSDK checks the types
	return s, sdk
}

func (sdk typeScriptSDK) command(t *testing.T, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(within(t, 5*time.Minute), program, args...)
	cmd.Dir = string(sdk)
	cmd.Env = append(os.Environ(), "EDRI_BINARY="+binaries+"/edri", "EDRI_TLS=", "EDRI_TOKEN=", "EDRI_TOKEN_FILE=", "EDRI_HOST_URL=")
	return cmd
}

func (sdk typeScriptSDK) run(t *testing.T, program string, args ...string) {
	t.Helper()
	if out, err := sdk.command(t, program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
}

// The tests also have the block of docs/queues.md.
func (sdk typeScriptSDK) runsOnVirtualTime(t *testing.T) {
	page, err := os.ReadFile("../docs/queues.md")
	must(t, err)
	tests, err := os.ReadFile(filepath.Join(string(sdk), "test/flows.ts"))
	must(t, err)
	_, block, found := strings.Cut(string(page), "```ts\n")
	if block, _, _ = strings.Cut(block, "```"); !found || !strings.Contains(string(tests), block) {
		t.Errorf("test/flows.ts lacks the block of docs/queues.md:\n%s", block)
	}
	sdk.run(t, "node", "--test-reporter=spec", "dist/test/flows.js")
	sdk.run(t, "node", "--test-reporter=spec", "dist/test/cancels.js")
	sdk.run(t, "node", "--test-reporter=spec", "dist/test/unchanged.js")
	sdk.run(t, "node", "--test-reporter=spec", "dist/test/years.js")
	sdk.run(t, "node", "--test-reporter=spec", "dist/test/thrown.js")
	sdk.run(t, "node", "--test-reporter=spec", "dist/test/mistakes.js")
	sdk.run(t, "node", "--test-reporter=spec", "dist/test/habits.js")
	sdk.run(t, "node", "--test-reporter=spec", "dist/test/unfinished.js")
	sdk.run(t, "node", "--test-reporter=spec", "dist/test/lines.js")
	sdk.run(t, "node", "--test-reporter=spec", "dist/test/answers.js")
	sdk.run(t, "node", "--test-reporter=spec", "dist/test/applications.js")
	sdk.run(t, "node", "test/digests.mjs", filepath.Join(pythonSDK(t), "../conformance/digests.json"))
}

func (sdk typeScriptSDK) conforms(t *testing.T) {
	program := filepath.Join(string(sdk), "dist/test/conformance.js")
	conform(t, nil, "node", program)
	replayRecorded(t, "typescript", nil, "node", program)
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

// worker starts Node with these arguments.
func (sdk typeScriptSDK) worker(t *testing.T, servers string, args ...string) *nodeWorker {
	t.Helper()
	w := &nodeWorker{Cmd: sdk.command(t, "node", args...), t: t, servers: servers}
	w.Env = append(w.Env, "EDRI_URL="+servers)
	out, err := w.StdoutPipe()
	must(t, err)
	w.Stderr, w.lines = w.Stdout, bufio.NewScanner(out)
	w.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // a reloader has a child
	w.Cancel = func() error { return syscall.Kill(-w.Process.Pid, syscall.SIGKILL) }
	must(t, w.Start())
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
	out := edri(w.t, w.servers, nil, args...)
	if out.code != 0 {
		w.t.Fatalf("edri %q: %s%s\nthe worker said %q", args, out.stdout, out.stderr, w.said)
	}
	return out.stdout
}

// hold starts a run whose only step runs at most once. The returned function lets the step end, and
// checks that its effect is committed once.
func (w *nodeWorker) hold(id string) (release func()) {
	file := filepath.Join(w.t.TempDir(), "go")
	w.do("workflow", "start", "hold", "--id", id, "--input", fmt.Sprintf("%q", file))
	w.says("holding")
	return func() {
		w.t.Helper()
		must(w.t, os.WriteFile(file, nil, 0o600))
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

func (sdk typeScriptSDK) keepsAttempts(t *testing.T) {
	c := start(t, 3)
	head := leader(t, c)
	followers := c.Followers(head)
	w := sdk.worker(t, followers[0].URL()+","+followers[1].URL(), workerScript)
	w.says("ready")
	w.servers = strings.Join(c.URLs(), ",")
	// On a busy machine the worker may come back after the leader's 2 s, and then loses its attempt.
	for try := 1; ; try++ {
		id, file := fmt.Sprint("failover-", try), filepath.Join(t.TempDir(), "go")
		w.do("workflow", "start", "hold", "--id", id, "--input", fmt.Sprintf("%q", file))
		w.says("holding")
		for _, n := range followers { // each is the host in its turn, or never
			must(t, n.Kill())
			must(t, n.Start())
			must(t, c.WaitReady(within(t, time.Minute)))
		}
		w.says("ready")
		must(t, os.WriteFile(file, nil, 0o600))
		out := edri(t, w.servers, nil, "workflow", "wait", id)
		if out.code == 0 {
			w.hasOneEffect(id)
			return
		}
		if try == 3 || !strings.Contains(out.stdout+out.stderr, "outcome_unknown") {
			t.Fatalf("try %d: %+v\nthe worker said %q", try, out, w.said)
		}
	}
}

func (sdk typeScriptSDK) stopsAtSignals(t *testing.T) {
	url := start(t, 1).Nodes()[0].URL()
	w := sdk.worker(t, url, workerScript)
	w.says("ready")
	release := w.hold("graceful")
	file := filepath.Join(t.TempDir(), "go")
	w.do("events", "append", "--source", "/test", "--type", "hold", "--data", fmt.Sprintf("%q", file))
	w.says("handling")
	must(t, w.Process.Signal(syscall.SIGTERM))
	release()
	must(t, os.WriteFile(file, nil, 0o600))
	w.says("stopped")
	must(t, w.Wait())
	w.do("events", "tail", "--stream", "handled", "--from", "1", "--limit", "1")

	w = sdk.worker(t, url, workerScript)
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
func (sdk typeScriptSDK) bearsBlockedThread(t *testing.T) {
	w := sdk.worker(t, start(t, 1).Nodes()[0].URL(), workerScript)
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
	must(t, err)
	before, _, _ := strings.Cut(string(source), "// stuck here")
	line := fmt.Sprintf("worker.js:%d:", strings.Count(before, "\n")+1)
	if got := w.do("workflow", "show", "stuck"); !strings.Contains(got, "paused") || !strings.Contains(got, line) {
		t.Errorf("want a pause at %s, got\n%s", line, got)
	}
}

// Nothing interrupts native code, so the worker makes way for another.
func (sdk typeScriptSDK) endsInNativeCode(t *testing.T) {
	w := sdk.worker(t, start(t, 1).Nodes()[0].URL(), workerScript)
	w.says("ready")
	pipe := filepath.Join(t.TempDir(), "pipe")
	must(t, syscall.Mkfifo(pipe, 0o600))
	w.do("workflow", "start", "reads", "--id", "reads", "--input", fmt.Sprintf("%q", pipe))
	w.says("a workflow blocks its thread")
	_ = w.Wait() // it has killed itself
	if got := w.do("workflow", "show", "reads"); !strings.Contains(got, "paused") {
		t.Errorf("want a pause, got\n%s", got)
	}
}

// Node's own debugger stays in a workflow's code for longer than the watchdog and the host would wait.
func (sdk typeScriptSDK) bearsDebugger(t *testing.T) {
	w := sdk.worker(t, start(t, 1).Nodes()[0].URL(), "--inspect=127.0.0.1:0", workerScript)
	address := regexp.MustCompile(`127.0.0.1:\d+`).FindString(w.says("Debugger listening"))
	w.says("ready")
	debugger := sdk.command(t, "node", "inspect", address)
	keys, err := debugger.StdinPipe()
	must(t, err)
	screen, err := debugger.StdoutPipe()
	must(t, err)
	must(t, debugger.Start())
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
	must(t, err)
	w.do("workflow", "wait", "debugged")
}

// At a change, node --watch sends SIGTERM, waits for the end, and starts the program again.
func (sdk typeScriptSDK) bearsReloader(t *testing.T) {
	program := filepath.Join(t.TempDir(), "main.mjs")
	text := fmt.Appendf(nil, "import %q;\n", filepath.Join(string(sdk), workerScript))
	must(t, os.WriteFile(program, text, 0o600))
	w := sdk.worker(t, start(t, 1).Nodes()[0].URL(), "--watch", program)
	w.says("ready")
	release := w.hold("before")
	must(t, os.WriteFile(program, append(text, '\n'), 0o600))
	w.says("Restarting")
	release()
	w.says("ready")
	w.hold("after")()
}

// By default nginx drops the upgrade. Then handlers fetch, and a worker of workflows says what is missing.
func (sdk typeScriptSDK) worksBehindNginx(t *testing.T) {
	nginx.Find(t)
	url := start(t, 1).Nodes()[0].URL()
	plain := nginx.Proxy(t, url)
	sdk.worker(t, plain, workerScript).says("let the proxy pass the header Upgrade")
	w := sdk.worker(t, plain, workerScript, "handlers")
	w.servers = url
	w.says("the handlers fetch")
	w.do("events", "append", "--source", "/test", "--type", "hold", "--data", `"/"`)
	w.do("events", "tail", "--stream", "handled", "--from", "1", "--limit", "1")

	w = sdk.worker(t, nginx.Start(t, `location / { proxy_pass `+url+`; proxy_http_version 1.1;
		proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $http_connection; }`), workerScript)
	w.servers = url
	w.says("ready")
	w.hold("proxied")()
}

func (sdk typeScriptSDK) guardsSite(t *testing.T) {
	url, site := start(t, 1).Nodes()[0].URL(), t.TempDir()
	for name, text := range map[string]string{
		"site.yaml":  "guard: session.check\nroutes:\n  POST /greet: {request: greet}\n",
		"types.yaml": "set: site\ntypes:\n  session.check: {kind: request, recorded: false}\n  greet: {kind: request}\n",
	} {
		must(t, os.WriteFile(filepath.Join(site, name), []byte(text), 0o600))
	}
	w := sdk.worker(t, url, workerScript, "handlers")
	w.do("types", "apply", filepath.Join(site, "types.yaml"))
	w.says("ready")
	free, err := cluster.FreeAddresses(1)
	must(t, err)
	gateway := cluster.NewProcess("gateway", filepath.Join(t.TempDir(), "log"), binaries+"/edri", []string{"EDRI_URL=" + url}, "gateway", "run", site, "--listen", free[0])
	must(t, gateway.Start())
	defer func() { must(t, gateway.Kill()) }()

	ctx := within(t, time.Minute)
	post := func(cookie string) string {
		for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
			request, err := http.NewRequestWithContext(ctx, "POST", "http://"+free[0]+"/greet", strings.NewReader("{}"))
			must(t, err)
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
		return string(tail(gateway.LogPath))
	}
	if got := post("other=1"); !strings.HasPrefix(got, "401 ") || !strings.Contains(got, "who are you?") {
		t.Errorf("a stranger got %s", got)
	}
	if got := post("user=ann"); got != "201 [node] true hello\n" {
		t.Errorf("a user got %s", got)
	}
}
