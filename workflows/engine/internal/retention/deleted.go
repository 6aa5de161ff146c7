package retention

import (
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A deleted run takes its data along. Apply cannot read the journal, so it leaves a row 'V'. The leader finds the data
// (deleted_search.go), and purges that of many runs in one commit (sweep.go).
//
// A run, its retries and its resets are a family: their histories begin with the same event. A member uses more than
// its own revisions, such as the responses and the output of the steps that it has taken over. So the data of a family
// goes with its last member. Until then, the row collects the revisions of the deleted members.
//
//	'V' 0 BE8 position of the first event     a family that has members left
//	'V' 1 BE8 position of the first event     a family whose data is due
const (
	familyLives = 0
	familyDue   = 1
)

func familyKey(state byte, first event.Position) []byte {
	return binary.BigEndian.AppendUint64([]byte{rows.KindDeleted, state}, uint64(first))
}

// duePin names the pin of a due family. It keeps the history, which alone leads to the requests and responses.
func duePin(id string) []byte { return append([]byte{rows.KindDeleted}, id...) }

// family is the row of deleted runs whose histories begin with the same event. The stored layout is:
//
//	version | text id | uvarint through | uvarints: from, to | …
type family struct {
	id      string
	first   event.Position
	through event.Position // the journal's end at the deletion; later events belong to other runs
	history []run.Range    // in no order
}

func (f *family) row() []byte {
	row := binary.AppendUvarint(wire.AppendText([]byte{rows.Version}, f.id), uint64(f.through))
	for _, h := range f.history {
		row = binary.AppendUvarint(binary.AppendUvarint(row, uint64(h.From)), uint64(h.To))
	}
	return row
}

func parseFamily(key, row []byte) (family, error) {
	r := wire.ReadRow(row)
	r.Version(rows.Version)
	f := family{first: event.Position(rows.LastNumber(key)), id: string(r.Text()), through: event.Position(r.Uvarint())}
	for r.More() {
		f.history = append(f.history, run.Range{From: event.Revision(r.Uvarint()), To: event.Revision(r.Uvarint())})
	}
	return f, r.Done(rows.ErrCorrupt, "deleted run")
}

// readDue returns the due family whose history begins at a position, or nil.
func readDue(get func(key []byte) ([]byte, error), first event.Position) (*family, error) {
	key := familyKey(familyDue, first)
	row, err := get(key)
	if row == nil || err != nil {
		return nil, err
	}
	f, err := parseFamily(key, row)
	return &f, err
}

// LeaveData hands the data of a deleted run to the leader's sweep, unless the cluster keeps it. Call it after removing
// the run's pin.
func LeaveData(tx *core.Tx, r *rows.Run) error {
	if tx.Feature() < feature.RunsTakeData {
		return nil
	}
	key := familyKey(familyLives, r.Pin)
	row, err := tx.Get(key)
	if err != nil {
		return err
	}
	f := family{id: string(r.ID)}
	if row != nil {
		if f, err = parseFamily(key, row); err != nil {
			return err
		}
		tx.Delete(key)
	}
	if keeps, err := tx.KeepsRunHistory(); keeps || err != nil {
		return err
	}
	f.through = tx.Position()
	for _, h := range r.History {
		if i := slices.IndexFunc(f.history, func(o run.Range) bool { return o.From == h.From }); i >= 0 {
			f.history[i].To = max(f.history[i].To, h.To)
		} else {
			f.history = append(f.history, h)
		}
	}
	lives, err := tx.IsPinned(r.Pin, []byte{rows.KindRun})
	if !lives && err == nil {
		key, err = familyKey(familyDue, r.Pin), tx.Pin(r.Pin, duePin(f.id))
	}
	tx.Put(key, f.row())
	return err
}

// Purge is the operation purge_run_data.
type Purge struct {
	list  []byte   // see core.View.PurgeList
	types []byte   // see core.LastOfTypes
	done  []uint64 // the first positions of the families that have no data left afterwards
	// checked is the position up to which no late output is left afterwards, or 0.
	checked uint64
}

func (o *Purge) encode() []byte {
	body := wire.AppendBytes(wire.AppendBytes(nil, 1, o.list), 2, o.types)
	for _, first := range o.done {
		body = wire.AppendUint(body, 3, first)
	}
	return wire.AppendUint(body, 4, o.checked)
}

// DecodePurge decodes the operation purge_run_data.
func DecodePurge(b []byte) (o Purge, _ error) {
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number == 1:
			f.SetBytes(&o.list)
		case f.Number == 2:
			f.SetBytes(&o.types)
		case f.Number == 4:
			f.SetUint64(&o.checked)
		case f.Number != 3:
			f.Unknown()
		case f.WantVarint():
			o.done = append(o.done, f.Value)
		}
	}
	return o, f.Err()
}

// ApplyPurge executes purge_run_data. No run can come to need a deleted family's data again, so a late or repeated
// operation does no harm.
func ApplyPurge(tx *core.Tx, o Purge) ([]byte, error) {
	for _, first := range o.done {
		f, err := readDue(tx.Get, event.Position(first))
		if err != nil {
			return nil, err
		}
		if f != nil {
			tx.Unpin(f.first, duePin(f.id))
			tx.Delete(familyKey(familyDue, f.first))
		}
	}
	if o.checked != 0 {
		tx.Put(checkedKey, binary.BigEndian.AppendUint64(nil, o.checked))
	}
	if err := tx.NotePurged(o.types); err != nil {
		return nil, err
	}
	return nil, tx.PurgeListed(o.list)
}
