package console_test

import (
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

func TestThePageOfASubscriptionShowsItsLosses(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	_, err := h.client.CreateSubscription(t.Context(), event.Subscription{Name: "mail", Stream: "people"}, managers.Start{Now: true})
	h.must(err)
	_, err = h.client.Append(t.Context(), "people", event.ExpectAny, event.Event{ID: "1", Source: "/s", Type: "greeted"})
	h.must(err)
	_, err = h.client.PurgeStreams(t.Context(), "people")
	h.must(err)
	h.await("subscription?name=mail", "a purge deleted 1 event")
	h.await("subscription?name=mail", "edri losses dismiss subscription mail")
}
