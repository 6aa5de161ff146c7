package apply

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/definitions"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// New runs of a workflow begin with the newest version that workers serve. The state machine cannot see workers, so the
// leader commits which version that is (../../lead_versions.go). A person may choose another version. Runs whose code
// has recorded nothing yet can change to another version.

func putNewRuns(tx *core.Tx, d *runop.Definition, n rows.NewRuns) {
	tx.Put(rows.NameKey(rows.KindNewRuns, d.Name), n.Append(nil))
	tx.Note(note.Versions{Type: string(d.Name), Highest: d.Version, NewRuns: n})
}

// setVersion executes the operation set_workflow_version.
func setVersion(tx *core.Tx, o runop.Version) ([]byte, error) {
	// Like a start, this refuses a version with which no run can begin.
	d, err := definitions.ResolveVersion(tx, &runop.Start{Type: o.Type, Version: o.Version})
	if err != nil {
		return nil, err
	}
	n, err := rows.ReadNewRuns(tx, o.Type)
	if err != nil {
		return nil, err
	}
	if n.Set != o.Version {
		n.Set = o.Version
		putNewRuns(tx, &d, n)
	}
	return defined(n.Version(d.Version), nil), nil
}

// serveVersion executes serve_version, which stores the newest version that the connected workers serve.
func serveVersion(tx *core.Tx, o runop.Version) ([]byte, error) {
	d, found, err := definitions.Read(tx, o.Type)
	if err != nil || !found || o.Highest != d.Version {
		return nil, err
	}
	n, err := rows.ReadNewRuns(tx, o.Type)
	if err == nil && n.Served != o.Version {
		n.Served = o.Version
		putNewRuns(tx, &d, n)
	}
	return nil, err
}

func (x *execution) moveRuns(o runop.Move) ([]byte, error) {
	for _, number := range o.Runs {
		r, err := x.runs.Run(number)
		if err != nil {
			return nil, err
		}
		switch {
		case r == nil || r.Status != rows.StatusRunning || !r.Unbegun():
		case o.Keep:
			r.Dirty = r.Dirty || r.Marked(rows.MarkFree)
			r.Marks &^= rows.MarkFree
		case o.Version != 0 || r.Marked(rows.MarkFree):
			if err := move(x.tx, r, o.Version); err != nil {
				return nil, err
			}
		}
	}
	return nil, nil
}

// move changes the workflow version of a run that has not begun. If the given version is 0, the run gets the version
// with which new runs begin.
func move(tx *core.Tx, r *rows.Run, to uint32) error {
	d, found, err := definitions.Read(tx, r.Type)
	if err != nil || !found || to > d.Version {
		return err
	}
	if to == 0 {
		n, err := rows.ReadNewRuns(tx, r.Type)
		if err != nil {
			return err
		}
		to = n.Version(d.Version)
	}
	if to == r.Version {
		return nil
	}
	var data jsonwrite.Object
	data.Number("version", uint64(to)).Number("before", uint64(r.Version))
	r.Version = to
	r.Marks |= rows.MarkMoved | rows.MarkUnbegun
	return record(tx, r, run.KindMoved, rows.Now(tx), data.Done())
}

// recordMoved records the workflow version in the history after a reset, if the run was moved to another version.
func recordMoved(tx *core.Tx, r *rows.Run) error {
	if !r.Marked(rows.MarkMoved) {
		return nil
	}
	var data jsonwrite.Object
	return record(tx, r, run.KindMoved, rows.Now(tx), data.Number("version", uint64(r.Version)).Done())
}
