package console_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestASearchByActorFindsHitsThatAreFarApart(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	writer := h.as("writer")
	old := writer.append("a", "old.one", "1")
	many := make([]client.Op, 1000)
	for range 20 {
		for i := range many {
			many[i] = client.AppendOp("b", event.ExpectAny, event.Event{Source: "/test", Type: "other"})
		}
		_, err := h.client.Commit(t.Context(), many...)
		h.must(err)
	}
	writer.append("a", "new.one", "1")
	first := h.send(http.MethodGet, "events?actor=token/writer&rounds=100", nil)
	if strings.Contains(first.Body, "new.one") { // else the machine is busy, and the page has timed out
		h.expect(first, http.StatusOK, "At least 1 event", "Searching…", fmt.Sprintf("Positions %d to", old+2))
	}
	h.expectRows(h.get("events?actor=token/writer&rounds=100"), countPattern+`|\w+\.one`, "2 events By new.one old.one")
	h.expect(h.get(fmt.Sprintf("events?actor=token/writer&to=%d", old+1)), http.StatusOK, "old.one")
	h.expectRows(h.get("events?actor=token/writer&order=oldest&rounds=100"), `\w+\.one`, "old.one new.one")
	h.expect(h.get("events?actor=token/writer&stream=a"), http.StatusOK, "new.one")
	h.expect(h.get(fmt.Sprintf("events?actor=token/nobody&to=%d", old+1)), http.StatusOK, "No event matches")
}
