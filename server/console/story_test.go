package console_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

func TestTheEventPageTellsTheStory(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	page := func(p event.Position) string { return fmt.Sprint("event?position=", p) }
	h.expect(h.get(page(h.append("other", "alone", "1"))), http.StatusOK, "No cause is known, and nothing has followed")

	effect := func(stream, id, typ, cause string) client.Op {
		return client.AppendOp(stream, event.ExpectAny, event.Event{ID: id, Source: "/test", Type: typ, Extensions: map[string]event.Value{
			event.AttrCorrelation: event.String("c"), event.AttrCausation: event.String(cause),
		}})
	}
	h.must(h.client.Subscribe(t.Context(), event.Subscription{Name: "mail", Stream: "b"}, managers.Start{Now: true}))
	_, err := h.client.Commit(t.Context(), effect("a", "1", "first", "none"), effect("b", "2", "<b>second</b>", "1"), effect("c", "3", "third", "2"))
	h.must(err)
	last := h.append("other", "alone", "1") - 1
	r := h.get(page(last - 1))
	h.expect(r, http.StatusOK, "first 0 <b>second</b> 0 third 0 subscription mail waiting")
	for _, part := range []string{page(last - 2), page(last), "subscription?name=mail", `aria-current="true"><span class="what"><b>&lt;b&gt;second`} {
		if !strings.Contains(r.Body, part) {
			t.Errorf("the story lacks %s", part)
		}
	}

	for batch := range 2 {
		var many []client.Op
		for i := range 600 {
			many = append(many, effect("c", fmt.Sprint("many ", batch, i), "fourth", "3"))
		}
		_, err = h.client.Commit(t.Context(), many...)
		h.must(err)
	}
	h.expect(h.get(page(last)), http.StatusOK, "203 more events are not shown")
}
