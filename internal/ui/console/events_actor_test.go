package console_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func TestASearchByActorGoesBackPageByPage(t *testing.T) {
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
	h.expect(h.get("events?actor=token/writer"), http.StatusOK, "new.one", fmt.Sprintf("No other event of this actor is found back to position %d.", old+2), "Next page")
	h.expect(h.get(fmt.Sprintf("events?actor=token/writer&to=%d", old+1)), http.StatusOK, "old.one")
	oldest := h.get("events?actor=token/writer&order=oldest")
	h.expect(oldest, http.StatusOK, "old.one", "up to position 20,000.")
	h.expect(h.follow(oldest, "Next page"), http.StatusOK, "1 event", "new.one")
	h.expect(h.get("events?actor=token/writer&stream=a"), http.StatusOK, "new.one")
	h.expect(h.get(fmt.Sprintf("events?actor=token/nobody&to=%d", old+1)), http.StatusOK, "No event matches")
}
