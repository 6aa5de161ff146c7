package leader

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/machinetest"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/machine"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/token"
	"github.com/edri-io/edri/router/internal/views"
)

// witness is a machine that keeps its notes, or passes them on to another observer.
type witness struct {
	*machine.Machine
	notes []any
	first func(note any)
	also  func(index uint64, notes []any)
}

// StateMachine implements core.Machine.
func (w *witness) StateMachine() core.StateMachine {
	s := w.Machine.StateMachine()
	s.Observe = w.observe
	s.Foresee = func(note any) {
		if w.first != nil {
			w.first(note)
		}
	}
	return s
}

func (w *witness) observe(index uint64, notes []any) {
	if w.also != nil {
		w.also(index, notes)
		return
	}
	w.notes = append(w.notes, notes...)
}

// hall is a core with the machine and its timers.
type hall struct {
	*machinetest.Node
	witness *witness
	now     int64
	events  int // that were appended by publish
}

var testEpoch = event.Epoch{1}

func newHall(t testing.TB) *hall {
	t.Helper()
	h := openHall(t, t.TempDir())
	t.Cleanup(func() { _ = h.Core.Close() })
	return h
}

func openHall(t machinetest.T, dir string) *hall { t.Helper(); return openHallIn(t, dir, testEpoch) }

func openHallIn(t machinetest.T, dir string, epoch event.Epoch) *hall {
	t.Helper()
	table := timers.New()
	w := &witness{Machine: machine.NewMachine(table)}
	h := &hall{witness: w, now: 1000}
	h.Node = machinetest.Open(t, dir, epoch, func() int64 { return h.now }, table, w)
	h.Apply(core.LeadCommit("n1", epoch, 0))
	return h
}

// lead executes an operation of the leader.
func (h *hall) lead(op uint32, body []byte) {
	h.Helper()
	if r := h.Apply(machinetest.LeaderCommit(op, body)); r.Error != nil {
		h.Fatalf("operation %d: %v", op, r.Error)
	}
}

// pass lets time go by and fires the due timers.
func (h *hall) pass(d time.Duration) {
	h.Helper()
	h.now += int64(d)
	for range 3 { // timers that are set while firing fire in the next entry
		h.lead(16, []byte{8, 100})
	}
}

// publish appends so many events.
func (h *hall) publish(n int) {
	h.Helper()
	for range n {
		h.events++
		h.Must(add(fmt.Sprint("event ", h.events)))
	}
}

func add(id string) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_Append{Append: &edriv1.Append{Event: wireEvent(id, "")}}}
}

func wireEvent(id, kind string) *edriv1.CloudEvent {
	e := &edriv1.CloudEvent{Id: id, Source: "tests", SpecVersion: "1.0", Type: "test"}
	if kind != "" {
		e.Attributes = map[string]*edriv1.CloudEvent_CloudEventAttributeValue{
			event.AttrKind: {Attr: &edriv1.CloudEvent_CloudEventAttributeValue_CeString{CeString: kind}},
		}
	}
	return e
}

// create creates a subscription; without a start it begins now.
func create(name string, config *edriv1.SubscriptionConfig, start *edriv1.Start) *edriv1.Op {
	start = cmp.Or(start, atNow())
	return &edriv1.Op{Op: &edriv1.Op_CreateSubscription{CreateSubscription: &edriv1.CreateSubscription{Name: name, Config: config, Start: start}}}
}

func update(name string, config *edriv1.SubscriptionConfig) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_UpdateSubscription{UpdateSubscription: &edriv1.UpdateSubscription{Name: name, Config: config}}}
}

func remove(name string) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_DeleteSubscription{DeleteSubscription: &edriv1.DeleteSubscription{Name: name}}}
}

func pauseOf(name string, paused bool, note string) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_PauseSubscription{PauseSubscription: &edriv1.PauseSubscription{Name: name, Paused: paused, Note: note}}}
}

func seekTo(name string, start *edriv1.Start) *edriv1.Op {
	start = cmp.Or(start, atNow())
	return &edriv1.Op{Op: &edriv1.Op_SeekSubscription{SeekSubscription: &edriv1.SeekSubscription{Name: name, Start: start}}}
}

func redriveOf(name string, positions ...uint64) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_Redrive{Redrive: &edriv1.Redrive{Subscription: name, Positions: positions}}}
}

func atNow() *edriv1.Start { return &edriv1.Start{Start: &edriv1.Start_Now{Now: true}} }

func atFirst() *edriv1.Start { return &edriv1.Start{Start: &edriv1.Start_First{First: true}} }

func atPosition(p uint64) *edriv1.Start {
	return &edriv1.Start{Start: &edriv1.Start_Position{Position: p}}
}

func settleOf(name string, generation, position uint64, verb edriv1.Settle_Verb) *edriv1.Settle {
	return &edriv1.Settle{
		Subscription: name, Position: position, Verb: verb,
		Token: token.Token{Generation: generation, Attempt: 0, Position: event.Position(position), Term: 1, Lease: 7}.AppendTo(nil),
	}
}

func opOf(s *edriv1.Settle) *edriv1.Op { return &edriv1.Op{Op: &edriv1.Op_Settle{Settle: s}} }

func ack(name string, generation, position uint64) *edriv1.Op {
	return opOf(settleOf(name, generation, position, edriv1.Settle_ACK))
}

func nak(name string, generation, position uint64, reason string) *edriv1.Op {
	s := settleOf(name, generation, position, edriv1.Settle_NAK)
	s.Reason = reason
	return opOf(s)
}

func nakFor(name string, generation, position uint64, delay time.Duration) *edriv1.Op {
	s := settleOf(name, generation, position, edriv1.Settle_NAK)
	s.Delay = proto.Int64(int64(delay))
	return opOf(s)
}

func park(name string, generation, position uint64, reason string) *edriv1.Op {
	s := settleOf(name, generation, position, edriv1.Settle_PARK)
	s.Reason = reason
	return opOf(s)
}

// subscribe creates a subscription from the first event on and returns its generation.
func (h *hall) subscribe(name string, config *edriv1.SubscriptionConfig) uint64 {
	h.Helper()
	return h.Must(create(name, config, atFirst())).GetSubscriptionChanged().GetGeneration()
}

// advance moves a cursor and lets events be pending.
func (h *hall) advance(generation uint64, from, to event.Position, positions ...event.Position) {
	h.Helper()
	h.lead(ops.Advance, routerop.EncodeAdvance(generation, from, to, positions, nil))
}

func (h *hall) fails(generation uint64, how int, reason string, positions ...event.Position) {
	h.Helper()
	h.lead(ops.Fail, routerop.EncodeFail(generation, positions, reason, how))
}

// told returns the notes since the last call.
func (h *hall) told() string {
	var list []string
	for _, n := range h.witness.notes {
		list = append(list, strings.TrimPrefix(fmt.Sprintf("%T%v", n, n), "note."))
	}
	h.witness.notes = nil
	return strings.Join(list, " ")
}

// state renders a subscription: "cursor 5; 2 3(1 fails, until 9); dead 4".
func (h *hall) state(name string) string {
	h.Helper()
	v := h.Core.View()
	defer v.Close()
	s, ok, err := views.SubscriptionOf(v, name)
	if err != nil {
		h.Fatalf("read subscription: %v", err)
	}
	if !ok {
		return "none"
	}
	text := fmt.Sprint("cursor ", s.Cursor, ";")
	for p, err := range views.PendingOf(v, s.Generation) {
		if err != nil {
			h.Fatalf("read pending: %v", err)
		}
		text += fmt.Sprint(" ", p.Position)
		switch {
		case p.Due != 0:
			text += fmt.Sprintf("(%d until %d)", p.Attempts, p.Due-h.now)
		case p.Attempts != 0:
			text += fmt.Sprintf("(%d)", p.Attempts)
		}
	}
	letters, _, err := views.DeadOf(v, s.ID, 0, 1000)
	if err != nil {
		h.Fatalf("read dead letters: %v", err)
	}
	text += ";"
	for _, d := range letters {
		text += fmt.Sprintf(" %d(%d)", d.Position, len(d.Attempts))
	}
	return text
}

func (h *hall) expectState(name, want string) {
	h.Helper()
	if got := h.state(name); got != want {
		h.Errorf("%s is %q, want %q", name, got, want)
	}
}

// code returns the code of a result's error, with its details.
func code(r *edriv1.CommitResult) string {
	if r.Error == nil {
		return ""
	}
	text := r.Error.Code
	if r.Error.Position != 0 {
		text += fmt.Sprint(" by ", r.Error.Position)
	}
	return text
}

// data returns the data of the event at a position.
func (h *hall) data(p event.Position) string {
	h.Helper()
	v := h.Core.View()
	defer v.Close()
	r, err := v.Journal().Get(p)
	if err != nil {
		h.Fatalf("read %d: %v", p, err)
	}
	head, err := event.ScanHeader(r.Event)
	if err != nil {
		h.Fatalf("read %d: %v", p, err)
	}
	return fmt.Sprintf("%s %s %s %s", r.Stream, head.Type, head.Subject, head.Data)
}

// rows counts the rows of a kind.
func (h *hall) rows(kind byte) int {
	h.Helper()
	v := h.Core.View()
	defer v.Close()
	it := v.Scan(rows.Table, []byte{kind}, []byte{kind + 1}, false)
	defer it.Close()
	n := 0
	for it.Next() {
		n++
	}
	if err := it.Err(); err != nil {
		h.Fatalf("scan: %v", err)
	}
	return n
}

// timers returns how many timers wait.
func (h *hall) timers() int {
	h.Helper()
	v := h.Core.View()
	defer v.Close()
	it := v.Scan("timers", nil, nil, false)
	defer it.Close()
	n := 0
	for it.Next() {
		n++
	}
	return n
}

// retain lets retention end the events before a position that it can, and returns the first
// that is left.
func (h *hall) retain(first event.Position) event.Position {
	h.Helper()
	h.Apply(core.RetainCommit(first, 0))
	return h.Core.Meta().Mark.First
}

func positionsUpTo(from, to event.Position) []event.Position {
	var list []event.Position
	for p := from + 1; p <= to; p++ {
		list = append(list, p)
	}
	return slices.Clip(list)
}
