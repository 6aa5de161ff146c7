package engine

import (
	"cmp"
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
)

// New runs of a workflow begin with the newest version that workers serve. Apply cannot see
// workers, so the leader commits which version that is (lead_versions.go). A person may set
// another one. Runs whose code has recorded nothing yet can change to another version.

// newRuns is the row of the version with which new runs of a workflow begin: version |
// uvarints: served, set. Without a row they begin with the highest version that is defined.
type newRuns struct {
	served uint32 // the newest that workers serve, as the leader said last, or one defined since; 0: it said none
	set    uint32 // by a person; 0: none
}

// version returns with which version new runs begin, where highest is defined.
func (n newRuns) version(highest uint32) uint32 { return cmp.Or(n.set, n.served, highest) }

func (n newRuns) append(dst []byte) []byte {
	dst = binary.AppendUvarint(append(dst, rowVersion), uint64(n.served))
	return binary.AppendUvarint(dst, uint64(n.set))
}

func parseNewRuns(row []byte) (newRuns, error) {
	if row == nil {
		return newRuns{}, nil
	}
	b := wire.ReadRow(row)
	b.Version(rowVersion)
	n := newRuns{served: uint32(b.Uvarint()), set: uint32(b.Uvarint())}
	return n, b.Done(errRow, "version of new runs")
}

func readNewRuns(tx *core.Tx, typ []byte) (newRuns, error) {
	row, err := tx.Get(nameKey(kindNewRuns, typ))
	if err != nil {
		return newRuns{}, err
	}
	return parseNewRuns(row)
}

func putNewRuns(tx *core.Tx, d *definition, n newRuns) {
	tx.Put(nameKey(kindNewRuns, d.name), n.append(nil))
	tx.Note(noteVersions{typ: string(d.name), highest: d.version, newRuns: n})
}

// versionOp is an edri.v1.SetWorkflowVersion, and the leader's operation with the newest
// version that workers serve. That has the highest version too which the leader knew: if another
// was defined since, its workers are about to come, and the leader looks again.
type versionOp struct {
	typ              []byte
	version, highest uint32
}

func (o versionOp) encode() []byte {
	b := wire.AppendUint(wire.AppendBytes(nil, 1, o.typ), 2, uint64(o.version))
	return wire.AppendUint(b, 3, uint64(o.highest))
}

func decodeVersion(b []byte) (versionOp, error) {
	var o versionOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.typ)
		case 2:
			f.SetUint32(&o.version)
		case 3:
			f.SetUint32(&o.highest)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// setVersion executes set_workflow_version.
func setVersion(tx *core.Tx, o versionOp) ([]byte, error) {
	// Like a start, this refuses a version with which no run can begin.
	d, err := resolveVersion(tx, &startOp{typ: o.typ, version: o.version})
	if err != nil {
		return nil, err
	}
	n, err := readNewRuns(tx, o.typ)
	if err != nil {
		return nil, err
	}
	if n.set != o.version {
		n.set = o.version
		putNewRuns(tx, &d, n)
	}
	return defined(n.version(d.version), nil), nil
}

// serveVersion takes over which version the leader says that workers serve.
func serveVersion(tx *core.Tx, o versionOp) ([]byte, error) {
	d, found, err := readDefinition(tx, o.typ)
	if err != nil || !found || o.highest != d.version {
		return nil, err
	}
	n, err := readNewRuns(tx, o.typ)
	if err == nil && n.served != o.version {
		n.served = o.version
		putNewRuns(tx, &d, n)
	}
	return nil, err
}

// moveOp is the leader's operation that gives runs another version, which their code was not
// called in yet.
type moveOp struct {
	runs []uint64
	// version is set where a person moves them; 0: they go where new runs begin, unless
	// somebody asked for the version that they have.
	version uint32
	// keep: they stay, since their code was called.
	keep bool
}

func (o *moveOp) encode() []byte {
	var b []byte
	for _, number := range o.runs {
		b = wire.AppendUint(b, 1, number)
	}
	return wire.AppendBool(wire.AppendUint(b, 2, uint64(o.version)), 3, o.keep)
}

func decodeMove(b []byte) (moveOp, error) {
	var o moveOp
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number == 1 && f.WantVarint():
			o.runs = append(o.runs, f.Value)
		case f.Number == 2:
			f.SetUint32(&o.version)
		case f.Number == 3:
			f.SetBool(&o.keep)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func (x *execution) moveRuns(o moveOp) ([]byte, error) {
	for _, number := range o.runs {
		r, err := x.Run(number)
		if err != nil {
			return nil, err
		}
		switch {
		case r == nil || r.status != statusRunning || !r.unbegun():
		case o.keep:
			r.dirty = r.dirty || r.marked(markFree)
			r.marks &^= markFree
		case o.version != 0 || r.marked(markFree):
			if err := x.move(r, o.version); err != nil {
				return nil, err
			}
		}
	}
	return nil, nil
}

// unbegun reports whether the run's code has recorded nothing yet. Runs from before there were
// marks must not even have been paused.
func (r *run) unbegun() bool { return r.marked(markUnbegun) || r.advance == 0 && r.events == 1 }

// move lets a run begin with another version of its code; 0 is that of new runs.
func (x *execution) move(r *run, to uint32) error {
	d, found, err := readDefinition(x.tx, r.typ)
	if err != nil || !found || to > d.version {
		return err
	}
	if to == 0 {
		n, err := readNewRuns(x.tx, r.typ)
		if err != nil {
			return err
		}
		to = n.version(d.version)
	}
	if to == r.version {
		return nil
	}
	var data jsonwrite.Object
	data.Number("version", uint64(to)).Number("before", uint64(r.version))
	r.version = to
	r.marks |= markMoved | markUnbegun
	return x.record(r, workflows.KindMoved, entryTime(x.tx), data.Done())
}

// recordMoved says in the history of a run that was reset with which version it goes on, where
// its first event has another.
func (x *execution) recordMoved(r *run) error {
	if !r.marked(markMoved) {
		return nil
	}
	var data jsonwrite.Object
	return x.record(r, workflows.KindMoved, entryTime(x.tx), data.Number("version", uint64(r.version)).Done())
}

// noteVersions says how the versions of a workflow stand after something changed them.
type noteVersions struct {
	typ     string
	highest uint32 // that is defined
	newRuns
}
