package engine

import (
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
)

// A signal enters the history before the code reads it, and apply cannot read the history. So each
// advance counts the unread signals by name. Code reads the signals of a name in order, so the unread
// signals are the last of their name. The end of the run names them.

// maxUnreadNames is how many names an advance may count.
const maxUnreadNames = 100

// unreadCounts is the row of a run that has unread signals:
//
//	version | uvarints: list, number of names | for each: text name, uvarints inHistory, kept
type unreadCounts struct {
	list  uint64 // names the rows of the kept starts, see unread_starts.go; 0: there are none
	names []unreadName
}

// unreadName counts the unread signals of one name.
type unreadName struct {
	name      []byte
	inHistory uint64
	kept      uint64 // rows of kept starts, for the last signals in history and inbox
}

// decodeUnreadName decodes an edri.v1.UnreadSignals.
func decodeUnreadName(b []byte) (n unreadName, err error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&n.name)
		case 2:
			f.SetUint64(&n.inHistory)
		default:
			f.Unknown()
		}
	}
	return n, f.Err()
}

func checkUnread(o *advanceOp) error {
	left := o.unreceived
	for i, n := range o.unread {
		if i == maxUnreadNames || n.inHistory > left {
			return invalid("unread: has over %d names, or more signals than unreceived", maxUnreadNames)
		}
		if err := checkSignal(&signal{name: n.name}); err != nil {
			return err
		}
		left -= n.inHistory
	}
	return nil
}

// of returns the counts of a name, which it adds if necessary.
func (u *unreadCounts) of(name []byte) *unreadName {
	i := slices.IndexFunc(u.names, func(n unreadName) bool { return string(n.name) == string(name) })
	if i < 0 {
		i = len(u.names)
		u.names = append(u.names, unreadName{name: name})
	}
	return &u.names[i]
}

func unreadOf(tx *core.Tx, r *run) (unreadCounts, error) {
	return parseUnread(tx.Get(numberKey(kindUnread, r.number)))
}

// unreadSignals counts the signals in a run's history that its code has not read, by name.
func unreadSignals(v *core.View, number uint64) (map[string]uint64, error) {
	u, err := parseUnread(v.Get(machineName, numberKey(kindUnread, number)))
	counts := map[string]uint64{}
	for _, n := range u.names {
		if n.inHistory > 0 {
			counts[string(n.name)] = n.inHistory
		}
	}
	return counts, err
}

// parseUnread takes the results of a Get.
func parseUnread(row []byte, err error) (u unreadCounts, _ error) {
	if row == nil || err != nil {
		return u, err
	}
	b := wire.ReadRow(clone(row))
	b.Version(rowVersion)
	u.list = b.Uvarint()
	for range min(b.Uvarint(), uint64(len(row))) {
		u.names = append(u.names, unreadName{name: b.Text(), inHistory: b.Uvarint(), kept: b.Uvarint()})
	}
	return u, b.Done(errRow, "unread signals")
}

func putUnread(tx *core.Tx, r *run, u unreadCounts) {
	names := slices.DeleteFunc(u.names, func(n unreadName) bool { return n.inHistory+n.kept == 0 })
	if len(names) == 0 {
		tx.Delete(numberKey(kindUnread, r.number))
		return
	}
	row := binary.AppendUvarint(binary.AppendUvarint([]byte{rowVersion}, u.list), uint64(len(names)))
	for _, n := range names {
		row = binary.AppendUvarint(binary.AppendUvarint(wire.AppendText(row, n.name), n.inHistory), n.kept)
	}
	tx.Put(numberKey(kindUnread, r.number), row)
}

// countUnread takes the counts of an advance, before its records are executed.
func countUnread(tx *core.Tx, r *run, o *advanceOp) error {
	if r.unreceived+o.unreceived == 0 && !r.unread() && r.advance > 0 || tx.Feature() < feature.UnreadSignals {
		return nil
	}
	if o.block != nil && len(o.records) == 0 {
		return nil // its counts come from a refused advance, or from half a replay
	}
	u, err := unreadOf(tx, r)
	if err != nil || len(u.names)+len(o.unread) == 0 {
		return err
	}
	for i := range u.names {
		u.names[i].inHistory = 0
	}
	for _, n := range o.unread {
		u.of(n.name).inHistory = n.inHistory
	}
	if err := dropReadStarts(tx, r, &u, o.firstUnconsumed(r)); err != nil {
		return err
	}
	putUnread(tx, r, u)
	return nil
}

// nameUnread records the signals in the history of an ending run that its code has not read.
// clearInbox records the signals in the inbox.
func (x *execution) nameUnread(r *run) error {
	if r.unreceived == 0 || r.advance == 0 || x.tx.Feature() < feature.UnreadSignals {
		return nil
	}
	u, err := unreadOf(x.tx, r)
	if err != nil {
		return err
	}
	unnamed := r.unreceived // a worker below feature level 5 gives no names
	for _, n := range u.names {
		unnamed -= min(unnamed, n.inHistory)
		if err := x.recordSignals(r, workflows.UnhandledUnread, n.name, n.inHistory); err != nil {
			return err
		}
	}
	return x.recordSignals(r, workflows.UnhandledUnread, nil, unnamed)
}

// recordSignals records a workflows.SignalCount, unless the count is 0.
func (x *execution) recordSignals(r *run, kind string, name []byte, count uint64) error {
	if count == 0 {
		return nil
	}
	var signals, data jsonwrite.Object
	signals.Text("name", name).Number("count", count)
	data.Text("kind", []byte(kind)).JSON("data", signals.Done())
	return x.record(r, workflows.KindUnhandled, entryTime(x.tx), data.Done())
}

// moveUnread gives the row to the run that goes on in the place of r.
func moveUnread(tx *core.Tx, r, next *run) error {
	u, err := unreadOf(tx, r)
	if len(u.names) > 0 {
		putUnread(tx, next, u)
		putUnread(tx, r, unreadCounts{})
	}
	return err
}

// forgetUnread deletes the row and the kept starts.
func forgetUnread(tx *core.Tx, r *run) error {
	u, err := unreadOf(tx, r)
	if err != nil || len(u.names) == 0 {
		return err
	}
	for i := range u.names {
		if err := trimStarts(tx, u.list, &u.names[i], 0); err != nil {
			return err
		}
	}
	putUnread(tx, r, unreadCounts{})
	return nil
}
