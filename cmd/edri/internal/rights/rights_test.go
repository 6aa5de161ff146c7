package rights

import (
	"testing"

	"github.com/edri-io/edri/client"
)

func TestRightsOnWorkflowsCountForOneRunsOutput(t *testing.T) {
	t.Parallel()
	team := client.Identity{Grants: []client.Grant{{May: []string{"read"}, Names: map[string][]string{"workflows": {"red.*"}}}}}
	for want, q := range map[string]client.Query{"workflows red.*": {Stream: "output/r", HideOwn: true}, "": {StreamPrefix: "output/"}} {
		if got := Readable(team, q); got != want {
			t.Errorf("%+v: got %q, want %q", q, got, want)
		}
	}
}
