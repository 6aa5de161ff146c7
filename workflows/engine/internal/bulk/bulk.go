package bulk

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/definitions"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rights"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// MaxKept is how many bulk repairs are stored for a workflow. A bulk repair retries or dismisses many failed runs. A
// new bulk repair replaces the oldest finished or stopped one.
const MaxKept = 20

// Repair is a bulk repair, which retries or dismisses many failed runs. The state machine stores only the progress, and
// the leader does the work (../../lead_bulk.go). The stored layout is:
//
//	version | dismiss | uvarints: started, cursor, total, left, refused, first refused run |
//	texts: workflow, group, state, started by, stopped by, note |
//	from version 2 on: accepted risks | for each kind of risk, uvarints: skipped runs, the first of them |
//	only in version 3: uvarints: the cut-off's stamp and position
type Repair struct {
	run.BulkProgress
	Cursor uint64 // the number of the last run that the repair has processed
	Note   string // the person's note; stored only while the repair is running
}

// A row has the lowest version that can hold it, so that older binaries read the rows of older feature levels.
const (
	bulkWithRisks  = 2
	bulkWithCutoff = 3
)

func (b *Repair) hasCutoff() bool { return b.Cutoff != run.BulkCutoff{} }

func skippedNumbers(s *run.Skipped) (list []*uint64) {
	for kind := range run.AllRisks.Kinds() {
		list = append(list, &s.Of(kind).Runs, &s.Of(kind).Number)
	}
	return list
}

func bulkKey(workflow string, number uint64) []byte {
	return rows.TextKey(rows.KindBulk, []byte(workflow), number)
}

func putBulk(tx *core.Tx, b *Repair) {
	if b.State != run.BulkRunning {
		b.Note = ""
	}
	row := []byte{rows.Version, rows.BoolByte(b.Dismiss)}
	for _, n := range [...]uint64{uint64(b.Started.UnixNano()), b.Cursor, b.Total, b.Left, b.Refused, b.RefusedNumber} {
		row = binary.AppendUvarint(row, n)
	}
	for _, text := range [...]string{b.Workflow, b.Group, string(b.State), b.StartedBy, b.StoppedBy, b.Note} {
		row = wire.AppendText(row, text)
	}
	if b.Accept|b.Skipped.Risks() != 0 || b.hasCutoff() {
		row[0] = bulkWithRisks
		row = append(row, byte(b.Accept))
		for _, n := range skippedNumbers(&b.Skipped) {
			row = binary.AppendUvarint(row, *n)
		}
	}
	if b.hasCutoff() {
		row[0] = bulkWithCutoff
		row = binary.AppendUvarint(binary.AppendUvarint(row, uint64(b.Cutoff.Stamp)), uint64(b.Cutoff.Position))
	}
	tx.Put(bulkKey(b.Workflow, b.Number), row)
}

func parseBulk(number uint64, row []byte) (*Repair, error) {
	r := wire.ReadRow(row)
	version := r.Byte()
	if version < rows.Version || version > bulkWithCutoff {
		r.Fail()
	}
	b := new(Repair)
	b.Number, b.Dismiss, b.Started = number, r.Byte() != 0, time.Unix(0, int64(r.Uvarint())).UTC()
	b.Cursor, b.Total, b.Left, b.Refused, b.RefusedNumber = r.Uvarint(), r.Uvarint(), r.Uvarint(), r.Uvarint(), r.Uvarint()
	b.Workflow, b.Group, b.State = string(r.Text()), string(r.Text()), run.BulkState(r.Text())
	b.StartedBy, b.StoppedBy, b.Note = string(r.Text()), string(r.Text()), string(r.Text())
	if version >= bulkWithRisks {
		b.Accept = run.Risks(r.Byte())
		for _, n := range skippedNumbers(&b.Skipped) {
			*n = r.Uvarint()
		}
	}
	if version == bulkWithCutoff {
		b.Cutoff = run.BulkCutoff{Stamp: int64(r.Uvarint()), Position: event.Position(r.Uvarint())}
	}
	return b, r.Done(rows.ErrCorrupt, "bulk repair")
}

// readBulks reads all rows of an iterator, and closes it.
func readBulks(it *store.Iterator) (list []*Repair, _ error) {
	defer it.Close()
	for it.Next() {
		b, err := parseBulk(rows.LastNumber(it.Key()), it.Value())
		if err != nil {
			return nil, err
		}
		list = append(list, b)
	}
	return list, it.Err()
}

// All returns the bulk repairs of all workflows. A bulk repair retries or dismisses many failed runs.
func All(v *core.View) ([]*Repair, error) {
	return readBulks(v.Scan(rows.Table, []byte{rows.KindBulk}, []byte{rows.KindBulk + 1}, false))
}

func readBulk(tx *core.Tx, workflow string, number uint64) (*Repair, error) {
	row, err := tx.Get(bulkKey(workflow, number))
	if err != nil {
		return nil, err
	}
	if row == nil {
		return nil, event.Errorf(event.CodeNotFound, "workflow %s has no bulk repair %d", workflow, number)
	}
	return parseBulk(number, row)
}

// DecodeStart reads an edri.v1.StartBulkRepair.
func DecodeStart(body []byte) (b Repair, _ error) {
	f := wire.Walk(body)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&b.Workflow)
		case 2:
			f.SetString(&b.Group)
		case 3:
			f.SetBool(&b.Dismiss)
		case 4:
			f.SetString(&b.Note)
		case 5:
			f.WantBytes()
			kind, err := run.ParseRisks(string(f.Bytes))
			f.Fail(err)
			b.Accept |= kind
		case 6:
			f.WantBytes()
			f.Fail(decodeCutoff(f.Bytes, &b.Cutoff))
		default:
			f.Unknown()
		}
	}
	return b, f.Err()
}

// decodeCutoff reads an edri.v1.BulkCutoff. It refuses an empty one, which would otherwise select all runs.
func decodeCutoff(body []byte, c *run.BulkCutoff) error {
	f := wire.Walk(body)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetInt64(&c.Stamp)
		case 2:
			f.SetUint64((*uint64)(&c.Position))
		default:
			f.Unknown()
		}
	}
	if c.Stamp <= 0 {
		f.Fail(check.Invalid("cutoff: its stamp must be a time after 1970, in nanoseconds"))
	}
	return f.Err()
}

// DecodeStop reads an edri.v1.StopBulkRepair.
func DecodeStop(body []byte) (b Repair, _ error) {
	f := wire.Walk(body)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&b.Workflow)
		case 2:
			f.SetUint64(&b.Number)
		default:
			f.Unknown()
		}
	}
	return b, f.Err()
}

// Check validates the start or stop of a bulk repair. A bulk repair retries or dismisses many failed runs.
func Check(b Repair) error {
	if b.Group != "" && (len(b.Group) != 2*len(failures.Digest{}) || strings.Trim(b.Group, "0123456789abcdef") != "") {
		return check.Invalid("group: must be 16 hexadecimal digits, as 'edri workflow failures' prints them")
	}
	return cmp.Or(runop.CheckType([]byte(b.Workflow)), check.Note("note", []byte(b.Note)))
}

// Rights returns the permissions that are needed to start or stop a bulk repair. A bulk repair retries or dismisses
// many failed runs.
func Rights(b Repair) []core.Right { return rights.On(core.Control, []byte(b.Workflow)) }

// Start executes the operation start_bulk_repair.
func Start(tx *core.Tx, b Repair) ([]byte, error) {
	typ := []byte(b.Workflow)
	_, found, err := definitions.Read(tx, typ)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, definitions.UnknownWorkflow(typ)
	}
	others, err := readBulks(tx.Scan(rows.TextKey(rows.KindBulk, typ, 0), rows.TextEnd(rows.KindBulk, typ), false))
	if err != nil {
		return nil, err
	}
	for _, other := range others {
		if other.State == run.BulkRunning && other.BulkRepair == b.BulkRepair {
			return bulkStarted(other), nil
		}
	}
	if len(others) >= MaxKept {
		i := slices.IndexFunc(others, func(other *Repair) bool { return other.State != run.BulkRunning })
		if i < 0 {
			return nil, event.Errorf(event.CodeQuotaExceeded, "workflow %s has %d bulk repairs under way, which is the limit: wait for one, or stop it", typ, MaxKept)
		}
		tx.Delete(bulkKey(b.Workflow, others[i].Number))
	}
	b.Number, b.State = tx.Incarnation(), run.BulkRunning
	b.Started, b.StartedBy = time.Unix(0, tx.Stamp()), rows.PrincipalOf(tx)
	putBulk(tx, &b)
	tx.Note(note.Bulk{})
	return bulkStarted(&b), rows.Audit(tx, b.done(), "workflow", b.Workflow)
}

func bulkStarted(b *Repair) []byte {
	return wire.AppendMessage(nil, ops.StartBulkRepair, wire.AppendUint(nil, 1, b.Number))
}

// Stop executes the operation stop_bulk_repair.
func Stop(tx *core.Tx, o Repair) ([]byte, error) {
	b, err := readBulk(tx, o.Workflow, o.Number)
	if err == nil && b.State == run.BulkRunning {
		b.State, b.StoppedBy = run.BulkStopped, rows.PrincipalOf(tx)
		putBulk(tx, b)
		err = cmp.Or(rows.Audit(tx, "stopped", "workflow", b.Workflow), auditEnd(tx, b))
	}
	return nil, err
}

// Advance is the leader's report that a bulk repair has processed the runs with numbers in (From, To]. A bulk repair
// retries or dismisses many failed runs.
type Advance struct {
	Workflow              string
	Number, From, To      uint64
	Reached, Left         uint64 // how many runs are in the range, and how many remain after it
	Refused, FirstRefused uint64
	Denied                bool
	Skipped               run.Skipped
}

// numbers returns the integer fields of the message in order, starting with field 3.
func (a *Advance) numbers() []*uint64 {
	return append([]*uint64{&a.Number, &a.From, &a.To, &a.Reached, &a.Left, &a.Refused, &a.FirstRefused}, skippedNumbers(&a.Skipped)...)
}

// Encode returns the body of advance_bulk_repair.
func (a *Advance) Encode() []byte {
	b := wire.AppendBool(wire.AppendBytes(nil, 1, a.Workflow), 2, a.Denied)
	for i, n := range a.numbers() {
		b = wire.AppendUint(b, uint32(3+i), *n)
	}
	return b
}

// DecodeAdvance decodes the body of advance_bulk_repair.
func DecodeAdvance(body []byte) (a Advance, _ error) {
	f, numbers := wire.Walk(body), a.numbers()
	for f.Next() {
		switch i := int(f.Number) - 3; {
		case f.Number == 1:
			f.SetString(&a.Workflow)
		case f.Number == 2:
			f.SetBool(&a.Denied)
		case i >= 0 && i < len(numbers):
			f.SetUint64(numbers[i])
		default:
			f.Unknown()
		}
	}
	return a, f.Err()
}

// ApplyAdvance executes advance_bulk_repair. A repeated report changes nothing.
func ApplyAdvance(tx *core.Tx, a Advance) ([]byte, error) {
	b, err := readBulk(tx, a.Workflow, a.Number)
	if err != nil || b.Cursor != a.From {
		return nil, err
	}
	b.Total = max(b.Total, b.Total-b.Left+a.Reached+a.Left)
	b.Cursor, b.Left = a.To, a.Left
	b.Refused += a.Refused
	b.RefusedNumber = cmp.Or(b.RefusedNumber, a.FirstRefused)
	for kind := range a.Skipped.Risks().Kinds() {
		AddSkipped(b.Skipped.Of(kind), *a.Skipped.Of(kind))
	}
	wasRunning := b.State == run.BulkRunning
	switch {
	case !wasRunning:
	case a.Denied:
		b.State = run.BulkDenied
	case a.Left == 0:
		b.State = run.BulkFinished
	}
	putBulk(tx, b)
	if b.State != run.BulkRunning && (wasRunning || a.Reached > 0) { // the last batch may follow a stop
		return nil, auditEnd(tx, b)
	}
	return nil, nil
}

// AddSkipped adds the second count of skipped runs to the first count. Each count names one run as an example, and the
// first count keeps its example if it has one.
func AddSkipped(to *run.SkippedRuns, more run.SkippedRuns) {
	to.Runs += more.Runs
	to.Number = cmp.Or(to.Number, more.Number)
}

// Selects reports whether the repair covers a failure with this state and group. A retry also covers a run whose
// compensation has failed after a cancel or a timeout.
func (b *Repair) Selects(state run.FailureState, group string, failedCompensation bool) bool {
	return (b.Covers(state) || !b.Dismiss && state.Ended() && failedCompensation) && (b.Group == "" || b.Group == group)
}

// IsTooLate reports whether a run has failed after the repair's start or cut-off. The stamp is that of the failure.
func (b *Repair) IsTooLate(v *core.View, number uint64, stamp int64) (bool, error) {
	if number >= b.Number || stamp > b.Started.UnixNano() {
		return true, nil
	}
	return failures.FailedAfter(v, number, stamp, b.Cutoff)
}

// List returns the bulk repairs, newest first. A bulk repair retries or dismisses many failed runs. The callback
// selects the workflows to include.
func List(v *core.View, shows func(workflow string) bool) (list []run.BulkProgress, _ error) {
	all, err := All(v)
	for _, b := range all {
		if !shows(b.Workflow) {
			continue
		}
		// Look up the id of the first run that could not be repaired. There may be no such run, or it may have been
		// deleted.
		if r, err := rows.ViewRun(v, b.RefusedNumber); err == nil {
			b.RefusedID = string(r.ID)
		}
		for kind := range b.Skipped.Risks().Kinds() {
			if r, err := rows.ViewRun(v, b.Skipped.Of(kind).Number); err == nil {
				b.Skipped.Of(kind).ID = string(r.ID)
			}
		}
		list = append(list, b.BulkProgress)
	}
	slices.SortFunc(list, func(a, b run.BulkProgress) int { return cmp.Compare(b.Number, a.Number) })
	return list, err
}
