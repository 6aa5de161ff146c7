package engine

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
	"github.com/edri-io/edri/workflows"
)

// maxBulks is how many bulk repairs a workflow keeps. A new one replaces the oldest that has ended.
const maxBulks = 20

// bulk is a bulk repair. Apply keeps only its progress, and the leader does the work (lead_bulk.go). Its row is:
//
//	version | dismiss | uvarints: started, cursor, total, left, refused, first refused run |
//	texts: workflow, group, state, started by, stopped by, note |
//	only in version 2: accepted risks | for each kind of risk, uvarints: skipped runs, the first of them
type bulk struct {
	workflows.BulkProgress
	cursor uint64 // the last run that it has reached
	note   string // only while it runs
}

const bulkWithRisks = 2

func skippedNumbers(s *workflows.Skipped) (list []*uint64) {
	for kind := range workflows.AllRisks.Kinds() {
		list = append(list, &s.Of(kind).Runs, &s.Of(kind).Number)
	}
	return list
}

// noteBulk says that a bulk repair has begun.
type noteBulk struct{}

func bulkKey(workflow string, number uint64) []byte {
	return textKey(kindBulk, []byte(workflow), number)
}

func putBulk(tx *core.Tx, b *bulk) {
	if b.State != workflows.BulkRunning {
		b.note = ""
	}
	row := []byte{rowVersion, flag(b.Dismiss)}
	for _, n := range [...]uint64{uint64(b.Started.UnixNano()), b.cursor, b.Total, b.Left, b.Refused, b.RefusedNumber} {
		row = binary.AppendUvarint(row, n)
	}
	for _, text := range [...]string{b.Workflow, b.Group, string(b.State), b.StartedBy, b.StoppedBy, b.note} {
		row = wire.AppendText(row, text)
	}
	if b.Accept|b.Skipped.Risks() != 0 {
		row[0] = bulkWithRisks
		row = append(row, byte(b.Accept))
		for _, n := range skippedNumbers(&b.Skipped) {
			row = binary.AppendUvarint(row, *n)
		}
	}
	tx.Put(bulkKey(b.Workflow, b.Number), row)
}

func parseBulk(number uint64, row []byte) (*bulk, error) {
	r := wire.ReadRow(row)
	version := r.Byte()
	if version != rowVersion && version != bulkWithRisks {
		r.Fail()
	}
	b := new(bulk)
	b.Number, b.Dismiss, b.Started = number, r.Byte() != 0, time.Unix(0, int64(r.Uvarint())).UTC()
	b.cursor, b.Total, b.Left, b.Refused, b.RefusedNumber = r.Uvarint(), r.Uvarint(), r.Uvarint(), r.Uvarint(), r.Uvarint()
	b.Workflow, b.Group, b.State = string(r.Text()), string(r.Text()), workflows.BulkState(r.Text())
	b.StartedBy, b.StoppedBy, b.note = string(r.Text()), string(r.Text()), string(r.Text())
	if version == bulkWithRisks {
		b.Accept = workflows.Risks(r.Byte())
		for _, n := range skippedNumbers(&b.Skipped) {
			*n = r.Uvarint()
		}
	}
	return b, r.Done(errRow, "bulk repair")
}

// readBulks reads all rows of an iterator, and closes it.
func readBulks(it *store.Iterator) (list []*bulk, _ error) {
	defer it.Close()
	for it.Next() {
		b, err := parseBulk(second(it.Key()), it.Value())
		if err != nil {
			return nil, err
		}
		list = append(list, b)
	}
	return list, it.Err()
}

func allBulks(v *core.View) ([]*bulk, error) {
	return readBulks(v.Scan(machineName, []byte{kindBulk}, []byte{kindBulk + 1}, false))
}

func readBulk(tx *core.Tx, workflow string, number uint64) (*bulk, error) {
	row, err := tx.Get(bulkKey(workflow, number))
	if err != nil {
		return nil, err
	}
	if row == nil {
		return nil, event.Errorf(event.CodeNotFound, "workflow %s has no bulk repair %d", workflow, number)
	}
	return parseBulk(number, row)
}

// decodeStartBulk reads an edri.v1.StartBulkRepair.
func decodeStartBulk(body []byte) (b bulk, _ error) {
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
			f.SetString(&b.note)
		case 5:
			f.WantBytes()
			kind, err := workflows.ParseRisks(string(f.Bytes))
			f.Fail(err)
			b.Accept |= kind
		default:
			f.Unknown()
		}
	}
	return b, f.Err()
}

// decodeStopBulk reads an edri.v1.StopBulkRepair.
func decodeStopBulk(body []byte) (b bulk, _ error) {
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

func checkBulk(b bulk) error {
	if b.Group != "" && (len(b.Group) != 2*len(digest{}) || strings.Trim(b.Group, "0123456789abcdef") != "") {
		return invalid("group: must be 16 hexadecimal digits, as 'edri workflow failures' prints them")
	}
	return cmp.Or(checkType([]byte(b.Workflow)), checkNote("note", []byte(b.note)))
}

func levelOfBulk(b bulk) uint32 { return levelOfRisks(b.Accept) }

func levelOfBulkAdvance(a bulkAdvance) uint32 { return levelOfRisks(a.skipped.Risks()) }

func levelOfRisks(risks workflows.Risks) uint32 {
	if risks != 0 {
		return feature.RepairRisks
	}
	return feature.ResolveFailures
}

func controlsBulk(b bulk) []core.Right { return on(core.Control, []byte(b.Workflow)) }

// startBulk executes start_bulk_repair.
func startBulk(tx *core.Tx, b bulk) ([]byte, error) {
	typ := []byte(b.Workflow)
	_, found, err := readDefinition(tx, typ)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, unknownWorkflow(typ)
	}
	others, err := readBulks(tx.Scan(textKey(kindBulk, typ, 0), textEnd(kindBulk, typ), false))
	if err != nil {
		return nil, err
	}
	for _, other := range others {
		if other.State == workflows.BulkRunning && other.BulkRepair == b.BulkRepair {
			return bulkStarted(other), nil
		}
	}
	if len(others) >= maxBulks {
		i := slices.IndexFunc(others, func(other *bulk) bool { return other.State != workflows.BulkRunning })
		if i < 0 {
			return nil, event.Errorf(event.CodeQuotaExceeded, "workflow %s has %d bulk repairs under way, which is the limit: wait for one, or stop it", typ, maxBulks)
		}
		tx.Delete(bulkKey(b.Workflow, others[i].Number))
	}
	b.Number, b.State = tx.Incarnation(), workflows.BulkRunning
	b.Started, b.StartedBy = time.Unix(0, tx.Stamp()), principalOf(tx)
	putBulk(tx, &b)
	tx.Note(noteBulk{})
	done := "retried"
	if b.Dismiss {
		done = "dismissed"
	}
	return bulkStarted(&b), audit(tx, done, "workflow", b.Workflow)
}

func bulkStarted(b *bulk) []byte {
	return wire.AppendMessage(nil, ops.StartBulkRepair, wire.AppendUint(nil, 1, b.Number))
}

// stopBulk executes stop_bulk_repair.
func stopBulk(tx *core.Tx, o bulk) ([]byte, error) {
	b, err := readBulk(tx, o.Workflow, o.Number)
	if err == nil && b.State == workflows.BulkRunning {
		b.State, b.StoppedBy = workflows.BulkStopped, principalOf(tx)
		putBulk(tx, b)
		err = audit(tx, "stopped", "workflow", b.Workflow)
	}
	return nil, err
}

// bulkAdvance is the leader's report on the runs in (from, to].
type bulkAdvance struct {
	workflow              string
	number, from, to      uint64
	reached, left         uint64 // runs in the range, and beyond it
	refused, firstRefused uint64
	denied                bool
	skipped               workflows.Skipped
}

// numbers are the fields from 3 on.
func (a *bulkAdvance) numbers() []*uint64 {
	return append([]*uint64{&a.number, &a.from, &a.to, &a.reached, &a.left, &a.refused, &a.firstRefused}, skippedNumbers(&a.skipped)...)
}

func (a *bulkAdvance) encode() []byte {
	b := wire.AppendBool(wire.AppendBytes(nil, 1, a.workflow), 2, a.denied)
	for i, n := range a.numbers() {
		b = wire.AppendUint(b, uint32(3+i), *n)
	}
	return b
}

func decodeBulkAdvance(body []byte) (a bulkAdvance, _ error) {
	f, numbers := wire.Walk(body), a.numbers()
	for f.Next() {
		switch i := int(f.Number) - 3; {
		case f.Number == 1:
			f.SetString(&a.workflow)
		case f.Number == 2:
			f.SetBool(&a.denied)
		case i >= 0 && i < len(numbers):
			f.SetUint64(numbers[i])
		default:
			f.Unknown()
		}
	}
	return a, f.Err()
}

// advanceBulk executes advance_bulk_repair. A repeated report changes nothing.
func advanceBulk(tx *core.Tx, a bulkAdvance) ([]byte, error) {
	b, err := readBulk(tx, a.workflow, a.number)
	if err != nil || b.cursor != a.from {
		return nil, err
	}
	b.Total = max(b.Total, b.Total-b.Left+a.reached+a.left)
	b.cursor, b.Left = a.to, a.left
	b.Refused += a.refused
	b.RefusedNumber = cmp.Or(b.RefusedNumber, a.firstRefused)
	for kind := range a.skipped.Risks().Kinds() {
		addSkipped(b.Skipped.Of(kind), *a.skipped.Of(kind))
	}
	switch {
	case b.State != workflows.BulkRunning:
	case a.denied:
		b.State = workflows.BulkDenied
	case a.left == 0:
		b.State = workflows.BulkFinished
	}
	putBulk(tx, b)
	return nil, nil
}

func addSkipped(to *workflows.SkippedRuns, more workflows.SkippedRuns) {
	to.Runs += more.Runs
	to.Number = cmp.Or(to.Number, more.Number)
}
