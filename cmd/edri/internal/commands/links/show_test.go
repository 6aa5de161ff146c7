package links

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
)

func TestTheListTellsOfAStalledLink(t *testing.T) {
	t.Parallel()
	for reason, want := range map[string]string{"": " -\n", "events wait": " stalled: events wait\n"} {
		var out strings.Builder
		a := &app.App{Stdout: &out, Output: output.Text}
		err := writeLinks(a, []client.Link{{Name: "hq", State: client.LinkConnected, Reason: reason}})
		if err != nil || !strings.HasSuffix(out.String(), want) {
			t.Errorf("got %q, %v, want the problem %q", out.String(), err, want)
		}
	}
}
