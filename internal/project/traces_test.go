package project_test

import (
	"os/exec"
	"strings"
	"testing"
)

func TestOnlyProgramsThatImportTracesLinkOpenTelemetry(t *testing.T) {
	t.Parallel()
	linked := func(packages ...string) string {
		out, err := exec.Command("go", append([]string{"list", "-deps"}, packages...)...).CombinedOutput()
		if err != nil {
			t.Fatalf("go list: %v: %s", err, out)
		}
		return string(out)
	}
	if list := linked(".", "./client", "./managers", "./workflows", "./gateway", "./server", "./workflows/workflowstest"); strings.Contains(list, "opentelemetry") {
		t.Errorf("a program without traces links OpenTelemetry:\n%s", list)
	}
	if list := linked("./cmd/edri", "./cmd/edri-server"); !strings.Contains(list, "go.opentelemetry.io/otel/sdk/trace\n") || strings.Contains(list, "google.golang.org/grpc") {
		t.Errorf("the binaries must link OpenTelemetry, and not gRPC's library:\n%s", list)
	}
}
