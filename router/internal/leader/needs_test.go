package leader

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// appendTo appends an event to each stream.
func (h *hall) appendTo(streams ...string) {
	h.Helper()
	for _, stream := range streams {
		op := add(fmt.Sprint("e", h.Index))
		op.GetAppend().Stream = stream
		h.Must(op)
	}
}

// expectHolders lets the rules pass after a time, and compares what holds them then.
func (h *hall) expectHolders(after time.Duration, want string) {
	h.Helper()
	v := h.Core.View()
	due, err := v.DueRules(h.now+int64(after), func(*core.Rule) bool { return true })
	v.Close()
	if err != nil {
		h.Fatalf("due rules: %v", err)
	}
	h.Apply(core.PassRulesCommit(due, 0))
	v = h.Core.View()
	defer v.Close()
	holders, err := v.Holders(h.now + int64(after))
	if err != nil {
		h.Fatalf("holders: %v", err)
	}
	rules, _ := v.Rules()
	var got []string
	for _, r := range rules {
		text := fmt.Sprint(r.StreamPrefix, r.TypePrefix, " ", r.Through)
		for _, holder := range holders {
			if holder.StreamPrefix == r.StreamPrefix && holder.TypePrefix == r.TypePrefix {
				text += fmt.Sprintf(" %s %s at %d", holder.Kind, holder.Name, holder.Position)
			}
		}
		got = append(got, text)
	}
	if got := strings.Join(got, "; "); got != want {
		h.Errorf("got %q, want %q", got, want)
	}
}

func newRuledHall(t *testing.T) *hall {
	h := newHall(t)
	h.Apply(core.SetRuleCommit(core.Rule{StreamPrefix: "order/", Age: time.Second}, 0))
	h.Apply(core.SetRuleCommit(core.Rule{StreamPrefix: "visit/", Age: time.Second}, 0))
	return h
}

func TestADeadLetterHoldsOnlyTheRulesOfItsEvent(t *testing.T) {
	t.Parallel()
	h := newRuledHall(t)
	g := h.subscribe("s", &edriv1.SubscriptionConfig{StreamPrefix: "order/"})
	h.appendTo("visit/1", "order/1", "visit/2")
	h.advance(g, 0, 2, 2)
	h.Must(park("s", g, 2, "no")) // announced at 4
	h.expectHolders(time.Minute, "order/ 1 dead_letter s at 2; visit/ 4")
	h.Must(redriveOf("s", 2))
	h.expectHolders(time.Minute, "order/ 1 subscription s at 2; visit/ 4")
	h.Must(ack("s", g, 2))
	h.expectHolders(time.Minute, "order/ 4; visit/ 4")
}

func TestAnIdleSubscriptionHoldsOnlyEventsThatItSelects(t *testing.T) {
	t.Parallel()
	for name, config := range map[string]*edriv1.SubscriptionConfig{
		"stream": {Stream: "order/2"}, "prefix": {StreamPrefix: "order/2"},
		"filter without an index": {Filter: `{"suffix":{"id":"7"}}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newRuledHall(t)
			h.subscribe("s", config)
			h.appendTo("visit/1", "order/1", "visit/2", "order/2", "visit/3") // with the ids e4 to e8
			h.expectHolders(time.Minute, "order/ 3 subscription s at 4; visit/ 5")
			h.expectHolders(event.DefaultMaxHoldAge+time.Minute, "order/ 5; visit/ 5")
		})
	}
}

func TestPendingEventsAreHeldAfterTheFilterHasChanged(t *testing.T) {
	t.Parallel()
	h := newRuledHall(t)
	g := h.subscribe("s", nil)
	h.appendTo("order/1", "visit/1", "order/2")
	h.advance(g, 0, 2, 1, 2)
	h.Must(ack("s", g, 1))
	h.Must(update("s", &edriv1.SubscriptionConfig{Filter: `{"exact":{"type":"other"}}`}))
	h.expectHolders(time.Minute, "order/ 3; visit/ 1 subscription s at 2")
}

func TestARequestHoldsItsEventAndItsResponses(t *testing.T) {
	t.Parallel()
	h := newRuledHall(t)
	h.Apply(core.SetRuleCommit(core.Rule{StreamPrefix: "z/", Age: time.Second}, 0))
	h.Must(&edriv1.Op{Op: &edriv1.Op_SendRequest{SendRequest: &edriv1.SendRequest{Stream: "order/1", Event: wireEvent("q", "request"), Timeout: int64(time.Hour)}}})
	h.appendTo("visit/1", "z/1")
	h.Must(&edriv1.Op{Op: &edriv1.Op_Respond{Respond: &edriv1.Respond{Request: 1, Stream: "visit/2", Event: wireEvent("a", "response")}}})
	h.expectHolders(time.Minute, "order/ 0 request 1 at 1; visit/ 3 request 1 at 4; z/ 4")
}

// leftovers returns the operations that an erasure at the journal's end would propose.
func (h *hall) leftovers() []core.Leftover {
	h.Helper()
	v := h.Core.View()
	defer v.Close()
	list, err := v.Leftovers(v.Mark.Last + 1)
	if err != nil {
		h.Fatalf("leftovers: %v", err)
	}
	return list
}

func TestAnErasureEmptiesTheReasonsOfEventsThatAreGone(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	g := h.subscribe("s", nil)
	h.appendTo("gone", "gone", "stays", "stays")
	h.advance(g, 0, 4, 1, 2, 3, 4)
	h.Must(park("s", g, 1, "secret"))
	h.Must(nak("s", g, 2, "secret"))
	h.Must(park("s", g, 3, "public"))
	h.Must(nak("s", g, 4, "public"))
	h.Apply(core.PurgeCommit("gone", 3, 2, 0))
	h.Apply(core.FeatureCommit(feature.Floor, 0))
	before, list := h.state("s"), h.leftovers()
	for _, l := range append(list, list...) { // as two nodes propose them
		h.lead(l.Op, l.Body)
	}
	h.expectState("s", before)
	v := h.Core.View()
	it, rows := v.Scan(rows.Table, nil, nil, false), ""
	for it.Next() {
		rows += string(it.Value())
	}
	it.Close()
	v.Close()
	if strings.Contains(rows, "secret") || strings.Count(rows, "public") != 2 || h.leftovers() != nil {
		t.Errorf("the rows are %q, left over is %v", rows, h.leftovers())
	}
	h.Must(remove("s"))
	if got := h.leftovers(); len(got) != 1 || got[0].Op != 0 {
		t.Errorf("with rows of a deleted subscription: got %v, want a wait", got)
	}
	h.lead(ops.Sweep, routerop.EncodeSweep(g, routerop.MaxSweep))
	if got := h.leftovers(); got != nil {
		t.Errorf("after the sweep: got %v", got)
	}
}
