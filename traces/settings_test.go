package traces

import (
	"context"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	otlp "go.opentelemetry.io/proto/otlp/trace/v1"

	"github.com/edri-io/edri/integration/collector"
)

// environment takes pairs with spaces between them. A name that begins with _ is one of the exporter's.
func environment(pairs string) variables {
	values := map[string]string{}
	for pair := range strings.FieldsSeq(pairs) {
		name, value, _ := strings.Cut(pair, "=")
		if name[0] == '_' {
			name = "OTEL_EXPORTER_OTLP" + name
		}
		values[name] = value
	}
	return func(name string) string { return values[name] }
}

// These settings are only read. Nothing is sent.
func TestVariablesSayWhereSpansGo(t *testing.T) {
	t.Parallel()
	const at = "_ENDPOINT=http://127.0.0.1:4318 "
	for pairs, want := range map[string]string{
		"":                                    "off",
		"OTEL_SERVICE_NAME=shop _HEADERS=a=b": "off",
		at + "OTEL_SDK_DISABLED=TRUE":         "off",
		at + "OTEL_TRACES_EXPORTER=none":      "off",
		at + "OTEL_SDK_DISABLED=false":        "http://127.0.0.1:4318/v1/traces",
		"_ENDPOINT=https://127.0.0.1/otlp/":   "https://127.0.0.1/otlp/v1/traces",

		at + "_TRACES_ENDPOINT=http://127.0.0.1:1/own":           "http://127.0.0.1:1/own",
		"_ENDPOINT=127.0.0.1:4317 _PROTOCOL=grpc":                "https://127.0.0.1:4317/opentelemetry.",
		"_ENDPOINT=127.0.0.1:4317 _PROTOCOL=grpc _INSECURE=true": "http://127.0.0.1:4317/opentelemetry.",

		"OTEL_TRACES_EXPORTER=otlp":        "there is no default collector",
		at + "OTEL_TRACES_EXPORTER=zipkin": `OTEL_TRACES_EXPORTER is "zipkin"`,
		at + "_PROTOCOL=http/json":         "OTEL_EXPORTER_OTLP_PROTOCOL is",
		"_ENDPOINT=secret@127.0.0.1:4318":  "OTEL_EXPORTER_OTLP_ENDPOINT is no URL",
		at + "_TRACES_HEADERS=secret":      "OTEL_EXPORTER_OTLP_TRACES_HEADERS is invalid",
		at + "_TIMEOUT=10s":                "OTEL_EXPORTER_OTLP_TIMEOUT is",
		at + "_COMPRESSION=zstd":           "OTEL_EXPORTER_OTLP_COMPRESSION is",
		at + "_CLIENT_KEY=missing.pem":     "read OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE",
	} {
		got := "off"
		if s, err := readSettings(environment(pairs)); err != nil {
			got = err.Error()
		} else if s != nil {
			got = s.url.String()
		}
		if !strings.HasPrefix(got, want) || strings.Contains(got, "secret") {
			t.Errorf("%s: got %s, want %s", pairs, got, want)
		}
	}
}

func TestTheExportTimeoutSetsTheWaitForTheLastSpans(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]time.Duration{"": 2 * time.Second, "0": 2 * time.Second, "1m": 2 * time.Second, "60000": time.Minute} {
		s, err := readSettings(environment("_ENDPOINT=http://127.0.0.1:4318 OTEL_BSP_EXPORT_TIMEOUT=" + value))
		if err != nil {
			t.Fatal(err)
		}
		if s.flushTime != want {
			t.Errorf("%q: got %v, want %v", value, s.flushTime, want)
		}
	}
}

func upload(t *testing.T, pairs string) error {
	t.Helper()
	s, err := readSettings(environment(pairs + " _TIMEOUT=60000"))
	if err != nil {
		t.Fatal(err)
	}
	u := newUploader(s)
	defer u.Stop(context.Background())
	return u.UploadTraces(t.Context(), []*otlp.ResourceSpans{{ScopeSpans: []*otlp.ScopeSpans{{Spans: []*otlp.Span{{Name: "one"}}}}}})
}

func TestBothProtocolsCarrySpansAndHeaders(t *testing.T) {
	t.Parallel()
	for _, options := range []string{"", "_COMPRESSION=gzip", "_PROTOCOL=grpc", "_PROTOCOL=grpc _COMPRESSION=gzip"} {
		c, err := collector.Start()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		if err := upload(t, "_ENDPOINT="+c.URL+" _HEADERS=authorization=Basic%20a+b==,team=7 "+options); err != nil {
			t.Fatalf("%s: %v", options, err)
		}
		got := c.Spans()
		if len(got) != 1 || got[0].Name != "one" || got[0].Header.Get("Authorization") != "Basic a+b==" || got[0].Header.Get("Team") != "7" ||
			strings.Contains(options, "grpc") != strings.HasPrefix(got[0].Header.Get("Content-Type"), "application/grpc") {
			t.Errorf("%s: got %+v", options, got)
		}
	}
}

func TestABusyCollectorIsAskedAgainAndARefusalIsFinal(t *testing.T) {
	t.Parallel()
	var calls atomic.Int32
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader([]int{503, 200, 401, 200}[calls.Add(1)-1])
	}))
	defer s.Close()
	authority := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(authority, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	pairs := "_ENDPOINT=" + s.URL + "/secret _CERTIFICATE=" + authority
	if err := upload(t, pairs); err != nil || calls.Load() != 2 {
		t.Errorf("got %v after %d calls, want success after 2", err, calls.Load())
	}
	if err := upload(t, pairs); err == nil || !strings.Contains(err.Error(), "401") || strings.Contains(err.Error(), "secret") {
		t.Errorf("got %v, want 401 without the path", err)
	}
}
