package client_test

import (
	"fmt"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/servertest"
)

// Who looks for events in the history himself needs no window, and is told where he has
// to look further.
func TestAProducerMayKeepEventsUniqueInTheWholeHistory(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, map[string]string{"dedup-window": "2"})}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var ops []client.Op
	var want []event.Fingerprint
	for i := range 5 {
		e := event.Event{ID: fmt.Sprint(i), Source: "/s", Type: "t", DataContentType: "application/json", Data: []byte("[1, 2]")}
		ops, want = append(ops, client.AppendOp("a", event.ExpectAny, e)), append(want, e.Fingerprint())
	}
	if _, err := c.Commit(t.Context(), ops...); err != nil {
		t.Fatal(err)
	}
	r, err := c.Retention(t.Context(), client.Linearizable)
	if err != nil || r.Window != 2 || r.Last != 5 {
		t.Errorf("got %+v, %v", r, err)
	}
	known := 0
	for f, err := range c.Fingerprints(t.Context(), client.Query{To: 3}) {
		if err != nil {
			t.Fatal(err)
		}
		if int(f.Position) != known+1 || string(f.Stream) != "a" || f.Fingerprint != want[known] {
			t.Errorf("event %d: got %+v, want %x", known, f, want[known])
		}
		known++
	}
	if known != 3 {
		t.Errorf("got %d events, want 3", known)
	}
	for _, searched := range []event.Position{2, 3} {
		p, err := c.Producer(t.Context(), "p")
		if err != nil {
			t.Fatal(err)
		}
		pending, err := p.CommitSearched(t.Context(), searched, p.Last()+1, p.Last()+2, true, ops[3:])
		if err != nil {
			t.Fatal(err)
		}
		result, err := pending.Wait(t.Context())
		if searched == 2 && event.CodeOf(err) != event.CodeCompacted {
			t.Errorf("searched up to 2: got %+v, %v", result, err)
		}
		if searched == 3 && (err != nil || !result.Results[0].Duplicate || !result.Results[1].Duplicate) {
			t.Errorf("searched up to 3: got %+v, %v", result, err)
		}
		p.Close()
	}
}
