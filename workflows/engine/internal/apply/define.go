package apply

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/definitions"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// define executes the operation define_workflow.
func (x *execution) define(d runop.Definition) ([]byte, error) {
	have, found, err := definitions.Read(x.tx, d.Name)
	if err != nil {
		return nil, err
	}
	if found && have.Version > d.Version {
		return nil, event.Errorf(event.CodeExists, "workflow %s has version %d; %d is older", d.Name, have.Version, d.Version)
	}
	var kept []byte
	switch {
	case len(d.Queue.Name) > 0:
		if _, err := x.permits.Declared(&d.Queue); err != nil {
			return nil, err
		}
	case d.QueueField == nil && len(have.Queue.Name) > 0: // The worker may be too old to declare a queue.
		kept = have.Queue.Name
		d.KeepQueue(&have)
	}
	x.tx.Put(rows.NameKey(rows.KindDefinition, d.Name), append([]byte{rows.Version}, d.Wire...))
	n, err := rows.ReadNewRuns(x.tx, d.Name)
	if err != nil {
		return nil, err
	}
	if n.Served != 0 && n.Served < d.Version {
		n.Served = d.Version // A worker with this version is about to connect.
		putNewRuns(x.tx, &d, n)
	}
	x.tx.Note(note.Versions{Type: string(d.Name), Highest: d.Version, NewRuns: n})
	switch {
	case !found:
		err = rows.Audit(x.tx, "created", "workflow", string(d.Name))
	case string(have.Wire) != string(d.Wire):
		err = rows.Audit(x.tx, "changed", "workflow", string(d.Name))
	}
	return defined(d.Version, kept), err
}

// endedCount returns how many ended runs of a workflow are still stored.
func endedCount(tx *core.Tx, typ []byte) (uint64, error) {
	row, err := tx.Get(rows.NameKey(rows.KindEndedCount, typ))
	if row == nil || err != nil {
		return 0, err
	}
	b := wire.ReadRow(row)
	n := b.BE8()
	return n, b.Done(rows.ErrCorrupt, "number of ended runs")
}

func putEndedCount(tx *core.Tx, typ []byte, n uint64) {
	key := rows.NameKey(rows.KindEndedCount, typ)
	if n == 0 {
		tx.Delete(key)
	} else {
		tx.Put(key, binary.BigEndian.AppendUint64(nil, n))
	}
}
