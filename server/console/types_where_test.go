package console

import (
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func TestASubscriptionWithAWhereTakesOnlySomeEventsOfAType(t *testing.T) {
	t.Parallel()
	row := newTypeRow(client.EventType{Name: "order.placed"}, []client.SubscriptionInfo{{}, {Subscription: event.Subscription{Where: "data.total > 1"}}})
	if !row.Readers[0].All || row.Readers[1].All {
		t.Errorf("got %+v, want that only the first takes all events", row.Readers)
	}
}
