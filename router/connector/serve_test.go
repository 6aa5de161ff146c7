package connector

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/router/links"
)

// noDefine has all rights but define, as the role link has.
type noDefine struct{}

func (noDefine) Everything() bool         { return false }
func (noDefine) Allows(r core.Right) bool { return r.Verb != core.Define }

// visitor is a dialling side whose calls a test makes by hand.
type visitor struct {
	hub    *cluster
	caller consensus.Caller
	id     event.Epoch
	config *edriv1.LinkConfig
}

func newVisitor(hub *cluster, name string, config *edriv1.LinkConfig) *visitor {
	grants := func() (consensus.Grants, uint64) { return noDefine{}, 0 }
	config.As = name
	return &visitor{hub, consensus.Caller{Grants: grants}, event.Epoch{0: name[0]}, config}
}

func (v *visitor) greet(join bool, cursor uint64, report *edriv1.LinkFlow) {
	epoch := v.hub.Epoch()
	must(v.hub.leads().Greet(v.hub.world.ctx, v.caller, &edriv1.LinkGreeting{
		Lineage: origin.Lineage{{Epoch: v.id}}.Append(nil), Id: 1, Epoch: epoch[:], Join: join, Cursor: &cursor,
		Link: &edriv1.Link{Name: "hub", Config: v.config, Sent: report},
	}))
}

func (v *visitor) row() *links.Link { return must(v.hub.leads().row(v.config.As)) }

// push commits an order for each origin.
func (v *visitor) push(stream string, origins ...[]byte) (err error) {
	b := &batch{from: v.row().Cursor}
	b.to = b.from
	for _, o := range origins {
		b.to++
		b.add(b.to, 0, stream, o, event.AppendEvent(nil, &event.Event{ID: b.to.String(), Source: "/v", Type: "order"}))
	}
	v.hub.leads().Push(v.hub.world.ctx, v.caller, v.config.As, v.id[:], b.message(false), func(failed error) { err = failed })
	return err
}

func (v *visitor) origin(before []byte, link uint64, position event.Position) []byte {
	return origin.Copy(nil, string(before), origin.Lineage{{Epoch: v.id}}, link, position)
}

func TestTheOtherSideCannotHoldEventsForEver(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		hub := w.open("hub", nil)
		v := newVisitor(hub, "site", &edriv1.LinkConfig{Receive: orders, MaxHoldAge: math.MaxInt64, MaxHoldBytes: math.MaxInt64})
		v.greet(true, 0, nil)
		if age, bytes := v.row().Config.Hold(); age != event.DefaultMaxHoldAge || bytes != event.DefaultMaxHoldBytes {
			t.Errorf("without the right to define, the hold is %v and %d bytes", age, bytes)
		}
		v.caller.Grants = nil
		if v.greet(false, 0, nil); v.row().Config.MaxHoldAge != math.MaxInt64 {
			t.Errorf("with the right to define, the hold is %v", v.row().Config.MaxHoldAge)
		}

		v.config.MaxHoldAge = int64(time.Minute)
		v.greet(false, 0, nil)
		hub.apply(core.SettingCommit(core.SettingRetentionAge, uint64(time.Second), 0))
		hub.put("order", 3)
		time.Sleep(time.Minute + 2*lookEvery)
		for cursor, join := range []bool{true, false} {
			if v.greet(join, uint64(cursor), nil); v.row().Pin != 4 {
				t.Errorf("a greeting with join %v has moved the pin back to %d", join, v.row().Pin)
			}
		}
	})
}

func TestTheOtherSideCannotWriteReservedStreams(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		v := newVisitor(w.open("hub", nil), "site", &edriv1.LinkConfig{Send: orders})
		for _, c := range [][2]string{{"", "kv/b"}, {"k", "v/b"}, {"", "run/1"}, {"edri", "/audit"}, {"", ""}} {
			v.config.Prefix = c[0]
			v.greet(true, 0, nil)
			if err := v.push(c[1], v.origin(nil, 1, 1)); !isRefusal(err) {
				t.Errorf("prefix and stream %q: %v", c, err)
			}
		}
		v.hub.has("order")
	})
}

func TestASiteCannotMoveTheMarkOfAnotherSite(t *testing.T) {
	aroundASwitch(t, func(t *testing.T, berlin, _, hub, rome *cluster) {
		v := newVisitor(hub, "site", &edriv1.LinkConfig{Send: orders})
		v.greet(true, 0, nil)
		asBerlin := origin.Copy(nil, "", origin.Lineage{{Epoch: berlin.Epoch()}}, must(berlin.leads().row("hub")).Number(), 1000)
		if err := v.push("order", append(asBerlin, v.id[:]...)); err != nil {
			t.Fatal(err)
		}
		rome.has("order", []string{"1"}, berlin.send("order", 1))
	})
}

func TestTheMarksOfALinkAreBoundedAndGoWithIt(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		v := newVisitor(w.open("hub", nil), "site", &edriv1.LinkConfig{Send: orders})
		rows := func() (n int) {
			view := v.hub.View()
			defer view.Close()
			it := view.Scan("links", nil, nil, false)
			defer it.Close()
			for it.Next() {
				n++
			}
			return n
		}
		v.greet(true, 0, nil)
		const batches, ways = 5, 900
		for i := range batches {
			var origins [][]byte
			for j := range ways {
				origins = append(origins, v.origin(nil, uint64(i*ways+j), 1))
			}
			if err := v.push("order", origins...); err != nil {
				t.Fatal(err)
			}
		}
		if _, copies := v.hub.events("order"); len(copies) != batches*ways || rows() > ways {
			t.Errorf("%d copies have left %d rows", len(copies), rows())
		}
		if err := v.hub.leads().Delete(w.ctx, consensus.Caller{}, "site"); err != nil || rows() > 0 {
			t.Errorf("the deleted link leaves %d rows: %v", rows(), err)
		}
	})
}

func TestTheOtherSidesReportIsShortAndPrintable(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		v := newVisitor(w.open("hub", nil), "site", &edriv1.LinkConfig{Send: orders})
		text := "\x1b[2J" + strings.Repeat("x", 1<<20)
		v.greet(true, 0, &edriv1.LinkFlow{Refused: &edriv1.LinkRefusal{Position: 1, Source: text, Id: text, Type: text, Reason: text}})
		m := v.hub.status("site")
		r := m.Received.Refused
		if all := m.Reason + r.Source + r.Id + r.Type + r.Reason; len(all) > 8*links.MaxReasonBytes || strings.Contains(all, "\x1b") {
			t.Errorf("the status has %d bytes: %.40q", len(all), r.Reason)
		}
	})
}

func TestANodeThatIsCutOffStopsServingALink(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		v := newVisitor(w.open("hub", nil), "site", &edriv1.LinkConfig{Receive: orders})
		v.greet(true, 0, nil)
		ended := make(chan error, 1)
		w.running.Go(func() {
			pull := &edriv1.LinkPull{Name: "site", Epoch: v.id[:]}
			ended <- v.hub.leads().Pull(w.ctx, v.caller, pull, func(*edriv1.LinkBatch) error { return nil })
		})
		if time.Sleep(3 * contactWithin); len(ended) > 0 {
			t.Fatalf("an idle call has ended: %v", <-ended)
		}
		v.hub.cutOff.Store(true)
		if time.Sleep(3 * contactWithin); len(ended) == 0 || event.CodeOf(<-ended) != event.CodeUnavailable {
			t.Error("the call has not ended with unavailable")
		}
	})
}
