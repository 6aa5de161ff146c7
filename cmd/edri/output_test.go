package main

import (
	"bytes"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/ui/explain"
)

func TestAnEventTellsWhoAppendedItAndWhy(t *testing.T) {
	t.Parallel()
	e := event.Recorded{Event: event.Event{ID: "1", Source: "/billing", Type: "invoice.made"}, Position: 8, Revision: 1, Stream: "invoices"}
	for want, is := range map[string]bool{"actor": false, "cause": false} {
		checkShown(t, &e, want, is)
	}
	e.Actor, e.Cause = "client/billing", 7
	for want, is := range map[string]bool{"actor      client/billing\n": true, "cause      7\n": true} {
		checkShown(t, &e, want, is)
	}
}

func checkShown(t *testing.T, e *event.Recorded, text string, want bool) {
	t.Helper()
	var out bytes.Buffer
	if err := writeEvent(&out, e); err != nil {
		t.Fatal(err)
	}
	if got := strings.Contains(out.String(), text); got != want {
		t.Errorf("the event has %q: %v, want %v:\n%s", text, got, want, out.String())
	}
}

func TestTheStatusHasNoZerosInPlaceOfHiddenFigures(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	a := app{stdout: &out, output: outputText}
	hidden := client.Status{NodeID: "n1.x", Role: "leader", Ready: true, FeatureLevel: 3, Members: []client.Member{{ServerID: "n1.x", Voter: true}}}
	if err := a.writeStatus([]explain.Node{{URL: "http://127.0.0.1:1", Status: hidden}, {URL: "http://127.0.0.1:2", Err: event.Errorf(event.CodeUnavailable, "no route")}}, nil); err != nil {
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
