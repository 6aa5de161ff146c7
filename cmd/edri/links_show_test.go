package main

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
)

func TestTheListTellsOfAStalledLink(t *testing.T) {
	t.Parallel()
	for reason, want := range map[string]string{"": " -\n", "events wait": " stalled: events wait\n"} {
		var out strings.Builder
		a := app{stdout: &out, output: outputText}
		err := a.writeLinks([]client.Link{{Name: "hq", State: client.LinkConnected, Reason: reason}})
		if err != nil || !strings.HasSuffix(out.String(), want) {
			t.Errorf("got %q, %v, want the problem %q", out.String(), err, want)
		}
	}
}
