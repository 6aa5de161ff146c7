package types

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

func TestAFilterSelectsAllSomeOrNoEventsOfAType(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][2]bool{
		`{}`:                                             {true, true},
		`{"exact":{"type":"a.b"}}`:                       {true, true},
		`{"suffix":{"type":".c"}}`:                       {false, false},
		`{"exact":{"source":"/x"}}`:                      {true, false},
		`{"not":{"prefix":{"type":"a."}}}`:               {false, false},
		`{"not":{"exact":{"type":"a.b","source":"/x"}}}`: {true, false},
		`{"any":[{"exact":{"type":"c"}},{"prefix":{"type":"a"}}]}`:       {true, true},
		`{"all":[{"exact":{"source":"/x"}},{"exact":{"type":"other"}}]}`: {false, false},
	} {
		f, err := event.ParseFilter([]byte(text))
		if may, must := selectsType(&f, "a.b"); err != nil || [2]bool{may, must} != want {
			t.Errorf("%s: got %v and %v, want %v (%v)", text, may, must, want, err)
		}
	}
}
