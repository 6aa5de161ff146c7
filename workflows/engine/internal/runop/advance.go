package runop

import (
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Advance is a decoded edri.v1.AdvanceRun, the operation by which a worker commits the progress of a run.
type Advance struct {
	rows.Target
	Advance, Nonce uint64
	Records        []Record
	Busy           bool
	Block          *Block
	// Carry holds signals for the run that will continue this run. CarryFrom is how many signals the worker has sent in
	// earlier commits.
	Carry     []Signal
	CarryFrom uint64
	// Unreceived counts the signals in the history that the code has not received, and UnreceivedBytes is their size.
	Unreceived, UnreceivedBytes uint64
	Signals                     [][]byte // the signal names that the code waits for
	Rules                       uint32   // the version of the replay algorithm; 0 leaves it unchanged
	Version                     uint32   // the workflow version; set only together with Rules
	Strict                      bool     // refuse the commit if the code has missed an input; see ../apply/strict.go
	Trace                       Trace
	Unread                      []UnreadName // the counts of unreceived signals, by name
	Unfinished                  rows.UnfinishedWork
	GracePeriod                 int64 // in nanoseconds; see ../apply/timeout.go
}

// FirstUnconsumed returns the number of r's first input, such as a signal, that is still pending after this commit.
func (o *Advance) FirstUnconsumed(r *rows.Run) uint64 {
	next := r.Read + 1
	for i := range o.Records {
		if o.Records[i].Entry != 0 {
			next++
		}
	}
	return next
}

// Block is a decoded edri.v1.RunBlock. It says why the worker pauses a run that cannot continue.
type Block struct{ Reason, Details []byte }

// Record is a decoded edri.v1.RunRecord: one history event that a worker sends, with an optional command such as "set a
// timer".
type Record struct {
	Entry      uint64
	Reject     []byte
	Kind, Data []byte
	Calls      []byte // the hashes that identify steps and other calls; see ids.CallsAttribute
	Time       int64
	Do         CommandKind
	Seq        uint64 // the operation that a cancel or drop command refers to
	Command    []byte // the encoded command, or the JSON for DoSetAttributes
}

// CommandKind identifies the command that a worker sends with a history event. The value is the command's protobuf
// field number in RunRecord.do.
type CommandKind uint32

const (
	DoNothing       CommandKind = 0
	DoSetTimer      CommandKind = 10
	DoCancelTimer   CommandKind = 11
	DoSendRequest   CommandKind = 12
	DoDropRequest   CommandKind = 13
	DoAwaitEvent    CommandKind = 14
	DoDropEvent     CommandKind = 15
	DoStartChild    CommandKind = 16
	DoCancelChild   CommandKind = 17
	DoFinishUpdate  CommandKind = 18
	DoSetAttributes CommandKind = 19
	DoEnd           CommandKind = 20
	DoAskPermit     CommandKind = 21
	DoDropPermit    CommandKind = 22
	DoSend          CommandKind = 23
)

// DecodeAdvance decodes an edri.v1.AdvanceRun.
func DecodeAdvance(b []byte) (Advance, error) {
	var o Advance
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case o.Field(&f):
		case f.Number == 3:
			f.SetUint64(&o.Advance)
		case f.Number == 4:
			f.SetUint64(&o.Nonce)
		case f.Number == 5 && f.WantBytes():
			r, err := decodeRecord(f.Bytes)
			f.Fail(err)
			o.Records = append(o.Records, r)
		case f.Number == 6:
			f.SetBool(&o.Busy)
		case f.Number == 7:
			var m []byte
			f.SetBytes(&m)
			if f.Err() == nil {
				decoded, err := decodeBlock(m)
				f.Fail(err)
				o.Block = &decoded
			}
		case f.Number == 8 && f.WantBytes():
			s, err := decodeSignal(f.Bytes)
			f.Fail(err)
			o.Carry = append(o.Carry, s)
		case f.Number == 9:
			f.SetUint64(&o.CarryFrom)
		case f.Number == 10:
			f.SetUint64(&o.Unreceived)
		case f.Number == 11:
			f.SetUint64(&o.UnreceivedBytes)
		case f.Number == 12 && f.WantBytes():
			o.Signals = append(o.Signals, f.Bytes)
		case f.Number == 13:
			f.SetUint32(&o.Rules)
		case f.Number == 14:
			f.SetBool(&o.Strict)
		case f.Number == 16:
			f.SetBytes(&o.Trace.Parent)
		case f.Number == 17:
			f.SetBytes(&o.Trace.State)
		case f.Number == 30:
			f.SetUint32(&o.Version)
		case f.Number == 31 && f.WantBytes():
			n, err := decodeUnreadName(f.Bytes)
			f.Fail(err)
			o.Unread = append(o.Unread, n)
		case f.Number == 32 && f.WantBytes():
			u, err := decodeUnfinished(f.Bytes)
			f.Fail(err)
			o.Unfinished = append(o.Unfinished, u)
		case f.Number == 40:
			f.SetInt64(&o.GracePeriod)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func decodeBlock(b []byte) (Block, error) {
	var o Block
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Reason)
		case 2:
			f.SetBytes(&o.Details)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func decodeRecord(b []byte) (Record, error) {
	var r Record
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&r.Entry)
		case 2:
			f.SetBytes(&r.Reject)
		case 3:
			f.SetBytes(&r.Kind)
		case 4:
			f.SetInt64(&r.Time)
		case 5:
			f.SetBytes(&r.Data)
		case 6:
			f.SetBytes(&r.Calls)
		default:
			decodeDo(&f, &r)
		}
	}
	return r, f.Err()
}

func decodeDo(f *wire.Fields, r *Record) {
	if r.Do != DoNothing {
		f.Failf("a record does two things")
		return
	}
	switch r.Do = CommandKind(f.Number); r.Do {
	case DoCancelTimer, DoDropRequest, DoDropEvent, DoDropPermit:
		f.SetUint64(&r.Seq)
	case DoSetTimer, DoSendRequest, DoAwaitEvent, DoStartChild, DoCancelChild, DoFinishUpdate, DoSetAttributes, DoEnd, DoAskPermit, DoSend:
		f.SetBytes(&r.Command)
	default:
		f.Unknown()
	}
}

// UnreadName counts the unread signals of one name.
type UnreadName struct {
	Name      []byte
	InHistory uint64
	Kept      uint64 // how many of the newest signals have an unread.KeptStart row
}

// decodeUnreadName decodes an edri.v1.UnreadSignals.
func decodeUnreadName(b []byte) (n UnreadName, err error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&n.Name)
		case 2:
			f.SetUint64(&n.InHistory)
		default:
			f.Unknown()
		}
	}
	return n, f.Err()
}

// decodeUnfinished decodes an edri.v1.UnfinishedWork.
func decodeUnfinished(b []byte) (u run.Unfinished, _ error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&u.Kind)
		case 2:
			f.SetString(&u.Name)
		case 3:
			f.SetUint64(&u.Count)
		default:
			f.Unknown()
		}
	}
	return u, f.Err()
}
