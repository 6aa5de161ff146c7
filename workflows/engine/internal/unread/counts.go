package unread

import (
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A signal enters the history before the code reads it, and the state machine cannot read the history. So in each
// commit the worker counts the unread signals by name. Code reads the signals of one name in order, so the unread
// signals are always the newest. When the run ends, the state machine records the counts in the history.

// Counts is the row that counts a run's unread signals by name. The stored layout is:
//
//	version | uvarints: list, number of names | for each: text name, uvarints inHistory, kept
type Counts struct {
	List  uint64 // the id in the keys of the run's KeptStart rows, or 0 if there are none
	Names []runop.UnreadName
}

// of returns the counts for a signal name. It adds the name to u if the name is missing.
func (u *Counts) of(name []byte) *runop.UnreadName {
	i := slices.IndexFunc(u.Names, func(n runop.UnreadName) bool { return string(n.Name) == string(name) })
	if i < 0 {
		i = len(u.Names)
		u.Names = append(u.Names, runop.UnreadName{Name: name})
	}
	return &u.Names[i]
}

// Of reads the counts of a run's unread signals.
func Of(tx *core.Tx, r *rows.Run) (Counts, error) {
	return Parse(tx.Get(rows.NumberKey(rows.KindUnread, r.Number)))
}

// ByName counts the signals in a run's history that its code has not read, by name.
func ByName(v *core.View, number uint64) (map[string]uint64, error) {
	u, err := Parse(v.Get(rows.Table, rows.NumberKey(rows.KindUnread, number)))
	counts := map[string]uint64{}
	for _, n := range u.Names {
		if n.InHistory > 0 {
			counts[string(n.Name)] = n.InHistory
		}
	}
	return counts, err
}

// Parse decodes a row of Counts. The arguments are the results of reading the row with Get.
func Parse(row []byte, err error) (u Counts, _ error) {
	if row == nil || err != nil {
		return u, err
	}
	b := wire.ReadRow(rows.Clone(row))
	b.Version(rows.Version)
	u.List = b.Uvarint()
	for range min(b.Uvarint(), uint64(len(row))) {
		u.Names = append(u.Names, runop.UnreadName{Name: b.Text(), InHistory: b.Uvarint(), Kept: b.Uvarint()})
	}
	return u, b.Done(rows.ErrCorrupt, "unread signals")
}

func putUnread(tx *core.Tx, r *rows.Run, u Counts) {
	names := slices.DeleteFunc(u.Names, func(n runop.UnreadName) bool { return n.InHistory+n.Kept == 0 })
	if len(names) == 0 {
		tx.Delete(rows.NumberKey(rows.KindUnread, r.Number))
		return
	}
	row := binary.AppendUvarint(binary.AppendUvarint([]byte{rows.Version}, u.List), uint64(len(names)))
	for _, n := range names {
		row = binary.AppendUvarint(binary.AppendUvarint(wire.AppendText(row, n.Name), n.InHistory), n.Kept)
	}
	tx.Put(rows.NumberKey(rows.KindUnread, r.Number), row)
}

// Count stores the counts of unread signals that a worker reports with a run's progress. Call it before o.Records are
// executed.
func Count(tx *core.Tx, r *rows.Run, o *runop.Advance) error {
	if r.Unreceived+o.Unreceived == 0 && !r.Unread() && r.Advance > 0 || tx.Feature() < feature.UnreadSignals {
		return nil
	}
	if o.Block != nil && len(o.Records) == 0 {
		return nil // The counts are unreliable: they follow a refused commit or an incomplete replay.
	}
	u, err := Of(tx, r)
	if err != nil || len(u.Names)+len(o.Unread) == 0 {
		return err
	}
	for i := range u.Names {
		u.Names[i].InHistory = 0
	}
	for _, n := range o.Unread {
		u.of(n.Name).InHistory = n.InHistory
	}
	if err := dropReadStarts(tx, r, &u, o.FirstUnconsumed(r)); err != nil {
		return err
	}
	putUnread(tx, r, u)
	return nil
}

// Move transfers r's counts of unread signals to the run that replaces r, together with the stored start operations
// that brought these signals.
func Move(tx *core.Tx, r, next *rows.Run) error {
	u, err := Of(tx, r)
	if len(u.Names) > 0 {
		putUnread(tx, next, u)
		putUnread(tx, r, Counts{})
	}
	return err
}

// Forget deletes a run's counts of unread signals, and the stored start operations that brought these signals.
func Forget(tx *core.Tx, r *rows.Run) error {
	u, err := Of(tx, r)
	if err != nil || len(u.Names) == 0 {
		return err
	}
	for i := range u.Names {
		if err := trimStarts(tx, u.List, &u.Names[i], 0); err != nil {
			return err
		}
	}
	putUnread(tx, r, Counts{})
	return nil
}
