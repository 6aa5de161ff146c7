package cluster

import (
	"bytes"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

func TestTheStatusHasNoZerosInPlaceOfHiddenFigures(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	a := &app.App{Stdout: &out, Output: output.Text}
	hidden := client.Status{NodeID: "n1.x", Role: "leader", Ready: true, FeatureLevel: 3, Members: []client.Member{{ServerID: "n1.x", Voter: true}}}
	if err := writeStatus(a, []explain.Node{{URL: "http://127.0.0.1:1", Status: hidden}, {URL: "http://127.0.0.1:2", Err: event.Errorf(event.CodeUnavailable, "no route")}}, nil); err != nil {
		t.Fatal(err)
	}
	want := `NODE  URL                 ROLE    READY
n1.x  http://127.0.0.1:1  leader  yes
      http://127.0.0.1:2          no answer: unavailable: no route

To see more, you need a role that may read the cluster's status.
`
	if out.String() != want {
		t.Errorf("got\n%s, want\n%s", out.String(), want)
	}
}

func TestANewLeaderSaysWhenTheKilledLeaderLastAnswered(t *testing.T) {
	t.Parallel()
	pulse := client.Pulse{Known: true, Age: 12 * time.Second}
	for _, c := range []struct {
		member client.Member
		want   string
	}{
		{client.Member{Silent: -1, Pulse: pulse}, "12s ago"},
		{client.Member{Silent: time.Hour, Pulse: pulse}, "12s ago"}, // The new leader also led an hour ago.
		{client.Member{Silent: 11 * time.Second, Pulse: pulse}, "11s ago"},
		{client.Member{Silent: -1}, "unknown"},
	} {
		if got := answeredText(client.Status{Role: "leader"}, c.member); got != c.want {
			t.Errorf("silent for %v: got %q, want %q", c.member.Silent, got, c.want)
		}
	}
}

func TestTheStatusNamesTheHoldersThatAnyNodeKnows(t *testing.T) {
	t.Parallel()
	free := client.Status{FeatureLevel: 7}
	held := client.Status{FeatureLevel: 7, FeatureLevelHeldBy: []string{"n2.x", "n3.x"}}
	want := "\nThe feature level is held at 7 by n2.x, n3.x (setting hold-feature-level).\n"
	if got := holdText([]explain.Node{{Status: free}, {Status: held}, {Status: held}}); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := holdText([]explain.Node{{Status: free}}); got != "" {
		t.Errorf("without a hold: got %q", got)
	}
	if got := levelText(held); got != "7, held" {
		t.Errorf("the column LEVEL has %q", got)
	}
}
