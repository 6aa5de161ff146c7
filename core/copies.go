package core

import (
	"errors"
	"fmt"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/store"
)

// lineageKey is the key of the cluster's epochs in the table meta. There is no row before the first restore.
var lineageKey = []byte("lineage")

// Lineage returns the cluster's id and its epochs.
func (v *View) Lineage() (origin.Lineage, error) {
	row, err := v.state.Get(v.tables.Meta, lineageKey)
	return lineageOf(row, v.Epoch, err)
}

// Lineage returns the cluster's id and its epochs.
func (t *Tx) Lineage() (origin.Lineage, error) {
	row, err := t.tx.Get(t.applier.tables.Meta, lineageKey)
	return lineageOf(row, t.applier.meta.Epoch, err)
}

func lineageOf(row []byte, epoch event.Epoch, err error) (origin.Lineage, error) {
	if err != nil {
		return nil, fmt.Errorf("read lineage: %w", err)
	}
	l, err := origin.ParseLineage(row)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", rows.ErrCorrupt, err)
	}
	if l.Current() != epoch {
		// If the row lists only other epochs, the state was restored by a version of edri without links. That version
		// did not record where the new epoch began, so the cluster counts as a new cluster.
		return origin.Lineage{{Epoch: epoch}}, nil
	}
	return l, nil
}

// branch adds a new epoch to the stored list of the cluster's epochs. The epoch begins after the journal's last event.
func (c *applier) branch(epoch event.Epoch) error {
	l, err := (&Tx{applier: c, tx: c.tx}).Lineage()
	if err == nil {
		c.table(c.tables.Meta).Put(lineageKey, append(l, origin.Branch{Epoch: epoch, After: c.meta.Mark.Last}).Append(nil))
	}
	return err
}

// Arrives marks the next event that this operation appends as a copy from another cluster. The origin says where the
// event came from; see log.Record.
func (t *Tx) Arrives(origin string) { t.applier.origin = origin }

// copies holds the information for a commit whose events are copied from another cluster. It is unused in
// other commits.
type copies struct {
	origins  []string // for each remaining append, where its event came from
	machine  string
	conflict func(tx *Tx, origin string, encoded []byte, why *event.Error) error
}

// Copies marks the commit's following appends as copies from another cluster. Pass one origin for each append, in
// order, which says where its event came from. An append with an empty origin is skipped as a duplicate. If an append
// would fail with id_conflict, the conflict callback is called instead.
func (t *Tx) Copies(origins []string, conflict func(tx *Tx, origin string, encoded []byte, why *event.Error) error) {
	t.applier.copies = copies{origins, t.machine, conflict}
}

// appendCopy appends an event that was copied from another cluster. The next element of c.copies.origins says where the
// event came from.
func (c *applier) appendCopy(layer *store.Tx, a *codec.Append, f *event.Fingerprint) (codec.OpResult, error) {
	from := c.copies.origins[0]
	c.origin, c.copies.origins = from, c.copies.origins[1:]
	if from == "" {
		return codec.OpResult{Kind: codec.ResultAppended, Duplicate: true}, nil
	}
	known, err := c.fingerprintOfCopy(a, f, from)
	if err != nil {
		return codec.OpResult{}, err
	}
	r, err := c.append(nil, a, &known)
	if err == nil {
		return r, nil
	}
	var why *event.Error
	if !errors.As(err, &why) || why.Code != event.CodeIDConflict {
		return r, err
	}
	tx := Tx{applier: c, tx: layer, machine: c.copies.machine, table: c.tables.Of(c.copies.machine)}
	return codec.OpResult{Kind: codec.ResultAppended, Position: why.Position, Duplicate: true}, c.copies.conflict(&tx, from, a.Event, why)
}
