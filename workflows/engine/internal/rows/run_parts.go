package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
)

// Details are the fields of a run that seldom change. The stored layout is:
//
//	version | uvarint timeout | texts: memo, note, parent | from version 2 on uvarint root |
//	from version 3 on uvarint scheduled | from version 4 on uvarint priority |
//	from version 5 on texts: pausedBy, canceledBy | from version 6 on lineage |
//	from version 7 on uvarint grace period | from version 8 on text grace epoch, uvarint overdue since |
//	in version 9 text ancestors, one on each line | attributes
type Details struct {
	Timeout    int64
	Memo       []byte         // the user's JSON that is shown with the run
	Note       []byte         // why the run is paused, or who dismissed it
	Parent     []byte         // the parent run as ID/number, or empty if there is none
	Root       event.Position // the position of the parent's first event, or 0 if unknown
	Scheduled  int64          // the time for which a schedule started the run, or 0
	Priority   uint64         // the run's priority in queues, or 0 for the default
	Attributes map[string]attr.Value
	// PausedBy and CanceledBy name the principals who paused or canceled the run. They are empty if none is known.
	PausedBy, CanceledBy string
	Lineage              Lineage
	// GracePeriod is how long the run may clean up after its timeout. It is 0 if the run has no timeout, or must
	// stop at once.
	GracePeriod int64
	GraceEpoch  []byte // the cluster's epoch when the grace period last began, or empty if it has yet to begin
	// OverdueSince is when the run exceeded its timeout. It has a meaning only in a run with MarkOverdue.
	OverdueSince int64
	// Ancestors is set by SetAncestors, unless Parent says all.
	Ancestors []byte
}

// Append appends the encoded row to dst.
func (d *Details) Append(dst []byte) []byte {
	layout := byte(Version)
	switch {
	case len(d.Ancestors) > 0:
		layout = ancestorsVersion
	case len(d.GraceEpoch) > 0 || d.OverdueSince != 0:
		layout = overdueVersion
	case d.GracePeriod != 0:
		layout = graceVersion
	case d.Lineage.Original != 0:
		layout = lineageVersion
	case d.PausedBy != "" || d.CanceledBy != "":
		layout = actorsVersion
	case d.Priority != 0:
		layout = rankedVersion
	case d.Scheduled != 0:
		layout = scheduledVersion
	case d.Root != 0:
		layout = rootedVersion
	}
	dst = binary.AppendUvarint(append(dst, layout), uint64(d.Timeout))
	for _, text := range [...][]byte{d.Memo, d.Note, d.Parent} {
		dst = wire.AppendText(dst, text)
	}
	if layout != Version {
		dst = binary.AppendUvarint(dst, uint64(d.Root))
	}
	if layout >= scheduledVersion {
		dst = binary.AppendUvarint(dst, uint64(d.Scheduled))
	}
	if layout >= rankedVersion {
		dst = binary.AppendUvarint(dst, d.Priority)
	}
	if layout >= actorsVersion {
		dst = wire.AppendText(wire.AppendText(dst, d.PausedBy), d.CanceledBy)
	}
	if layout >= lineageVersion {
		dst = d.Lineage.append(dst)
	}
	if layout >= graceVersion {
		dst = binary.AppendUvarint(dst, uint64(d.GracePeriod))
	}
	if layout >= overdueVersion {
		dst = binary.AppendUvarint(wire.AppendText(dst, d.GraceEpoch), uint64(d.OverdueSince))
	}
	if layout == ancestorsVersion {
		dst = wire.AppendText(dst, d.Ancestors)
	}
	return AppendValues(dst, d.Attributes)
}

// ParseDetails decodes a run's details. A nil row gives the zero value.
func ParseDetails(row []byte) (Details, error) {
	if row == nil {
		return Details{}, nil // A run without details has no row.
	}
	b := wire.ReadRow(row)
	layout := b.Byte()
	d := Details{Timeout: int64(b.Uvarint()), Memo: b.Text(), Note: b.Text(), Parent: b.Text()}
	switch layout {
	case Version:
	case rootedVersion:
		d.Root = event.Position(b.Uvarint())
	case scheduledVersion:
		d.Root, d.Scheduled = event.Position(b.Uvarint()), int64(b.Uvarint())
	case rankedVersion, actorsVersion, lineageVersion, graceVersion, overdueVersion, ancestorsVersion:
		d.Root, d.Scheduled, d.Priority = event.Position(b.Uvarint()), int64(b.Uvarint()), b.Uvarint()
	default:
		b.Fail()
	}
	if layout >= actorsVersion {
		d.PausedBy, d.CanceledBy = string(b.Text()), string(b.Text())
	}
	if layout >= lineageVersion {
		d.Lineage = readLineage(&b)
	}
	if layout >= graceVersion {
		d.GracePeriod = int64(b.Uvarint())
	}
	if layout >= overdueVersion {
		d.GraceEpoch, d.OverdueSince = b.Text(), int64(b.Uvarint())
	}
	if layout == ancestorsVersion {
		d.Ancestors = b.Text()
	}
	d.Attributes = readValues(&b)
	return d, b.Done(ErrCorrupt, "details of a run")
}

// Outcome is how a run ended. The stored layout is: version | texts: result, error, both JSON.
type Outcome struct{ Result, Failure []byte }

// Size returns the total bytes of the result and the error.
func (o Outcome) Size() uint64 { return uint64(len(o.Result) + len(o.Failure)) }

// Append appends the encoded row to dst.
func (o Outcome) Append(dst []byte) []byte {
	return wire.AppendText(wire.AppendText(append(dst, Version), o.Result), o.Failure)
}

// ParseOutcome decodes a run's outcome. A nil row gives the zero value.
func ParseOutcome(row []byte) (Outcome, error) {
	if row == nil {
		return Outcome{}, nil
	}
	b := wire.ReadRow(row)
	b.Version(Version)
	o := Outcome{Result: b.Text(), Failure: b.Text()}
	return o, b.Done(ErrCorrupt, "outcome of a run")
}

// Entry is a row of a run's inbox: an input, such as a signal, that the run has not consumed yet. The stored layout is:
// version | flags | BE8 time | texts: kind, data.
type Entry struct {
	Mail       bool // a signal or an update
	Carried    bool // a signal from the previous run (../apply/carry.go); Run.Mail does not count it
	Time       int64
	Kind, Data []byte
	Actor      string // the sender; stored as a prefix of the row, see wire.AppendActor
}

// Append appends the encoded row to dst.
func (e *Entry) Append(dst []byte) []byte {
	dst = append(wire.AppendActor(dst, []byte(e.Actor)), Version, BoolByte(e.Mail)|BoolByte(e.Carried)<<1)
	dst = binary.BigEndian.AppendUint64(dst, uint64(e.Time))
	return wire.AppendText(wire.AppendText(dst, e.Kind), e.Data)
}

// ParseEntry decodes a pending input of a run. The result shares memory with the row.
func ParseEntry(row []byte) (Entry, error) {
	actor, row := wire.CutActor(row)
	b := wire.ReadRow(row)
	b.Version(Version)
	flags := b.Byte()
	e := Entry{Mail: flags&1 != 0, Carried: flags&2 != 0, Time: int64(b.BE8()), Kind: b.Text(), Data: b.Text(), Actor: string(actor)}
	return e, b.Done(ErrCorrupt, "entry of a run")
}

// Update is the row of an update. The stored layout is: version | state | texts: result, error, both JSON | text
// name, if it is known | text hash of the input, if it is known.
type Update struct {
	Done bool
	Name string // empty if the update came before feature.UpdateNames
	Hash string // of the input; empty if the update came before feature.UpdateInputs
	Outcome
}

// Append appends the encoded row to dst.
func (u *Update) Append(dst []byte) []byte {
	dst = append(dst, Version, BoolByte(u.Done))
	dst = wire.AppendText(wire.AppendText(dst, u.Result), u.Failure)
	if u.Name != "" {
		dst = wire.AppendText(dst, u.Name)
	}
	if u.Hash != "" {
		dst = wire.AppendText(dst, u.Hash)
	}
	return dst
}

// ParseUpdate decodes the row of an update. The result shares memory with row.
func ParseUpdate(row []byte) (Update, error) {
	b := wire.ReadRow(row)
	b.Version(Version)
	u := Update{Done: b.Byte() != 0, Outcome: Outcome{Result: b.Text(), Failure: b.Text()}}
	if b.More() {
		u.Name = string(b.Text())
	}
	if b.More() {
		u.Hash = string(b.Text())
	}
	return u, b.Done(ErrCorrupt, "update of a run")
}

// ParseTimer decodes the row of a timer. The stored layout is: BE8 due | BE8 number in the table of timers.
func ParseTimer(row []byte) (due int64, number uint64, err error) {
	b := wire.ReadRow(row)
	due, number = int64(b.BE8()), b.BE8()
	return due, number, b.Done(ErrCorrupt, "timer of a run")
}
