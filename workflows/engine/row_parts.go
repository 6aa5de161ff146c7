package engine

import (
	"encoding/binary"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// details are the fields of a run that seldom change:
//
//	version | uvarint timeout | texts: memo, note, parent | from version 2 on uvarint root |
//	from version 3 on uvarint scheduled | from version 4 on uvarint priority |
//	from version 5 on texts: pausedBy, canceledBy | in version 6 lineage | attributes
type details struct {
	timeout    int64
	memo       []byte         // JSON
	note       []byte         // why it is paused, or was ended from outside
	parent     []byte         // ID/number
	root       event.Position // of the first event of the parent's history; 0: not known
	scheduled  int64          // the time for which a schedule started it; 0: none did
	priority   uint64         // in queues; 0: the default
	attributes map[string]value
	// pausedBy and canceledBy are principals; empty: nobody with a name.
	pausedBy, canceledBy string
	lineage              lineageRow
}

func (d *details) append(dst []byte) []byte {
	layout := byte(rowVersion)
	switch {
	case d.lineage.Original != 0:
		layout = lineageVersion
	case d.pausedBy != "" || d.canceledBy != "":
		layout = actorsVersion
	case d.priority != 0:
		layout = rankedVersion
	case d.scheduled != 0:
		layout = scheduledVersion
	case d.root != 0:
		layout = rootedVersion
	}
	dst = binary.AppendUvarint(append(dst, layout), uint64(d.timeout))
	for _, text := range [...][]byte{d.memo, d.note, d.parent} {
		dst = wire.AppendText(dst, text)
	}
	if layout != rowVersion {
		dst = binary.AppendUvarint(dst, uint64(d.root))
	}
	if layout >= scheduledVersion {
		dst = binary.AppendUvarint(dst, uint64(d.scheduled))
	}
	if layout >= rankedVersion {
		dst = binary.AppendUvarint(dst, d.priority)
	}
	if layout >= actorsVersion {
		dst = wire.AppendText(wire.AppendText(dst, d.pausedBy), d.canceledBy)
	}
	if layout == lineageVersion {
		dst = d.lineage.append(dst)
	}
	return appendValues(dst, d.attributes)
}

func parseDetails(row []byte) (details, error) {
	if row == nil {
		return details{}, nil // nothing was said
	}
	b := wire.ReadRow(row)
	layout := b.Byte()
	d := details{timeout: int64(b.Uvarint()), memo: b.Text(), note: b.Text(), parent: b.Text()}
	switch layout {
	case rowVersion:
	case rootedVersion:
		d.root = event.Position(b.Uvarint())
	case scheduledVersion:
		d.root, d.scheduled = event.Position(b.Uvarint()), int64(b.Uvarint())
	case rankedVersion, actorsVersion, lineageVersion:
		d.root, d.scheduled, d.priority = event.Position(b.Uvarint()), int64(b.Uvarint()), b.Uvarint()
	default:
		b.Fail()
	}
	if layout >= actorsVersion {
		d.pausedBy, d.canceledBy = string(b.Text()), string(b.Text())
	}
	if layout == lineageVersion {
		d.lineage = readLineage(&b)
	}
	d.attributes = readValues(&b)
	return d, b.Done(errRow, "details of a run")
}

// outcome is how a run ended: version | texts: result, error, both JSON.
type outcome struct{ result, failure []byte }

func (o outcome) size() uint64 { return uint64(len(o.result) + len(o.failure)) }

func (o outcome) append(dst []byte) []byte {
	return wire.AppendText(wire.AppendText(append(dst, rowVersion), o.result), o.failure)
}

func parseOutcome(row []byte) (outcome, error) {
	if row == nil {
		return outcome{}, nil
	}
	b := wire.ReadRow(row)
	b.Version(rowVersion)
	o := outcome{result: b.Text(), failure: b.Text()}
	return o, b.Done(errRow, "outcome of a run")
}

// entry is a row of a run's inbox: version | flags | BE8 time | texts: kind, data.
type entry struct {
	mail       bool // a signal or an update
	carried    bool // a signal, from the run before, see carry.go: not counted as mail
	time       int64
	kind, data []byte
	actor      string // who has sent it; stands before the row, see wire.AppendActor
}

func (e *entry) append(dst []byte) []byte {
	dst = append(wire.AppendActor(dst, []byte(e.actor)), rowVersion, flag(e.mail)|flag(e.carried)<<1)
	dst = binary.BigEndian.AppendUint64(dst, uint64(e.time))
	return wire.AppendText(wire.AppendText(dst, e.kind), e.data)
}

func parseEntry(row []byte) (entry, error) {
	actor, row := wire.CutActor(row)
	b := wire.ReadRow(row)
	b.Version(rowVersion)
	flags := b.Byte()
	e := entry{mail: flags&1 != 0, carried: flags&2 != 0, time: int64(b.BE8()), kind: b.Text(), data: b.Text(), actor: string(actor)}
	return e, b.Done(errRow, "entry of a run")
}

// update is the row of an update: version | state | texts: result, error, both JSON.
type update struct {
	done bool
	outcome
}

func (u *update) append(dst []byte) []byte {
	dst = append(dst, rowVersion, flag(u.done))
	return wire.AppendText(wire.AppendText(dst, u.result), u.failure)
}

func parseUpdate(row []byte) (update, error) {
	b := wire.ReadRow(row)
	b.Version(rowVersion)
	u := update{done: b.Byte() != 0, outcome: outcome{result: b.Text(), failure: b.Text()}}
	return u, b.Done(errRow, "update of a run")
}

// timer is the row of a timer: BE8 due, BE8 number in the table of timers.
func parseTimer(row []byte) (due int64, number uint64, err error) {
	b := wire.ReadRow(row)
	due, number = int64(b.BE8()), b.BE8()
	return due, number, b.Done(errRow, "timer of a run")
}
