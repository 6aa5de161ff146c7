package workflow

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
)

func TestBegunRunsWithoutAWorkerStayInTheirVersion(t *testing.T) {
	t.Parallel()
	for want, v := range map[string]client.VersionUse{
		"2 runs of bill will not leave version 1 without a worker of that version\n": {Version: 1, Running: 3, Unbegun: 1},
		"": {Version: 1, Running: 3, Workers: 1},
	} {
		var got strings.Builder
		staying{}.explain(&got, &client.WorkflowVersions{Workflow: "bill", NewRuns: 2}, v)
		if got.String() != want {
			t.Errorf("%+v: got %q, want %q", v, &got, want)
		}
	}
}
