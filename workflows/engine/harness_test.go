package engine

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/coretest"
	"github.com/edri-io/edri/core/machinetest"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/cron"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

var testEpoch = event.Epoch{1}

// plant is a core with the machine, and the cluster of one that its leader sees.
type plant struct {
	*machinetest.Node
	engine *Engine

	alarmed sync.Mutex
	alarms  map[string]string // texts by subject
}

// start2026 is where the clocks of these tests begin.
var start2026 = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()

// newPlant returns a plant whose clock stands still at *now.
func newPlant(t testing.TB, now *int64) *plant {
	t.Helper()
	*now = start2026
	p := openPlant(t, t.TempDir(), func() int64 { return *now })
	t.Cleanup(func() { _ = p.Core.Close() })
	return p
}

func openPlant(t machinetest.T, dir string, clock func() int64) *plant {
	t.Helper()
	table := timers.New()
	requests := router.NewMachine(table)
	p := &plant{engine: New(table, requests, slog.New(slog.DiscardHandler))}
	requests.Tell(p.engine)
	schedules := cron.NewMachine(table, requests, nil)
	schedules.Runs = p.engine
	p.engine.Tell(schedules)
	p.engine.Delay(schedules)
	p.Node = machinetest.Open(t, dir, testEpoch, clock, table, requests, schedules, p.engine, coretest.Machine(rowWriter{}))
	p.Apply(core.LeadCommit("n1", testEpoch, 0))
	return p
}

// rowWriter is a state machine that puts rows of an earlier version into the table of runs.
type rowWriter struct{}

const opPutRow = 99

func (rowWriter) Name() string              { return "rowwriter" }
func (rowWriter) Ops() (first, last uint32) { return opPutRow, opPutRow }

// Check refuses the operation in a client's commit, so that a fuzzer cannot write rows with it.
func (rowWriter) Check(uint32, []byte) error {
	return event.Errorf(event.CodeInvalid, "only putRow writes rows")
}

func (rowWriter) Apply(tx *core.Tx, _ uint32, body []byte) ([]byte, error) {
	b := wire.ReadRow(bytes.Clone(body))
	key := b.Text()
	tx.In(rows.Table).Put(key, b.Rest())
	return nil, nil
}

func (p *plant) putRow(key, row []byte) {
	p.Helper()
	p.Apply(machinetest.LeaderCommit(opPutRow, append(wire.AppendText(nil, key), row...)))
}

// ring fires timers that are due.
func (p *plant) ring() {
	p.Helper()
	for range 3 { // timers that are set while firing fire in the next entry
		p.Apply(machinetest.LeaderCommit(16, []byte{8, 0xe8, 7}))
	}
}

// Now, View and Enqueue make the plant a Node.
func (p *plant) Now() int64 { return p.Clock() }

func (p *plant) View() *core.View { return p.Core.View() }

func (p *plant) WhenApplied(do func()) { do() }

func (p *plant) Alarm(subject, what string) {
	p.alarmed.Lock()
	defer p.alarmed.Unlock()
	if p.alarms == nil {
		p.alarms = map[string]string{}
	}
	p.alarms[subject] = what
}

func (p *plant) ClearAlarms(kind string, keep []string) {
	p.alarmed.Lock()
	defer p.alarmed.Unlock()
	maps.DeleteFunc(p.alarms, func(subject, _ string) bool {
		return strings.HasPrefix(subject, kind) && !slices.Contains(keep, subject)
	})
}

func (p *plant) Enqueue(op uint32, body []byte, done func(*event.Error)) {
	p.Apply(machinetest.LeaderCommit(op, body))
	done(nil)
}

func defineOp(d *edriv1.DefineWorkflow) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_DefineWorkflow{DefineWorkflow: d}}
}

func startRunOp(s *edriv1.StartRun) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_StartRun{StartRun: s}}
}

func advanceRunOp(a *edriv1.AdvanceRun) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_AdvanceRun{AdvanceRun: a}}
}

// define makes a workflow known.
func (p *plant) define(name string, version uint32) {
	p.Helper()
	p.Must(defineOp(&edriv1.DefineWorkflow{Name: name, Version: version, Attributes: []*edriv1.WorkflowAttribute{
		{Name: "customer"}, {Name: "total", Type: edriv1.WorkflowAttribute_NUMBER},
		{Name: "rush", Type: edriv1.WorkflowAttribute_BOOL}, {Name: "due", Type: edriv1.WorkflowAttribute_TIME},
	}}))
}

// begin starts a run and returns its number.
func (p *plant) begin(s *edriv1.StartRun) uint64 {
	p.Helper()
	return p.Must(startRunOp(s)).GetRunStarted().GetNumber()
}

func entryRecord(n uint64) *edriv1.RunRecord { return &edriv1.RunRecord{Entry: n} }

func ownRecord(kind, data string) *edriv1.RunRecord {
	return &edriv1.RunRecord{Kind: kind, Time: start2026, Data: data}
}

func completeRecord(result string) *edriv1.RunRecord {
	r := ownRecord(run.KindCompleted, `{"result":`+result+`}`)
	r.Do = &edriv1.RunRecord_End{End: &edriv1.EndRun{Status: edriv1.RunStatus_COMPLETED, Result: result}}
	return r
}

func timerRecord(seq uint64, after time.Duration) *edriv1.RunRecord {
	r := ownRecord(run.KindTimerSet, fmt.Sprintf(`{"seq":%d,"for":"%v"}`, seq, after))
	r.Do = &edriv1.RunRecord_SetTimer{SetTimer: &edriv1.SetRunTimer{Seq: seq, After: int64(after)}}
	return r
}

// step advances a run by records, as a worker does that knows how far it is.
func (p *plant) step(id string, records ...*edriv1.RunRecord) *edriv1.CommitResult {
	p.Helper()
	r := p.run(id)
	return p.Do(advanceRunOp(&edriv1.AdvanceRun{
		Id: id, Number: r.Number, Advance: r.Advance + 1, Nonce: r.Advance + 1000, Records: records,
	}))
}

func (p *plant) mustStep(id string, records ...*edriv1.RunRecord) {
	p.Helper()
	if r := p.step(id, records...); r.Error != nil {
		p.Fatalf("advance %s: %v", id, r.Error)
	}
}

func (p *plant) run(id string) Run {
	p.Helper()
	v := p.Core.View()
	defer v.Close()
	r, err := RunOf(v, id, 0)
	if err != nil {
		p.Fatalf("run %s: %v", id, err)
	}
	return r
}

func (p *plant) runOf(id string, number uint64) Run {
	p.Helper()
	v := p.Core.View()
	defer v.Close()
	r, err := RunOf(v, id, number)
	if err != nil {
		p.Fatalf("run %s/%d: %v", id, number, err)
	}
	return r
}

func (p *plant) detailsOf(number uint64) Details {
	p.Helper()
	v := p.Core.View()
	defer v.Close()
	d, err := DetailsOf(v, number, true)
	if err != nil {
		p.Fatalf("details of run %d: %v", number, err)
	}
	return d
}

// inbox renders the entries that a run has not consumed: "1 signal.received {...} | ...".
func (p *plant) inbox(id string) string {
	p.Helper()
	r := p.run(id)
	v := p.Core.View()
	defer v.Close()
	var entries []run.Entry
	for from := r.Entry + 1; ; from = entries[len(entries)-1].Number + 1 {
		more, err := rows.EntriesOf(v, r.Number, from)
		if err != nil {
			p.Fatalf("entries of %s: %v", id, err)
		}
		if entries = append(entries, more...); len(more) == 0 {
			break
		}
	}
	var parts []string
	for _, e := range entries {
		if !json.Valid(e.Data) {
			p.Errorf("entry %d of %s is no JSON: %s", e.Number, id, e.Data)
		}
		parts = append(parts, fmt.Sprintf("%d %s %s", e.Number, e.Kind, e.Data))
	}
	return strings.Join(parts, " | ")
}

// history renders the kinds of a run's history, in the order of its ranges.
func (p *plant) history(id string, number uint64) string {
	p.Helper()
	r := p.runOf(id, number)
	byRevision := map[event.Revision]string{}
	for _, e := range p.events(run.HistoryStream(id)) {
		byRevision[e.Revision] = strings.TrimPrefix(e.Type, run.HistoryPrefix)
		if !json.Valid(e.Data) {
			p.Errorf("%s of %s is no JSON: %s", e.Type, id, e.Data)
		}
	}
	var kinds []string
	for _, h := range r.History {
		for at := h.From; at <= h.To; at++ {
			kinds = append(kinds, byRevision[at])
		}
	}
	return strings.Join(kinds, " ")
}

// events returns the events of a stream.
func (p *plant) events(stream string) []event.Recorded {
	p.Helper()
	v := p.Core.View()
	defer v.Close()
	var list []event.Recorded
	for at := event.Position(1); at <= v.Mark.Last; at++ {
		r, err := v.Journal().Get(at)
		if err != nil {
			p.Fatalf("read position %d: %v", at, err)
		}
		if r.Stream != stream {
			continue
		}
		e, err := event.DecodeEvent(r.Event)
		if err != nil {
			p.Fatalf("decode position %d: %v", at, err)
		}
		list = append(list, event.Recorded{Event: e, Position: at, Revision: r.Revision, Stream: r.Stream})
	}
	return list
}

// rows counts the rows of the machine by their kinds, but for those of workflows.
func (p *plant) rows() string {
	p.Helper()
	v := p.Core.View()
	defer v.Close()
	it := v.Scan(rows.Table, nil, nil, false)
	defer it.Close()
	var b strings.Builder
	counts := map[byte]int{}
	for it.Next() {
		counts[it.Key()[0]]++
	}
	for kind := range 128 {
		if n := counts[byte(kind)]; n > 0 && kind != rows.KindDefinition && kind != rows.KindNewRuns {
			fmt.Fprintf(&b, "%c%d ", kind, n)
		}
	}
	return strings.TrimSpace(b.String())
}

func equal[T comparable](t machinetest.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s is\n\t%v, want\n\t%v", what, got, want)
	}
}

func checkOp(e *Engine, op uint32, body []byte) error {
	s := e.StateMachine()
	return s.Check(op, body)
}
