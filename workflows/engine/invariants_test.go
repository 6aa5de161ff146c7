package engine

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/machinetest"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/apply"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// census has the machine's rows, to check them against internal/rows/doc.go.
type census struct {
	machinetest.T
	view *core.View
	rows map[string][]byte
	runs map[uint64]*rows.Run
	// byRun are the keys of the runs' waits and updates, by kind and number.
	byRun map[string][]string
	// want are the rows that the runs and each other make necessary.
	want map[string]bool
	// timers are those of the table, by row: BE8 due, BE8 number.
	timers map[string][]byte
}

// invariants checks all that internal/apply/doc.go says of the rows, and that none is left over.
func invariants(t machinetest.T, v *core.View) {
	t.Helper()
	c := &census{T: t, view: v, rows: map[string][]byte{}, runs: map[uint64]*rows.Run{}, byRun: map[string][]string{}, want: map[string]bool{}, timers: map[string][]byte{}}
	c.read()
	for _, r := range c.runs {
		c.run(r)
	}
	c.ids()
	c.ended()
	c.pairs()
	c.carries()
	c.waits()
	c.queues()
	c.pins()
	c.runEvents()
	c.tableOfTimers()
	for key := range c.rows {
		if !c.want[key] && key[0] != rows.KindDefinition && key[0] != rows.KindNewRuns && key[0] != rows.KindBulk && key[0] != rows.KindForgotten && key[0] != rows.KindAnswers && key[0] != rows.KindDeleted {
			t.Errorf("a row is left over: %c %x", key[0], key[1:])
		}
	}
	for key := range c.want {
		if c.rows[key] == nil {
			t.Errorf("a row is missing: %c %x", key[0], key[1:])
		}
	}
}

func (c *census) read() {
	c.Helper()
	it := c.view.Scan(rows.Table, nil, nil, false)
	for it.Next() {
		c.rows[string(it.Key())] = append([]byte{}, it.Value()...)
	}
	it.Close()
	for key := range c.rows {
		if len(key) > 9 && (key[0] == rows.KindLook || isHeld(key) || strings.IndexByte("tqvcuFP", key[0]) >= 0) {
			c.byRun[key[:9]] = append(c.byRun[key[:9]], key)
		}
	}
	for key, row := range c.rows {
		if key[0] != rows.KindRun {
			continue
		}
		r, err := rows.ParseRun(rows.LastNumber([]byte(key)), bytes.Clone(row))
		if err != nil {
			c.Fatalf("run %x: %v", key, err)
		}
		c.runs[r.Number] = r
	}
	it = c.view.Scan("timers", nil, nil, false)
	defer it.Close()
	for it.Next() {
		size, n := binary.Uvarint(it.Value())
		if owner := string(it.Value()[n : n+int(size)]); owner == rows.Table {
			c.timers[string(it.Key())] = bytes.Clone(it.Value()[n+int(size):])
		}
	}
}

func isHeld(key string) bool { return key[0] == rows.KindEntry && len(key) > 17 }

// of returns the keys of a kind and a run, in no order.
func (c *census) of(kind byte, number uint64) []string {
	return c.byRun[string(rows.NumberKey(kind, number))]
}

// need says that rows are as they should be there.
func (c *census) need(keys ...[]byte) {
	for _, key := range keys {
		c.want[string(key)] = true
	}
}

func (c *census) run(r *rows.Run) {
	c.Helper()
	c.need(rows.NumberKey(rows.KindRun, r.Number), rows.IndexKey(rows.FieldStatus, r.Status.String(), r.Number), rows.IndexKey(rows.FieldType, string(r.Type), r.Number))
	var events uint64
	var last event.Revision
	for _, h := range r.History {
		if h.From <= last || h.To < h.From {
			c.Errorf("%s: history is %v", r.Name(), r.History)
		}
		events, last = events+uint64(h.To-h.From)+1, h.To
	}
	if events != r.Events {
		c.Errorf("%s: history %v has %d events, the row says %d", r.Name(), r.History, events, r.Events)
	}
	c.inbox(r)
	c.unfinished(r)
	c.unreadSignals(r)
	ended := r.Status != rows.StatusRunning
	failing := c.of(rows.KindFailing, r.Number)
	if r.Marked(rows.MarkFailing) != (len(failing) > 0) || ended && len(failing) > 0 {
		c.Errorf("%s: marks are %b with %d failing steps", r.Name(), r.Marks, len(failing))
	}
	for _, key := range failing {
		c.need([]byte(key))
	}
	if r.Marked(rows.MarkFree) && !r.Marked(rows.MarkUnbegun) || r.Marked(rows.MarkUnbegun) && r.Nonce != 0 {
		c.Errorf("%s: marks are %b at advance %d", r.Name(), r.Marks, r.Advance)
	}
	if !ended && r.First != r.Number {
		key := rows.NumberKey(rows.KindChain, r.First)
		c.need(key)
		if got := c.rows[string(key)]; !bytes.Equal(got, binary.BigEndian.AppendUint64(nil, r.Number)) {
			c.Errorf("the last run of the chain of %d is %x, want %d", r.First, got, r.Number)
		}
	}
	if ended != (r.Ended != 0) || ended && r.Open != 0 || ended && r.Unread() || ended && r.Flags&(rows.FlagBusy|rows.FlagPaused|rows.FlagDelayed|rows.FlagReady) != 0 {
		c.Errorf("%s: status %s, ended %d, open %d, unread %v, flags %b", r.Name(), r.Status, r.Ended, r.Open, r.Unread(), r.Flags)
	}
	ready := !ended && !r.Is(rows.FlagDelayed) && (r.Is(rows.FlagBusy) || r.Unread())
	if ready != r.Is(rows.FlagReady) {
		c.Errorf("%s: ready is %v, flags are %b, unread %v", r.Name(), ready, r.Flags, r.Unread())
	}
	if ready {
		c.need(rows.NumberKey(rows.KindReady, r.Number))
	}
	if row := c.rows[string(rows.NumberKey(rows.KindDetails, r.Number))]; row != nil {
		c.need(rows.NumberKey(rows.KindDetails, r.Number))
		d, err := rows.ParseDetails(row)
		if err != nil {
			c.Fatalf("details of %s: %v", r.Name(), err)
		}
		for name, v := range d.Attributes {
			c.need(rows.IndexKey(name, v, r.Number))
		}
	}
	if c.rows[string(rows.NumberKey(rows.KindOutcome, r.Number))] != nil && ended {
		c.need(rows.NumberKey(rows.KindOutcome, r.Number))
	}
	var updates, answers uint64
	chain := r.First
	if key := rows.NumberKey(rows.KindOldChain, r.Number); r.Marked(rows.MarkOldChain) {
		c.need(key)
		chain = rows.LastNumber(c.rows[string(key)])
	}
	for _, key := range c.of(rows.KindUpdate, r.Number) {
		u, err := rows.ParseUpdate(c.rows[key])
		if err != nil {
			c.Fatalf("update of %s: %v", r.Name(), err)
		}
		if ended && !u.Done && r.Status != rows.StatusContinued {
			c.Errorf("%s has ended, and its update %q has no answer", r.Name(), key[9:])
		}
		c.need([]byte(key))
		if left := apply.AnsweredKey(chain, []byte(key[9:])); u.Done && r.Status == rows.StatusContinued && c.rows[string(left)] != nil && rows.LastNumber(c.rows[string(left)]) == r.Number {
			c.need(left)
		}
		updates++
		answers += uint64(len(u.Result) + len(u.Failure))
	}
	if !r.Uncounted && (updates != r.Updates || answers != r.Answers) {
		c.Errorf("%s: has %d updates with answers of %d bytes, the row says %d of %d", r.Name(), updates, answers, r.Updates, r.Answers)
	}
	c.opened(r, ended)
}

func (c *census) inbox(r *rows.Run) {
	c.Helper()
	var mail, size uint64
	first := r.Read + 1
	if r.Is(rows.FlagUpdated) && r.Status == rows.StatusRunning {
		first = 1 // some may be deferred
	}
	for n := first; n <= r.Last; n++ {
		key := rows.PairKey(rows.KindEntry, r.Number, n)
		if e, err := rows.ParseEntry(c.rows[string(key)]); n > r.Read || err == nil && string(e.Kind) == run.KindUpdate {
			c.need(key)
		}
		if c.rows[string(key)] == nil {
			continue
		}
		e, err := rows.ParseEntry(c.rows[string(key)])
		if err != nil {
			c.Fatalf("entry %d of %s: %v", n, r.Name(), err)
		}
		if len(e.Data) > event.MaxDataBytes {
			c.Errorf("entry %d of %s has %d bytes, and can never be consumed", n, r.Name(), len(e.Data))
		}
		if e.Mail && !e.Carried {
			mail, size = mail+1, size+uint64(len(e.Data))
		}
	}
	held := c.of(rows.KindEntry, r.Number)
	for _, key := range held {
		c.need([]byte(key))
		if e, _ := rows.ParseEntry(c.rows[key]); e.Mail {
			mail, size = mail+1, size+uint64(len(e.Data))
		}
	}
	if r.Marked(rows.MarkHolding) != (len(held) > 0) {
		c.Errorf("%s: marks are %b with %d held inputs", r.Name(), r.Marks, len(held))
	}
	if len(held) > 0 && len(c.of(rows.KindLook, r.Number)) == 0 && !(r.Marked(rows.MarkNewEvent) && r.Is(rows.FlagReady)) {
		c.Errorf("%s: neither a search nor a worker will release its inputs", r.Name())
	}
	if mail != r.Mail || size != r.MailBytes {
		c.Errorf("%s: has %d signals and updates of %d bytes, the row says %d of %d", r.Name(), mail, size, r.Mail, r.MailBytes)
	}
}

// opened checks the waits of a run.
func (c *census) opened(r *rows.Run, ended bool) {
	c.Helper()
	var open uint64
	for _, kind := range []byte{rows.KindTimer, rows.KindRequest, rows.KindAwait, rows.KindChild, rows.KindStepClaim} {
		for _, key := range c.of(kind, r.Number) {
			if rows.LastNumber([]byte(key)) == 0 {
				continue
			}
			open++
			if !ended {
				c.need([]byte(key))
			}
		}
	}
	if !ended && open != r.Open {
		c.Errorf("%s: waits for %d, the row says %d", r.Name(), open, r.Open)
	}
	own := c.rows[string(rows.PairKey(rows.KindTimer, r.Number, 0))]
	if own != nil {
		c.need(rows.PairKey(rows.KindTimer, r.Number, 0))
	}
	if (ended || r.Is(rows.FlagDelayed) && !r.Queued()) && own == nil {
		c.Errorf("%s: has no timer of its own", r.Name())
	}
}

// ids checks which runs of an id are found, and by which rows.
func (c *census) ids() {
	c.Helper()
	last := map[string]uint64{}
	for _, r := range c.runs {
		last[string(r.ID)] = max(last[string(r.ID)], r.Number)
	}
	for _, r := range c.runs {
		if last[string(r.ID)] != r.Number {
			c.need(rows.TextKey(rows.KindOlder, r.ID, r.Number))
			continue
		}
		key := rows.NameKey(rows.KindID, r.ID)
		c.need(key)
		if got := c.rows[string(key)]; !bytes.Equal(got, binary.BigEndian.AppendUint64(nil, r.Number)) {
			c.Errorf("the last run of %s is %x, want %d", r.ID, got, r.Number)
		}
	}
}

func (c *census) ended() {
	c.Helper()
	counts := map[string]uint64{}
	for _, r := range c.runs {
		if r.Status != rows.StatusRunning {
			c.need(rows.EndedKey(r))
			counts[string(r.Type)]++
		}
	}
	for typ, n := range counts {
		key := rows.NameKey(rows.KindEndedCount, []byte(typ))
		c.need(key)
		if got := c.rows[string(key)]; !bytes.Equal(got, binary.BigEndian.AppendUint64(nil, n)) {
			c.Errorf("%x runs of %s have ended, want %d", got, typ, n)
		}
	}
}

// pairs checks requests and children, which have a row on both sides.
func (c *census) pairs() {
	c.Helper()
	for key, row := range c.rows {
		switch key[0] {
		case rows.KindCall:
			if c.runs[binary.BigEndian.Uint64([]byte(key[1:9]))] != nil {
				c.need([]byte(key))
			}
		case rows.KindRequest:
			position, _, err := rows.ParsePair(row, "")
			if err != nil {
				c.Fatalf("%v", err)
			}
			back := rows.NumberKey(rows.KindPosition, position)
			c.need(back)
			if got := c.rows[string(back)]; string(got) != key[1:] {
				c.Errorf("the request at %d is that of %x, want %x", position, got, key[1:])
			}
		case rows.KindChild:
			number, _, err := rows.ParsePair(row, "")
			if err != nil {
				c.Fatalf("%v", err)
			}
			parent := binary.BigEndian.Uint64([]byte(key[1:9]))
			child := c.runs[number]
			if r := c.runs[parent]; r == nil || r.Status != rows.StatusRunning {
				c.need([]byte(key)) // to be closed
				c.closing(parent)
				continue
			}
			if child == nil || child.Status != rows.StatusRunning || child.Parent != parent || child.Seq != rows.LastNumber([]byte(key)) {
				c.Errorf("run %d has the child %d, which is %+v", parent, number, child)
			}
		}
	}
}

// carries checks the signals that went ahead of the ends of runs: their run has not ended, or a
// timer removes them.
func (c *census) carries() {
	c.Helper()
	for key, row := range c.rows {
		if key[0] != rows.KindCarry {
			continue
		}
		got, err := rows.ParseCarry(row)
		if err != nil {
			c.Fatalf("%v", err)
		}
		var bytes uint64
		for n := range got.Signals {
			key := rows.PairKey(rows.KindEntry, got.Heir, n+1)
			c.need(key)
			e, err := rows.ParseEntry(c.rows[string(key)])
			if err != nil || !e.Mail || !e.Carried || string(e.Kind) != run.KindSignal {
				c.Errorf("entry %d of the run %d to come: %+v, %v", n+1, got.Heir, e, err)
			}
			bytes += uint64(len(e.Data))
		}
		if r := c.runs[rows.LastNumber([]byte(key))]; r == nil || r.Status != rows.StatusRunning || c.runs[got.Heir] != nil || bytes != got.Bytes {
			c.Errorf("of run %x %d bytes went ahead, the row says %+v", key[1:], bytes, got)
		}
		c.need([]byte(key))
	}
	for _, payload := range c.timers {
		if payload[0] != runtimers.Void {
			continue
		}
		number := binary.BigEndian.Uint64(payload[1:9])
		if c.runs[number] != nil {
			c.Errorf("the inbox of run %d is to be removed, which is there", number)
		}
		for key := range c.rows {
			if key[0] == rows.KindEntry && binary.BigEndian.Uint64([]byte(key[1:9])) == number {
				c.need([]byte(key))
			}
		}
	}
}

// closing checks that the children of a run which has ended will be closed.
func (c *census) closing(parent uint64) {
	c.Helper()
	for _, payload := range c.timers {
		if string(payload) == string(runtimers.Close)+string(rows.Pair(parent, 0)) {
			return
		}
	}
	c.Errorf("run %d has ended, and nothing closes its children", parent)
}

func (c *census) waits() {
	c.Helper()
	late := map[string]int{} // by position
	for _, payload := range c.timers {
		if payload[0] == runtimers.Match || payload[0] == runtimers.Stamped {
			b := wire.ReadRow(payload[1:])
			prefix, _, _ := b.Text(), b.Text(), b.Text()
			key := waits.LateKey(prefix)
			late[string(key)]++
		}
	}
	for key, row := range c.rows {
		switch key[0] {
		case rows.KindLate:
			c.need([]byte(key))
			if c.view.Feature < feature.IndexedWaits && late[key]*8 != len(row) {
				c.Errorf("%q has %d late events, and %d timers", key, len(row)/8, late[key])
			}
			delete(late, key)
		}
	}
	if c.view.Feature < feature.IndexedWaits && len(late) > 0 {
		c.Errorf("timers deliver events that are not late: %q", late)
	}
	wants := map[string]uint64{}
	all := uint64(0)
	for key, row := range c.rows {
		if key[0] != rows.KindAwait {
			continue
		}
		c.need(row)
		typ, name, _, ok := waits.SplitWaiter(row)
		if !ok || string(row[len(row)-16:]) != key[1:] {
			c.Errorf("the wait %x is found by %x", key, row)
			continue
		}
		wants[string(waits.WantedKey([]byte(typ), name))]++
		all++
		look := append([]byte{rows.KindLook}, key[1:]...)
		a, err := waits.ParseAwaited(c.rows[string(row)])
		if err != nil || a.Back != (c.rows[string(look)] != nil) {
			c.Errorf("the wait %x is for events from before: %v, %v", key, a.Back, err)
		}
		if a.Back {
			c.need(look)
		}
	}
	if all > 0 {
		wants[string(rune(rows.KindWants))] = all
	}
	for key, n := range wants {
		c.need([]byte(key))
		if got := c.rows[key]; !bytes.Equal(got, binary.BigEndian.AppendUint64(nil, n)) {
			c.Errorf("%q counts %x, want %d", key, got, n)
		}
	}
}

// pins checks that each run's history is pinned from its first event, and nothing else but backlogs and due families.
func (c *census) pins() {
	c.Helper()
	want := map[string]bool{}
	for _, r := range c.runs {
		want[fmt.Sprintf("%d %x", r.Pin, rows.NumberKey(rows.KindRun, r.Number))] = true
		b, err := waits.ParseBacklog(c.rows[string(waits.BacklogKey(r))], nil)
		if err != nil {
			c.Fatalf("backlog: %v", err)
		}
		if !b.IsEmpty() {
			c.need(waits.BacklogKey(r))
		}
		if b.Held != 0 && r.Status == rows.StatusRunning {
			want[fmt.Sprintf("%d %x", b.Held, waits.BacklogKey(r))] = true
		}
	}
	for key, row := range c.rows {
		if key[0] == rows.KindDeleted && key[1] == 1 {
			r := wire.ReadRow(row)
			r.Version(rows.Version)
			want[fmt.Sprintf("%d %x%x", rows.LastNumber([]byte(key)), key[:1], r.Text())] = true
		}
	}
	for pin, err := range c.view.Pins(rows.Table, core.Pin{}, math.MaxUint64) {
		if err != nil {
			c.Fatalf("pins: %v", err)
		}
		key := fmt.Sprintf("%d %x", pin.Position, pin.Name)
		if !want[key] {
			c.Errorf("a pin is left over: %s", key)
		}
		delete(want, key)
	}
	for key := range want {
		c.Errorf("a pin is missing: %s", key)
	}
}

// tableOfTimers checks that the table has the timers of the rows 't', and none else of runs.
func (c *census) tableOfTimers() {
	c.Helper()
	of := map[string]bool{}
	for key, row := range c.rows {
		if key[0] != rows.KindTimer {
			continue
		}
		of[string(row)] = true
		payload := c.timers[string(row)]
		r := c.runs[binary.BigEndian.Uint64([]byte(key[1:9]))]
		if r == nil {
			continue // told already
		}
		kind := byte(runtimers.Step)
		switch {
		case rows.LastNumber([]byte(key)) != 0:
		case r.Status != rows.StatusRunning:
			kind = runtimers.Forget
		case r.Is(rows.FlagDelayed):
			kind = runtimers.Delay
		default:
			kind = runtimers.Timeout
		}
		if string(payload) != string(rune(kind))+key[1:] {
			c.Errorf("%s: the timer %x is %q in the table, want %c", r.Name(), key, payload, kind)
		}
	}
	for timer, payload := range c.timers {
		if bytes.IndexByte([]byte{runtimers.Close, runtimers.Match, runtimers.Stamped, runtimers.Void, runtimers.Queue, runtimers.Key, runtimers.DropKeys, runtimers.Wake}, payload[0]) < 0 && !of[timer] {
			c.Errorf("a timer is left over: %q", payload)
		}
	}
}
