package spans_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/spans"
)

var (
	cause = spans.Context{Parent: "00-0123456789abcdef0123456789abcdef-1111111111111111-01", State: "old=1"}
	own   = spans.Context{Parent: "00-0123456789abcdef0123456789abcdef-2222222222222222-01"}
	span  = spans.Context{Parent: "00-0123456789abcdef0123456789abcdef-3333333333333333-00", State: "new=2"}
)

func message(t testing.TB, trace spans.Context, attributes int) *edriv1.CloudEvent {
	e := event.Event{ID: "1", Source: "/a", Type: "a", Data: []byte("data"), Extensions: map[string]event.Value{}}
	for i := range attributes {
		e.Extensions[fmt.Sprint("a", i)] = event.Integer(0)
	}
	trace.Set(&e)
	m := new(edriv1.CloudEvent)
	if err := proto.Unmarshal(event.AppendEvent(nil, &e), m); err != nil {
		t.Fatal(err)
	}
	return m
}

// commit has each operation that can carry a trace. Its first event and start have a trace of their own.
func commit(t testing.TB, events, inherited, start spans.Context) *edriv1.Commit {
	return &edriv1.Commit{Session: 7, Ops: []*edriv1.Op{
		{Op: &edriv1.Op_Append{Append: &edriv1.Append{Event: message(t, own, 0)}}},
		{Op: &edriv1.Op_StartRun{StartRun: &edriv1.StartRun{Id: "own", Traceparent: own.Parent}}},
		{Op: &edriv1.Op_Append{Append: &edriv1.Append{Expected: &edriv1.Append_Revision{}, Event: message(t, events, 3)}}},
		{Op: &edriv1.Op_Respond{Respond: &edriv1.Respond{Request: 4, Event: message(t, inherited, 0)}}},
		{Op: &edriv1.Op_PutKey{PutKey: &edriv1.PutKey{Key: "k"}}},
		{Op: &edriv1.Op_SendRequest{SendRequest: &edriv1.SendRequest{Event: message(t, events, 0)}}},
		{Op: &edriv1.Op_AppendLater{AppendLater: &edriv1.AppendLater{Event: message(t, events, 0)}}},
		{Op: &edriv1.Op_StartRun{StartRun: &edriv1.StartRun{Id: "r", Type: "w", Traceparent: start.Parent, Tracestate: start.State}}},
		{Op: &edriv1.Op_AdvanceRun{AdvanceRun: &edriv1.AdvanceRun{Traceparent: cause.Parent, Tracestate: cause.State}}},
	}}
}

func encode(t testing.TB, m proto.Message) []byte {
	b, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestCarryChangesOnlyMissingAndInheritedTraces(t *testing.T) {
	t.Parallel()
	var none spans.Context
	before := encode(t, commit(t, none, cause, none))
	given := slices.Clone(before)
	carried := spans.Carry(given, span, cause)
	got := new(edriv1.Commit)
	if err := proto.Unmarshal(carried, got); err != nil {
		t.Fatal(err)
	}
	if want := commit(t, span, span, span); !proto.Equal(got, want) || !bytes.Equal(given, before) {
		t.Errorf("got %v, want %v, and the given bytes as they were", got, want)
	}
	var traces []spans.Context
	for item := range spans.Items(carried) {
		traces = append(traces, item.Trace)
	}
	if want := []spans.Context{own, own, span, span, span, span, span, cause}; !slices.Equal(traces, want) {
		t.Errorf("Items found %v, want %v", traces, want)
	}
}

func TestAnEventWithItsOwnTraceStateStaysAsItIs(t *testing.T) {
	t.Parallel()
	state := map[string]event.Value{event.AttrTraceState: event.String("mine=1")}
	both := map[string]event.Value{event.AttrTraceState: event.String("mine=1"), event.AttrTraceParent: event.String(cause.Parent)}
	for _, attributes := range []map[string]event.Value{state, both} {
		e := event.Event{ID: "1", Source: "/a", Type: "a", Extensions: attributes}
		before := wire.AppendAppendOp(nil, "s", int64(event.ExpectAny), event.AppendEvent(nil, &e))
		for _, inherited := range []spans.Context{{}, cause} {
			if got := spans.Carry(before, span, inherited); !bytes.Equal(got, before) {
				t.Errorf("got %q, want %q", got, before)
			}
		}
		if span.Fill(&e); len(e.Extensions) != len(attributes) || e.Extensions[event.AttrTraceState].String() != "mine=1" {
			t.Errorf("Fill made %v of %v", e.Extensions, attributes)
		}
	}
}

func TestATraceIsLeftOutIfThereIsNoRoom(t *testing.T) {
	t.Parallel()
	full, large := message(t, spans.Context{}, event.MaxAttributes-1), message(t, spans.Context{}, 0)
	large.Data = &edriv1.CloudEvent_BinaryData{BinaryData: make([]byte, event.DefaultLimits().Commit-100)}
	for _, e := range []*edriv1.CloudEvent{full, large} {
		before := encode(t, &edriv1.Commit{Ops: []*edriv1.Op{{Op: &edriv1.Op_Append{Append: &edriv1.Append{Event: e}}}}})
		if !bytes.Equal(spans.Carry(before, span, spans.Context{}), before) {
			t.Errorf("an event of %d attributes in %d bytes got a trace", len(e.Attributes), len(before))
		}
	}
	if got := message(t, span, event.MaxAttributes-1); !proto.Equal(got, full) {
		t.Errorf("Set made %d attributes", len(got.Attributes))
	}
}

func TestInvalidContextsAreIgnored(t *testing.T) {
	t.Parallel()
	p := own.Parent
	for _, parent := range []string{"", p[:54], p + "-x", "ff" + p[2:], strings.ToUpper(p), p[:10] + "g" + p[11:], p[:36] + "0000000000000000-01", "01" + p[2:] + "x"} {
		if got := spans.Parse(parent, "a=b"); got != (spans.Context{}) {
			t.Errorf("%q gave %v", parent, got)
		}
	}
	for _, state := range []string{"a=\n", strings.Repeat("a", 513)} {
		if got := spans.Parse(p, state); got != own {
			t.Errorf("state %q gave %v", state, got)
		}
	}
}

func FuzzCarryIsDoneAfterOnePass(f *testing.F) {
	f.Add(encode(f, commit(f, spans.Context{}, cause, spans.Context{})))
	f.Add([]byte{7<<3 | 2, 2, 1<<3 | 2, 9})
	f.Fuzz(func(t *testing.T, b []byte) {
		once := spans.Carry(b, span, cause)
		if twice := spans.Carry(once, span, cause); !bytes.Equal(once, twice) {
			t.Errorf("got %x, then %x", once, twice)
		}
		for range spans.Items(b) {
		}
	})
}
