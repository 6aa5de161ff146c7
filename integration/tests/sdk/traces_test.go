package sdk_test

import (
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

func stopsWell(t *testing.T, c *cluster.Cluster) {
	t.Helper()
	if code, err := c.Nodes()[0].Terminate(harness.Within(t, time.Minute)); code != 0 || err != nil {
		t.Fatalf("the node ended with %d, %v", code, err)
	}
}

func TestBinariesObeyTheVariablesAndSendTheirLastSpans(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	received := harness.StartCollector(t)
	env := slices.Concat(harness.PatientExport, []string{"OTEL_EXPORTER_OTLP_ENDPOINT=" + received.URL, "OTEL_BSP_SCHEDULE_DELAY=3600000"})
	c := harness.StartTraced(t, append(env, "OTEL_EXPORTER_OTLP_PROTOCOL=grpc", "OTEL_SERVICE_NAME=node", "OTEL_EXPORTER_OTLP_HEADERS=key=7")...)
	harness.AppendWith(t, c, "kept", env...)
	harness.AppendWith(t, c, "unsampled", append(env, "OTEL_TRACES_SAMPLER=always_off")...)
	harness.AppendWith(t, c, "disabled", append(env, "OTEL_SDK_DISABLED=true")...)
	if out := harness.AppendWith(t, c, "json", append(env, "OTEL_EXPORTER_OTLP_PROTOCOL=http/json")...); !strings.Contains(out, "traces are off") {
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
	harness.Must(t, err)
	defer silent.Close()
	c := harness.StartTraced(t, "OTEL_EXPORTER_OTLP_ENDPOINT=http://"+silent.Addr().String(), "OTEL_EXPORTER_OTLP_TIMEOUT=3600000",
		"OTEL_BSP_EXPORT_TIMEOUT=0", "OTEL_BSP_MAX_QUEUE_SIZE=1", "OTEL_BSP_MAX_EXPORT_BATCH_SIZE=1")
	for range 4 { // more than the queue holds
		harness.AppendWith(t, c, "order.placed", harness.StartCollector(t).Env()...)
	}
	stopsWell(t, c)
	if log := string(harness.LogOf(t, c.Nodes()[0])); !strings.Contains(log, "the last spans were not exported") {
		t.Errorf("the node does not warn:\n%s", log)
	}
}

const tracesGuide = "../docs/operate/traces.md"

func TestCommandsOfTheTracesPageRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	received, s := harness.StartCollector(t), harness.NewShell(t)
	commands, _ := harness.TracesPage(t, tracesGuide, "")
	for i := range commands {
		commands[i] = strings.ReplaceAll(commands[i], "http://127.0.0.1:4318", received.URL)
	}
	if !strings.HasSuffix(commands[0], "ENDPOINT="+received.URL) {
		t.Fatalf("the first command must name the collector: %s", commands[0])
	}
	free, err := cluster.FreeAddresses(2)
	harness.Must(t, err)
	s.Env = slices.Concat(s.Env, harness.PatientExport, []string{"EDRI_LISTEN=" + free[0], "EDRI_RAFT_LISTEN=" + free[1], "EDRI_URL=" + free[0]})
	commands = slices.Insert(commands, 2, "curl -fs --retry 60 --retry-delay 1 --retry-all-errors $EDRI_URL/readyz")
	s.Run(t, append(commands, "kill $! && wait $!"))
	_, err = received.Await(harness.Within(t, time.Minute), "send order.placed > commit")
	harness.Must(t, err)
}

func TestPythonMakesSpans(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	harness.PythonMakesSpans(t, tracesGuide)
}

func makesSpans(t *testing.T, sdk harness.TypeScriptSDK) { sdk.MakesSpansOn(t, tracesGuide) }
