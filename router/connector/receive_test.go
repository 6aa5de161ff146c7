package connector

import (
	"slices"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/router/links"
)

func TestReceiveTakesOnlyTheOtherSidesNextBatch(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		site, hub := w.open("site", nil), w.open("hub", nil)
		site.link("hub", &edriv1.LinkConfig{Send: orders}, nil)
		w.cutLines(hub)
		via := func(clusters ...event.Epoch) (o []byte) {
			for _, id := range clusters {
				o = origin.Copy(nil, string(o), origin.Lineage{{Epoch: id}}, 1, 1)
			}
			return o
		}
		one := func(link string, epoch event.Epoch, from event.Position, route []byte) []byte {
			b := &batch{from: from, to: from + 1}
			b.add(from+1, 0, "order", route, event.AppendEvent(nil, &event.Event{ID: "copy", Source: "/s", Type: "order"}))
			return b.commit(link, epoch, "")
		}
		id, stranger := site.Epoch(), event.Epoch{9}
		good := one("site", id, 0, via(id))
		number, body := links.Encode(&links.Receive{Link: "site", Epoch: id})
		for _, c := range []struct {
			name   string
			commit []byte
			want   event.Code
		}{
			{"another link", one("none", id, 0, via(id)), event.CodeNotFound},
			{"another epoch", one("site", stranger, 0, via(id)), event.CodeEpochChanged},
			{"a later batch", one("site", id, 1, via(id)), event.CodeRevisionConflict},
			{"a route that ends elsewhere", one("site", id, 0, via(id, stranger)), event.CodeInvalid},
			{"a route through the destination", one("site", id, 0, via(hub.Epoch(), id)), event.CodeInvalid},
			{"a route that is too long", one("site", id, 0, via(slices.Repeat([]event.Epoch{id}, 9)...)), event.CodeCheckFailed},
			{"no way", one("site", id, 0, origin.Extend(nil, "", id, 1)), event.CodeCheckFailed},
			{"a second receive", wire.AppendOp(slices.Clone(good), int32(number), body, nil), event.CodeCheckFailed},
			{"operations for themselves", wire.AppendCommit(nil, &wire.CommitHead{Each: true}, good), event.CodeCheckFailed},
			{"the next batch", good, ""},
			{"the same again", good, event.CodeRevisionConflict},
		} {
			sealed, err := hub.seal(c.commit)
			if err == nil {
				err = must(core.DecodeResultError(hub.apply(sealed)))
			}
			if (err == nil) != (c.want == "") || err != nil && err.Code != c.want {
				t.Errorf("%s: %v, want %q", c.name, err, c.want)
			}
		}
		hub.put("order", 1) // has no origin
		hub.has("order", []string{"copy"})
	})
}
