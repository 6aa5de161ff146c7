package definitions

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// Read reads the definition of a workflow.
func Read(tx *core.Tx, name []byte) (d runop.Definition, found bool, err error) {
	row, err := tx.Get(rows.NameKey(rows.KindDefinition, name))
	if row == nil || err != nil {
		return d, false, err
	}
	d, err = Parse(append([]byte(nil), row...))
	return d, err == nil, err
}

// Parse decodes the row of a workflow's definition. The result shares memory with row.
func Parse(row []byte) (runop.Definition, error) {
	b := wire.ReadRow(row)
	b.Version(rows.Version)
	message := b.Rest()
	if err := b.Done(rows.ErrCorrupt, "workflow"); err != nil {
		return runop.Definition{}, err
	}
	d, err := runop.DecodeStoredDefinition(message)
	if err != nil {
		err = rows.ErrCorrupt
	}
	return d, err
}

// ResolveVersion returns the definition for a start, and checks the requested version. If the start names no version,
// it sets o.Version to the version for new runs.
func ResolveVersion(tx *core.Tx, o *runop.Start) (runop.Definition, error) {
	d, found, err := Read(tx, o.Type)
	switch {
	case err != nil:
		return d, err
	case !found:
		return d, UnknownWorkflow(o.Type)
	case o.Version > d.Version:
		return d, UnknownVersion(o.Type, o.Version, d.Version)
	case o.Version == 0:
		n, err := rows.ReadNewRuns(tx, o.Type)
		o.Version = n.Version(d.Version)
		return d, err
	}
	return d, nil
}

// CheckKnown returns not_found unless a workflow is defined.
func CheckKnown(v *core.View, name []byte) error {
	row, err := v.Get(rows.Table, rows.NameKey(rows.KindDefinition, name))
	if row == nil && err == nil {
		return UnknownWorkflow(name)
	}
	return err
}

// UnknownWorkflow returns the not_found error for a workflow that was never defined.
func UnknownWorkflow(typ []byte) *event.Error {
	return event.Errorf(event.CodeNotFound, "there is no workflow %s: no worker has ever defined it", typ)
}

// UnknownVersion returns the not_found error for a version above the highest defined version.
func UnknownVersion(typ []byte, version, highest uint32) *event.Error {
	return event.Errorf(event.CodeNotFound, "workflow %s has no version %d: the highest is %d", typ, version, highest)
}

// DeclaredAttributes returns the attributes of all workflows, with their types.
func DeclaredAttributes(v *core.View) (map[string][]attr.Type, error) {
	declared := map[string][]attr.Type{}
	it := v.Scan(rows.Table, []byte{rows.KindDefinition}, []byte{rows.KindDefinition + 1}, false)
	defer it.Close()
	for it.Next() {
		d, err := Parse(it.Value())
		if err != nil {
			return nil, err
		}
		for _, a := range d.Attributes {
			if name := string(a.Name); !slices.Contains(declared[name], a.Type) {
				declared[name] = append(declared[name], a.Type)
			}
		}
	}
	return declared, it.Err()
}
