package output

import (
	"bytes"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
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
	if err := WriteEvent(&out, e); err != nil {
		t.Fatal(err)
	}
	if got := strings.Contains(out.String(), text); got != want {
		t.Errorf("the event has %q: %v, want %v:\n%s", text, got, want, out.String())
	}
}
