package integration

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/collector"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows"
)

// patientExport lets a program on a busy machine send its last spans.
var patientExport = []string{"OTEL_BSP_EXPORT_TIMEOUT=60000", "OTEL_EXPORTER_OTLP_TIMEOUT=60000"}

func startCollector(t *testing.T) *collector.Collector {
	t.Helper()
	received, err := collector.Start()
	must(t, err)
	t.Cleanup(received.Close)
	return received
}

// startTraced starts one node with variables, and waits until it takes the traces of runs.
func startTraced(t *testing.T, env ...string) *cluster.Cluster {
	t.Helper()
	ctx := within(t, time.Minute)
	c, err := cluster.Start(ctx, cluster.Config{Dir: t.TempDir(), Binaries: binaries, Nodes: 1, Env: env})
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	must(t, c.WaitReady(ctx))
	expectLevel(t, ctx, c.Nodes(), feature.Newest)
	return c
}

// runWith runs a program to its end, with more variables.
func runWith(t *testing.T, env []string, words ...string) string {
	t.Helper()
	cmd := exec.CommandContext(within(t, 2*time.Minute), words[0], words[1:]...)
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%q: %v\n%s", words, err, out)
	}
	return string(out)
}

func appendWith(t *testing.T, c *cluster.Cluster, typ string, env ...string) string {
	t.Helper()
	return runWith(t, env, c.Edri(), "--server", c.URLs()[0], "events", "append", "--source", "/shop", "--type", typ, "--stream", "s", "--data", "7")
}

func stopsWell(t *testing.T, c *cluster.Cluster) {
	t.Helper()
	if code, err := c.Nodes()[0].Terminate(within(t, time.Minute)); code != 0 || err != nil {
		t.Fatalf("the node ended with %d, %v", code, err)
	}
}

func TestBinariesObeyTheVariablesAndSendTheirLastSpans(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	received := startCollector(t)
	env := slices.Concat(patientExport, []string{"OTEL_EXPORTER_OTLP_ENDPOINT=" + received.URL, "OTEL_BSP_SCHEDULE_DELAY=3600000"})
	c := startTraced(t, append(env, "OTEL_EXPORTER_OTLP_PROTOCOL=grpc", "OTEL_SERVICE_NAME=node", "OTEL_EXPORTER_OTLP_HEADERS=key=7")...)
	appendWith(t, c, "kept", env...)
	appendWith(t, c, "unsampled", append(env, "OTEL_TRACES_SAMPLER=always_off")...)
	appendWith(t, c, "disabled", append(env, "OTEL_SDK_DISABLED=true")...)
	if out := appendWith(t, c, "json", append(env, "OTEL_EXPORTER_OTLP_PROTOCOL=http/json")...); !strings.Contains(out, "traces are off") {
		t.Errorf("no warning about the protocol:\n%s", out)
	}
	stopsWell(t, c)
	var got []string
	for _, s := range received.Spans() {
		got = append(got, s.Service+": "+s.Name+" "+s.Header.Get("Key"))
	}
	if want := []string{"edri: send kept ", "node: commit 7"}; !slices.Equal(got, want) {
		t.Errorf("got the spans %q, want %q", got, want)
	}
}

func TestANodeWorksAndStopsWhileItsCollectorIsSilent(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0") // never accepts
	must(t, err)
	defer silent.Close()
	c := startTraced(t, "OTEL_EXPORTER_OTLP_ENDPOINT=http://"+silent.Addr().String(), "OTEL_EXPORTER_OTLP_TIMEOUT=3600000",
		"OTEL_BSP_EXPORT_TIMEOUT=0", "OTEL_BSP_MAX_QUEUE_SIZE=1", "OTEL_BSP_MAX_EXPORT_BATCH_SIZE=1")
	for range 4 { // more than the queue holds
		appendWith(t, c, "order.placed", startCollector(t).Env()...)
	}
	stopsWell(t, c)
	if log := string(logOf(t, c.Nodes()[0])); !strings.Contains(log, "the last spans were not exported") {
		t.Errorf("the node does not warn:\n%s", log)
	}
}

// Released nodes refuse a start with a trace, so the client must leave the trace out.
func testReleasedNodesTakeTracedWork(t *testing.T) {
	ctx, received := within(t, 10*time.Minute), startCollector(t)
	c := startReleased(t, ctx, "7da67d52")
	defining, err := client.New(client.Config{Servers: c.URLs()})
	must(t, err)
	defer defining.Close()
	must(t, defining.Define(ctx, workflows.Definition{Name: "ship", Version: 1}))
	env := slices.Concat(patientExport, received.Env())
	runWith(t, env, c.Edri(), "--server", c.URLs()[0], "workflow", "start", "ship")
	appendWith(t, c, "order.placed", env...)
	for _, name := range []string{"start ship", "send order.placed"} {
		_, err := received.Await(ctx, name)
		must(t, err)
	}
}

const tracesGuide = "../docs/traces.md"

// tracesPage returns the commands of a version of that page, and the text of its block in a language.
func tracesPage(t *testing.T, page, language string) (commands []string, program string) {
	t.Helper()
	chapters, err := guide.Read(page)
	must(t, err)
	for _, chapter := range chapters {
		commands = append(commands, chapter.Commands()...)
		for _, b := range chapter.Blocks {
			if b.Language == language {
				program = strings.Join(b.Lines, "\n")
			}
		}
	}
	return commands, program
}

func TestCommandsOfTheTracesPageRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	received, s := startCollector(t), newShell(t)
	commands, _ := tracesPage(t, tracesGuide, "")
	for i := range commands {
		commands[i] = strings.ReplaceAll(commands[i], "http://127.0.0.1:4318", received.URL)
	}
	if !strings.HasSuffix(commands[0], "ENDPOINT="+received.URL) {
		t.Fatalf("the first command must name the collector: %s", commands[0])
	}
	free, err := cluster.FreeAddresses(2)
	must(t, err)
	s.env = slices.Concat(s.env, patientExport, []string{"EDRI_LISTEN=" + free[0], "EDRI_RAFT_LISTEN=" + free[1], "EDRI_URL=" + free[0]})
	commands = slices.Insert(commands, 2, "curl -fs --retry 60 --retry-delay 1 --retry-all-errors $EDRI_URL/readyz")
	s.run(t, append(commands, "kill $! && wait $!"))
	_, err = received.Await(within(t, time.Minute), "send order.placed > commit")
	must(t, err)
}

// tracesInSDK runs the page's program as a worker, and then a client that has the names of the SDK's test.
func tracesInSDK(t *testing.T, env, worker, client []string) {
	received := startCollector(t)
	c := startTraced(t, slices.Concat(patientExport, received.Env())...)
	env = slices.Concat(env, patientExport, received.Env(), []string{"EDRI_URL=" + c.URLs()[0]})
	p := cluster.NewProcess("worker", filepath.Join(t.TempDir(), "log"), worker[0], env, worker[1:]...)
	must(t, p.Start())
	defer func() {
		if t.Failed() {
			t.Logf("the worker's log:\n%s", tail(p.LogPath))
		}
		must(t, p.Kill())
	}()
	runWith(t, env, client...)
	const step = " > run ship > step pack > execute pack > print label"
	_, err := received.Await(within(t, time.Minute),
		"buy > send order.placed > commit", "buy > send order.placed > process packing", "buy > send order.placed"+step,
		"buy > start ship"+step, "buy > send", "buy > send",
		"buy > request price.ask > process prices", "buy > request price.ask > process prices > commit", "buy > request price.ask"+step)
	must(t, err)
	own := runWith(t, nil, c.Edri(), "--server", c.URLs()[0], "events", "query", "--stream", "own", "-o", "jsonl")
	if !strings.Contains(own, "mine=1") || strings.Contains(own, "traceparent") {
		t.Errorf("an event with its own tracestate was changed: %s", own)
	}
	var failures []string
	for _, s := range received.Spans() {
		if strings.Contains(s.Text, "hush") {
			t.Errorf("a span has the message of an error: %s", s.Text)
		}
		if s.Failed && s.Name == "process prices" {
			failures = append(failures, s.Attributes["error.type"])
		}
	}
	if len(failures) != 1 || !strings.HasSuffix(failures[0], "Error") {
		t.Errorf("the handler's failures are %q, want one", failures)
	}
}

func TestPythonMakesSpans(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	pythonMakesSpans(t, tracesGuide)
}

func pythonMakesSpans(t *testing.T, page string) {
	installed, err := filepath.Abs("../bin/.otel/bin/python") // by 'make otel'
	must(t, err)
	pythons := runtimes(t, installed, "EDRI_TEST_PYTHONS", ".pyenv/versions/3.*/bin/python3")
	pythons = append(pythons, "python3")
	i := slices.IndexFunc(pythons, func(python string) bool {
		return exec.Command(python, "-c", "import opentelemetry.sdk.trace, opentelemetry.exporter.otlp.proto.http").Run() == nil
	})
	if i < 0 {
		t.Skip("needs a Python with opentelemetry-sdk and opentelemetry-exporter-otlp-proto-http: run 'make otel', or name it in EDRI_TEST_PYTHONS")
	}
	_, program := tracesPage(t, page, "python")
	worker := filepath.Join(t.TempDir(), "traced.py")
	must(t, os.WriteFile(worker, []byte(program), 0o600))
	tracesInSDK(t, pythonEnv(t), []string{pythons[i], worker}, []string{pythons[i], pythonSDK(t, "tests", "traced_client.py")})
}

func (sdk typeScriptSDK) makesSpans(t *testing.T) { sdk.makesSpansOn(t, tracesGuide) }

// The SDK is linked into the project, so it must find the API beside the program.
func (sdk typeScriptSDK) makesSpansOn(t *testing.T, page string) {
	dir := t.TempDir()
	skipUnless(t, "OpenTelemetry's packages", "npm", "install", "--prefix", dir, "--prefer-offline", "--no-audit", "--fetch-retries=0", "--ignore-scripts",
		"@opentelemetry/sdk-trace-node@2.12.2", "@opentelemetry/exporter-trace-otlp-proto@0.223.3")
	must(t, os.Symlink(string(sdk), filepath.Join(dir, "node_modules", "edri")))
	_, program := tracesPage(t, page, "js")
	worker, client := filepath.Join(dir, "traced.mjs"), filepath.Join(dir, "client.mjs")
	must(t, os.WriteFile(worker, []byte(program), 0o600))
	copySDKFile(t, filepath.Join(string(sdk), "test", "traced-client.mjs"), client)
	tracesInSDK(t, nil, []string{"node", worker}, []string{"node", client})
}
