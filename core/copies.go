package core

import (
	"errors"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/store"
)

// lineageKey is the key of the cluster's epochs in the table meta. There is no row before the first restore.
var lineageKey = []byte("lineage")

// Lineage returns the cluster's id and its epochs.
func (v *View) Lineage() (origin.Lineage, error) {
	row, err := v.state.Get(v.core.tables.meta, lineageKey)
	return lineageOf(row, v.Epoch, err)
}

// Lineage returns the cluster's id and its epochs.
func (t *Tx) Lineage() (origin.Lineage, error) {
	row, err := t.tx.Get(t.core.tables.meta, lineageKey)
	return lineageOf(row, t.core.meta.Epoch, err)
}

func lineageOf(row []byte, epoch event.Epoch, err error) (origin.Lineage, error) {
	if err != nil {
		return nil, fmt.Errorf("read lineage: %w", err)
	}
	l, err := origin.ParseLineage(row)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errRow, err)
	}
	if l.Current() != epoch {
		// If the row lists only other epochs, the state was restored by a version of edri without links. That version
		// did not record where the new epoch began, so the cluster counts as a new cluster.
		return origin.Lineage{{Epoch: epoch}}, nil
	}
	return l, nil
}

// branch notes that a new epoch begins after the last event.
func (c *State) branch(epoch event.Epoch) error {
	l, err := (&Tx{core: c, tx: c.tx}).Lineage()
	if err == nil {
		c.put(c.tables.meta, lineageKey, append(l, origin.Branch{Epoch: epoch, After: c.meta.Mark.Last}).Append(nil))
	}
	return err
}

// Arrives sets the origin of the next event that this operation appends; see log.Record.
func (t *Tx) Arrives(origin string) { t.core.origin = origin }

// copies is set if the events that the current commit appends are copied from another cluster.
type copies struct {
	origins  []string // one origin for each remaining append
	machine  string
	conflict func(tx *Tx, origin string, encoded []byte, why *event.Error) error
}

// Copies sets the origins of the commit's following appends, in order. If such an append fails with id_conflict,
// conflict is called instead. An append with an empty origin is treated as a duplicate.
func (t *Tx) Copies(origins []string, conflict func(tx *Tx, origin string, encoded []byte, why *event.Error) error) {
	t.core.copies = copies{origins, t.machine, conflict}
}

// appendCopy appends a copied event, with the next origin from c.copies.
func (c *State) appendCopy(layer *store.Tx, a *appendOp, f *event.Fingerprint) (opResult, error) {
	from := c.copies.origins[0]
	c.origin, c.copies.origins = from, c.copies.origins[1:]
	if from == "" {
		return opResult{kind: resultAppended, duplicate: true}, nil
	}
	known, err := c.fingerprintOfCopy(a, f, from)
	if err != nil {
		return opResult{}, err
	}
	r, err := c.append(nil, a, &known)
	if err == nil {
		return r, nil
	}
	var why *event.Error
	if !errors.As(err, &why) || why.Code != event.CodeIDConflict {
		return r, err
	}
	tx := Tx{core: c, tx: layer, machine: c.copies.machine, table: c.tables.of(c.copies.machine)}
	return opResult{kind: resultAppended, position: why.Position, duplicate: true}, c.copies.conflict(&tx, from, a.event, why)
}
