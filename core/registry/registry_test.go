package registry

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
)

const orders = `
set: shop
types:
  order.seen: {data: {type: object, required: [id]}}
  order.place: {kind: request, data: {type: object}, response: {type: integer}}
closed: [order.]
`

// add appends an event with JSON data.
func add(id, typ, kind, data string) *edriv1.Op {
	e := &edriv1.CloudEvent{
		Id: id, Source: "/shop", SpecVersion: "1.0", Type: typ, Data: &edriv1.CloudEvent_TextData{TextData: data},
		Attributes: map[string]*edriv1.CloudEvent_CloudEventAttributeValue{},
	}
	if kind != "" {
		e.Attributes[event.AttrKind] = &edriv1.CloudEvent_CloudEventAttributeValue{Attr: &edriv1.CloudEvent_CloudEventAttributeValue_CeString{CeString: kind}}
	}
	return &edriv1.Op{Op: &edriv1.Op_Append{Append: &edriv1.Append{Stream: "s", Event: e}}}
}

func TestEventsFitTheirTypes(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.types(orders)
	for range 2 {
		for i, c := range []struct{ typ, kind, data, want string }{
			{"order.seen", "", `{"id":1}`, ""},
			{"order.seen", "", `{}`, "/id is missing"},
			{"order.seen", "request", `{"id":1}`, "is a notification, this event is a request"},
			{"order.place", "request", `{}`, ""},
			{"order.place", "", `{}`, "is a request, this event is a notification"},
			{"order.place.response", "response", `7`, ""},
			{"order.place.response", "response", `"7"`, "must be"},
			{"order.seen.response", "response", `7`, "has no response"},
			{"order.moved", "", `{}`, "is not registered"},
			{"invoice.made", "", `[]`, ""},
		} {
			got := n.apply(n.sealed(add(strings.Repeat("x", i+1)+c.data, c.typ, c.kind, c.data)))
			if (got == nil) != (c.want == "") || got != nil && (got.Code != event.CodeInvalid || !strings.Contains(got.Message, c.want)) {
				t.Errorf("%s of kind %q with %s: %v, want %q", c.typ, c.kind, c.data, got, c.want)
			}
		}
		n.reopen()
	}
}

// What was accepted once gets its first answer, whatever the types say now. What was checked by
// earlier types is checked again.
func TestApplyUsesARefusalForNewEventsAlone(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	old := add("1", "order.seen", "", `{}`)
	if err := n.apply(n.sealed(old)); err != nil {
		t.Fatal(err)
	}
	onItsWay := n.sealed(add("2", "order.seen", "", `{}`))
	n.types(orders)
	if err := n.apply(onItsWay); err == nil || err.Code != event.CodeUnavailable {
		t.Errorf("a commit that was checked before: %v", err)
	}
	if err := n.apply(n.sealed(old)); err != nil {
		t.Errorf("a repeat: %v", err)
	}
	if err := n.apply(n.sealed(old, add("3", "order.seen", "", `{}`))); err == nil {
		t.Error("a new event beside a repeat is accepted")
	}
	if last := n.core.Meta().Mark.Last; last != 2 { // with that of the change
		t.Errorf("the journal has %d events", last)
	}
}

// An import sends many events at a time, each of which counts for itself.
func TestEachEventOfACommitIsRefusedForItself(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.types(orders)
	c := &edriv1.Commit{Each: true}
	for i := range 1000 {
		data := `{}`
		if i%3 == 0 {
			data = `{"id":1}`
		}
		c.Ops = append(c.Ops, add(fmt.Sprint(i), "order.seen", "", data))
	}
	before := n.core.Meta().Mark.Last
	sealed := n.sealedCommit(c)
	if err := n.apply(sealed); err != nil {
		t.Fatal(err)
	}
	if got := n.core.Meta().Mark.Last - before; got != 334 {
		t.Errorf("%d events are stored, want 334", got)
	}
}

func TestAPlanNamesTheBreaks(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for _, c := range []struct {
		name, file string
		before     func()
		want       string
	}{
		{"new", orders, nil, "order.place new; order.seen new; order.* closed"},
		{"the same", orders, nil, ""},
		{"wider", strings.Replace(orders, ", required: [id]", "", 1), nil, "order.seen changed"},
		{"narrower", orders, nil, "order.seen changed /data/required"},
		{"gone though it is closed", strings.Replace(orders, "  order.place: {kind: request, data: {type: object}, response: {type: integer}}\n", "", 1), nil,
			"order.place gone its events are refused"},
		{"open", strings.Replace(orders, "closed: [order.]", "", 1), nil, "order.place new; order.* open"},
		{"with an event that does not fit", "set: other\ntypes: {a: {data: {type: string}}}",
			func() { n.apply(n.sealed(add("a", "a", "", `7`))) }, "a new the event at position 7 would be refused"},
		{"closed with such an event", "set: third\nclosed: [b]",
			func() { n.apply(n.sealed(add("b", "b", "", `7`))) }, "b* closed the event at position 9 would be refused"},
		{"all gone", "set: shop", nil, "order.place gone; order.seen gone"},
	} {
		if c.before != nil {
			c.before()
		}
		p := n.types(c.file)
		var got []string
		for _, d := range p.Differences {
			got = append(got, strings.TrimSpace(d.Name+" "+d.Is+" "+strings.Join(d.Breaks, " ")))
		}
		if text := strings.Join(got, "; "); !strings.HasPrefix(text, c.want) || c.want == "" && text != "" {
			t.Errorf("%s: got %q, want %q", c.name, text, c.want)
		}
	}
}

func TestATypeBelongsToOneSet(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.types(orders)
	if _, err := n.plan("set: other\ntypes: {order.seen: {}}"); event.CodeOf(err) != event.CodeExists {
		t.Errorf("a type of another set: %v", err)
	}
	if _, err := n.plan("set: s\ntypes: {chat: {kind: tunnel}}"); err != nil {
		t.Errorf("a tunnel: %v", err)
	}
}

// Two people change the types at a time: the plan of the second was made for others.
func TestAPlanCountsForItsNumberAlone(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	first, err := n.plan(orders)
	if err != nil {
		t.Fatal(err)
	}
	n.types("set: other\ntypes: {a: {}}")
	if err := Apply(t.Context(), n, first.Change); event.CodeOf(err) != event.CodeCheckFailed {
		t.Errorf("a plan for earlier types: %v", err)
	}
}

func TestTheHistoryHasEachVersion(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.types("set: s\ntypes: {a: {data: {type: string}}}")
	n.types("set: s\ntypes: {a: {data: {type: [integer, string]}}}")
	n.types("set: s\ntypes: {b: {}}")
	v := n.core.View()
	defer v.Close()
	for at, want := range map[event.Position]string{1: `{"type":"string"}`, 2: `["integer","string"]`, 3: "", 0: ""} {
		got, err := TypeAt(v, "a", at)
		if !strings.Contains(string(got.Encoded), want) || (event.CodeOf(err) == event.CodeNotFound) != (want == "") {
			t.Errorf("at %d: %s, %v, want %q", at, got.Encoded, err, want)
		}
	}
}
