package main

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/workflows"
)

// loopScript continues as new as often as its input says, and then sleeps.
var loopScript = workflows.Define("fulfil", 2, func(ctx workflows.Context, left int) (int, error) {
	if left > 0 {
		return 0, workflows.ContinueAsNew(left - 1)
	}
	return 0, workflows.Sleep(ctx, time.Hour)
})

// fulfilNext is a program that has dropped the version of the scripts' runs.
var fulfilNext = workflows.Define("fulfil", 3, func(workflows.Context, int) (int, error) { return 0, nil })

// countVersions is the only procedure of a node that counts the runs of each version, but fails to list them.
func countVersions(context.Context, *connect.Request[edriv1.ListVersionsRequest]) (*connect.Response[edriv1.ListVersionsResponse], error) {
	bill := &edriv1.WorkflowVersions{Name: "bill", NewRuns: 2, Versions: []*edriv1.VersionUse{{Version: 1, Workers: 1, Running: 3}}}
	return connect.NewResponse(&edriv1.ListVersionsResponse{Workflows: []*edriv1.WorkflowVersions{bill}}), nil
}

func TestVersionsAreListedEvenIfTheirRunsCannotBeExamined(t *testing.T) {
	t.Parallel()
	handler := http.NewServeMux()
	handler.Handle(rpcnames.WorkflowsListVersionsProcedure, connect.NewUnaryHandler(rpcnames.WorkflowsListVersionsProcedure, countVersions))
	node := httptest.NewUnstartedServer(handler)
	node.Config.Protocols = new(http.Protocols)
	node.Config.Protocols.SetUnencryptedHTTP2(true)
	node.Start()
	defer node.Close()
	var stdout, stderr strings.Builder
	code := run(t.Context(), []string{"workflow", "versions", "--server", node.URL}, func(string) (string, bool) { return "", false }, nil, &stdout, &stderr)
	if code != 0 || !strings.Contains(stdout.String(), "bill") || !strings.Contains(stderr.String(), "cannot tell if all runs of bill will leave version 1") {
		t.Errorf("got exit code %d, %q and %q", code, &stdout, &stderr)
	}
}
