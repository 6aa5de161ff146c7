package harness

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/collector"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/internal/format/feature"
)

// PatientExport lets a program on a busy machine send its last spans.
var PatientExport = []string{"OTEL_BSP_EXPORT_TIMEOUT=60000", "OTEL_EXPORTER_OTLP_TIMEOUT=60000"}

func StartCollector(t *testing.T) *collector.Collector {
	t.Helper()
	received, err := collector.Start()
	Must(t, err)
	t.Cleanup(received.Close)
	return received
}

// StartTraced starts one node with variables, and waits until it takes the traces of runs.
func StartTraced(t *testing.T, env ...string) *cluster.Cluster {
	t.Helper()
	ctx := Within(t, time.Minute)
	c, err := cluster.Start(ctx, cluster.Config{Dir: t.TempDir(), Binaries: Binaries, Nodes: 1, Env: env})
	Must(t, err)
	t.Cleanup(func() { Must(t, c.Close()) })
	Must(t, c.WaitReady(ctx))
	ExpectLevel(t, ctx, c.Nodes(), feature.Newest)
	return c
}

// RunWith runs a program to its end, with more variables.
func RunWith(t *testing.T, env []string, words ...string) string {
	t.Helper()
	cmd := exec.CommandContext(Within(t, 2*time.Minute), words[0], words[1:]...)
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%q: %v\n%s", words, err, out)
	}
	return string(out)
}

func AppendWith(t *testing.T, c *cluster.Cluster, typ string, env ...string) string {
	t.Helper()
	return RunWith(t, env, c.Edri(), "--server", c.URLs()[0], "events", "append", "--source", "/shop", "--type", typ, "--stream", "s", "--data", "7")
}

// TracesPage returns the commands of a version of that page, and the text of its block in a language.
func TracesPage(t *testing.T, page, language string) (commands []string, program string) {
	t.Helper()
	chapters, err := guide.Read(page)
	Must(t, err)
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

// tracesInSDK runs the page's program as a worker, and then a client that has the names of the SDK's test.
func tracesInSDK(t *testing.T, env, worker, client []string) {
	received := StartCollector(t)
	c := StartTraced(t, slices.Concat(PatientExport, received.Env())...)
	env = slices.Concat(env, PatientExport, received.Env(), []string{"EDRI_URL=" + c.URLs()[0]})
	p := cluster.NewProcess("worker", filepath.Join(t.TempDir(), "log"), worker[0], env, worker[1:]...)
	Must(t, p.Start())
	defer func() {
		if t.Failed() {
			t.Logf("the worker's log:\n%s", Tail(p.LogPath))
		}
		Must(t, p.Kill())
	}()
	RunWith(t, env, client...)
	const step = " > run ship > step pack > execute pack > print label"
	_, err := received.Await(Within(t, time.Minute),
		"buy > send order.placed > commit", "buy > send order.placed > process packing", "buy > send order.placed"+step,
		"buy > start ship"+step, "buy > send", "buy > send",
		"buy > request price.ask > process prices", "buy > request price.ask > process prices > commit", "buy > request price.ask"+step)
	Must(t, err)
	own := RunWith(t, nil, c.Edri(), "--server", c.URLs()[0], "events", "query", "--stream", "own", "-o", "jsonl")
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

func PythonMakesSpans(t *testing.T, page string) {
	installed, err := filepath.Abs("../bin/.otel/bin/python") // by 'make otel'
	Must(t, err)
	pythons := Runtimes(t, installed, "EDRI_TEST_PYTHONS", ".pyenv/versions/3.*/bin/python3")
	pythons = append(pythons, "python3")
	i := slices.IndexFunc(pythons, func(python string) bool {
		return exec.Command(python, "-c", "import opentelemetry.sdk.trace, opentelemetry.exporter.otlp.proto.http").Run() == nil
	})
	if i < 0 {
		t.Skip("needs a Python with opentelemetry-sdk and opentelemetry-exporter-otlp-proto-http: run 'make otel', or name it in EDRI_TEST_PYTHONS")
	}
	_, program := TracesPage(t, page, "python")
	worker := filepath.Join(t.TempDir(), "traced.py")
	Must(t, os.WriteFile(worker, []byte(program), 0o600))
	tracesInSDK(t, PythonEnv(t), []string{pythons[i], worker}, []string{pythons[i], PythonSDK(t, "tests", "traced_client.py")})
}

// The SDK is linked into the project, so it must find the API beside the program.
func (sdk TypeScriptSDK) MakesSpansOn(t *testing.T, page string) {
	dir := t.TempDir()
	SkipUnless(t, "OpenTelemetry's packages", "npm", "install", "--prefix", dir, "--prefer-offline", "--no-audit", "--fetch-retries=0", "--ignore-scripts",
		"@opentelemetry/sdk-trace-node@2.12.2", "@opentelemetry/exporter-trace-otlp-proto@0.223.3")
	Must(t, os.Symlink(string(sdk), filepath.Join(dir, "node_modules", "edri")))
	_, program := TracesPage(t, page, "js")
	worker, client := filepath.Join(dir, "traced.mjs"), filepath.Join(dir, "client.mjs")
	Must(t, os.WriteFile(worker, []byte(program), 0o600))
	CopySDKFile(t, filepath.Join(string(sdk), "test", "traced-client.mjs"), client)
	tracesInSDK(t, nil, []string{"node", worker}, []string{"node", client})
}
