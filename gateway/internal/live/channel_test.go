package live

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
)

func TestChannelsSelectTheirEvents(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("k", 300)
	key := func(bucket, key string) event.Recorded {
		return event.Recorded{Stream: "kv/" + bucket, Event: event.Event{Subject: key}}
	}
	longKey := key("shop", "")
	longKey.Extensions = map[string]event.Value{"kvkey": event.String(long)}
	deleted := event.Recorded{Stream: "kv/shop", Event: event.Event{Type: "edri.kv.bucket.deleted"}}
	for name, tc := range map[string]struct {
		channel Channel
		yes, no []event.Recorded
	}{
		"stream": {Stream("order/1"),
			[]event.Recorded{{Stream: "order/1"}, {Stream: "order/1", Event: event.Event{Subject: "x"}}},
			[]event.Recorded{{Stream: "order/11"}, {Stream: "order"}, {Stream: "order/1/x"}}},
		"streams": {Streams("order/"),
			[]event.Recorded{{Stream: "order/1"}, {Stream: "order/1/x"}},
			[]event.Recorded{{Stream: "order"}, {Stream: "orders"}}},
		"all": {Streams(""), []event.Recorded{{Stream: "order"}, key("shop", "a"), deleted}, nil},
		"key": {Key("shop", "a"),
			[]event.Recorded{key("shop", "a"), deleted},
			[]event.Recorded{key("shop", "ab"), key("shop", "A"), key("shops", "a"), {Stream: "order", Event: event.Event{Subject: "a"}}}},
		"long key":     {Key("shop", long), []event.Recorded{longKey}, []event.Recorded{key("shop", long[1:])}},
		"keys":         {Keys("shop", "a/"), []event.Recorded{key("shop", "a/1"), deleted}, []event.Recorded{key("shop", "a")}},
		"whole bucket": {Keys("shop", ""), []event.Recorded{key("shop", "a"), longKey, deleted}, []event.Recorded{key("shopping", "a")}},
		"its stream":   {Stream("kv/shop"), []event.Recorded{key("shop", "a"), deleted}, []event.Recorded{key("shopping", "a")}},
	} {
		h := newHub(Config{})
		w := &item[int]{}
		h.index.add(w, []Channel{tc.channel})
		check := func(e event.Recorded, want bool) {
			path := pathOf(&e)
			if got := tc.channel.selects(path); got != want {
				t.Errorf("%s: selects %q: %v, want %v", name, path, got, want)
			}
			w.stale.Store(false)
			if h.index.tell(&entry{path: path}); w.stale.Load() != want {
				t.Errorf("%s: the index tells of %q: %v, want %v", name, path, !want, want)
			}
		}
		for _, e := range tc.yes {
			check(e, true)
		}
		for _, e := range tc.no {
			check(e, false)
		}
		h.index.remove(w, []Channel{tc.channel})
		if len(h.index.watchers) > 0 || len(h.index.lengths) > 0 {
			t.Errorf("%s: something is left in the index", name)
		}
	}
}

func TestChannelsOfOneKindHaveOneSource(t *testing.T) {
	t.Parallel()
	for want, channels := range map[string][]Channel{
		"order/":  {Stream("order/1"), Stream("order/1/x"), Streams("order/"), Streams("order/1")},
		"orders":  {Stream("orders"), Streams("orders")},
		"kv/shop": {Key("shop", "a/b"), Keys("shop", ""), Keys("shop", "a/"), Stream("kv/shop")},
		"run/":    {Stream("run/abc")},
		"":        {Streams("")},
	} {
		for _, c := range channels {
			if got := c.source(); got != want {
				t.Errorf("%q: got source %q, want %q", c.path, got, want)
			}
		}
	}
}

// One client must not end the tail of all others.
func TestImpossibleStreamsAreNotFollowed(t *testing.T) {
	t.Parallel()
	s := newSite(t, Config{})
	for _, name := range []string{strings.Repeat("x", 5000), "a%00b", "%ff"} {
		r := follow(t, s.url+"/?stream="+name, "")
		r.beginning()
	}
	r := follow(t, s.url+"/?stream=orders", "")
	r.beginning()
	s.append("orders", 1, 3)
	r.wantNumbers(1, 3)
}
