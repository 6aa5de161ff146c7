package sdk_test

import (
	"bytes"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/nginx"
	"github.com/edri-io/edri/internal/base/slow"
)

// installedPythons returns the supported versions: all in a soak, else the oldest and the newest.
func installedPythons(t *testing.T) []string {
	t.Helper()
	byMinor := map[int]string{}
	for _, python := range harness.Runtimes(t, "python3", "EDRI_TEST_PYTHONS", ".pyenv/versions/3.*/bin/python3") {
		out, _ := exec.Command(python, "-c", "import ssl, sys; print(sys.version_info.minor, end='')").Output()
		if minor, err := strconv.Atoi(string(out)); err == nil && minor >= 9 {
			byMinor[minor] = python
		}
	}
	var pythons []string
	for _, minor := range slices.Sorted(maps.Keys(byMinor)) {
		pythons = append(pythons, byMinor[minor])
	}
	if len(pythons) > 2 && !harness.Soak() {
		return []string{pythons[0], pythons[len(pythons)-1]}
	}
	return pythons
}

// runFlowTests runs modules of sdk/python/tests/flow.
func runFlowTests(t *testing.T, python string, env []string, modules ...string) {
	t.Helper()
	cmd := exec.CommandContext(harness.Within(t, 10*time.Minute), python, append([]string{"-m", "unittest", "-v"}, modules...)...)
	cmd.Dir, cmd.Env = harness.PythonSDK(t, "tests", "flow"), append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	t.Logf("%s: %s", python, out)
	logPythonSkips(t, out)
	harness.Must(t, err)
}

func TestPythonWorkflowCodeActsAlikeOnEachVersion(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	env := harness.PythonEnv(t)
	for _, python := range installedPythons(t) {
		runFlowTests(t, python, env, "test_code", "test_cleanup", "test_interpreter", "test_cancel_model", "test_order", "test_replays", "test_isolation", "test_guard", "test_awaiting", "test_writing", "test_ordinary")
	}
}

func TestPythonWorkflowsOnVirtualTime(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	runFlowTests(t, "python3", harness.PythonEnv(t), "test_testing", "test_raised", "test_mistakes", "test_unfinished", "test_years", "test_blob_steps", "test_owners",
		"test_branch_failures", "test_canceled_loop")
}

func TestPythonHasBatchesLargeInputsMiddlewareAndOutput(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	runFlowTests(t, "python3", harness.PythonEnv(t), "test_batches", "test_inputs", "test_middleware", "test_output", "test_restored_worker")
}

func TestPythonOptionsTakeOrRefuseEachType(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	runFlowTests(t, "python3", harness.PythonEnv(t), "test_options")
}

func TestPythonWorkersInTheirSurroundings(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	env := harness.PythonEnv(t)
	runFlowTests(t, "python3", append(env, "EDRI_URL="+harness.Start(t, 1).URLs()[0]), "test_worker")
}

func TestPythonWorkflowsWithoutAsyncConform(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	env := harness.PythonEnv(t)
	verdicts, stderr, err := harness.PlaySuite(t, env, []string{"--mode", "replay"}, "python3", harness.PythonSDK(t, "tests", "conformance.py"), "--plain")
	if err != nil || len(verdicts) < 30 {
		t.Errorf("%v: %+v\n%s", err, verdicts, stderr)
	}
}

func TestPythonWorkflowsPageRuns(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	harness.PythonSDK(t)
	s, _ := checkOutSDK(t, "python")
	pipeline := harness.PipelineCommands("cp sdk/python/examples/documents.py .", "python3 documents.py", `{"by": "desk 1"}`)
	typeSDKPage(t, s, "python/quickstart", "", pipeline...)
}

// startPythonWorker runs tests/flow/worker.py, with further variables.
func startPythonWorker(t *testing.T, env ...string) *cluster.Process {
	t.Helper()
	env = slices.Concat(os.Environ(), harness.PythonEnv(t), env)
	p := cluster.NewProcess("worker", filepath.Join(t.TempDir(), "log"), "python3", env, harness.PythonSDK(t, "tests", "flow", "worker.py"), "run")
	harness.Must(t, p.Start())
	t.Cleanup(func() {
		if p.Running() {
			harness.Must(t, p.Kill())
		}
		if t.Failed() {
			t.Logf("the worker's log:\n%s", harness.Tail(p.LogPath))
		}
	})
	return p
}

// awaitText waits until a file has a text a number of times.
func awaitText(t *testing.T, path, text string, times int) {
	t.Helper()
	for deadline := time.Now().Add(3 * time.Minute); ; time.Sleep(20 * time.Millisecond) {
		if content, _ := os.ReadFile(path); bytes.Count(content, []byte(text)) >= times {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s does not have %q %d times", path, text, times)
		}
	}
}

func wantPythonRefusal(t *testing.T, worker *cluster.Process, reason string) {
	t.Helper()
	code, err := worker.WaitExit(harness.Within(t, time.Minute))
	if log := harness.Tail(worker.LogPath); err != nil || code != 1 || !bytes.Contains(log, []byte(reason)) {
		t.Errorf("got exit code %d, %v; want 1 and %q", code, err, reason)
	}
}

// A worker with TLS and the role worker chooses a follower. When that node is killed, a step that runs at most once goes on.
func TestAPythonStepOutlivesItsHost(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	harness.PythonSDK(t)
	certs, own := filepath.Join(t.TempDir(), "certs"), t.TempDir()
	admin := filepath.Join(certs, "admin")
	c := harness.StartWithTLS(t, harness.Within(t, 5*time.Minute), certs, harness.PatientRaft...)
	servers := strings.Join(c.URLs(), ",")
	call := func(args ...string) harness.Output {
		return harness.Edri(t, servers, nil, append([]string{"--tls", admin, "--timeout", "50s"}, args...)...)
	}
	harness.CopySDKFile(t, filepath.Join(admin, "ca.crt"), filepath.Join(own, "ca.crt"))
	env := []string{"EDRI_TLS=" + own, "EDRI_TOKEN=" + call("tokens", "create", "py").Stdout}
	wantPythonRefusal(t, startPythonWorker(t, append(env, "EDRI_URL="+servers)...), "edri._errors.Error")
	harness.MustEdriWithTLS(t, c.Nodes()[0], admin, "roles", "bind", "token/py", "worker")
	for _, n := range c.Nodes() {
		harness.MustEdriWithTLS(t, n, admin, "kv", "ls") // the node has applied the role
	}

	first := harness.Leader(t, c)
	followers := c.Followers(first)
	worker := startPythonWorker(t, append(env, "EDRI_URL="+first.URL()+","+followers[0].URL()+","+followers[1].URL())...)
	awaitText(t, worker.LogPath, "worker: connected", 1)
	if log := harness.Tail(worker.LogPath); !bytes.Contains(log, []byte("connected to "+followers[0].URL())) {
		t.Fatalf("the worker has not chosen the first follower, %s:\n%s", followers[0].URL(), log)
	}
	name := filepath.Join(t.TempDir(), "p")
	call("workflow", "start", "payment", "--id", "p", "--input", strconv.Quote(name))
	awaitText(t, name+".began", "\n", 1)
	harness.Must(t, followers[0].Kill())
	awaitText(t, worker.LogPath, "worker: connected", 2)
	harness.Must(t, os.WriteFile(name+".go", nil, 0o600))
	if result := call("workflow", "wait", "p"); result.Code != 0 {
		t.Errorf("the step was not kept: %+v\n%s", result, harness.Tail(worker.LogPath))
	}
	if began := strings.Fields(string(harness.Tail(name + ".began"))); len(began) != 1 {
		t.Errorf("the step began in the processes %v", began)
	}
}

func TestAPythonWorkerBehindNginx(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	nginx.Find(t)
	harness.PythonSDK(t)
	node := harness.Start(t, 1).URLs()[0]
	wantPythonRefusal(t, startPythonWorker(t, "EDRI_URL="+nginx.Proxy(t, node)), "a proxy must pass WebSockets")

	// All limits and buffers keep their defaults.
	proxy := nginx.Start(t, `location / { proxy_pass `+node+`; proxy_http_version 1.1;
		proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection upgrade; }`)
	awaitText(t, startPythonWorker(t, "EDRI_URL="+proxy).LogPath, "worker: connected", 1)
	input := strconv.Quote(strings.Repeat("x", 100_000))
	if got := harness.Edri(t, node, nil, "workflow", "start", "echoes", "--input", input, "--wait"); !strings.Contains(got.Stdout, input[1:100_001]) {
		t.Errorf("got %.200q, %q; want the input", got.Stdout, got.Stderr)
	}
}
