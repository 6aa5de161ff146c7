package engine

import (
	"github.com/edri-io/edri/internal/format/wire"
)

// advanceOp is an edri.v1.AdvanceRun.
type advanceOp struct {
	target
	advance, nonce uint64
	records        []record
	busy           bool
	block          *block
	// carry are signals for the run that is to continue this one, and carryFrom how many went
	// before them.
	carry     []signal
	carryFrom uint64
	// unreceived are the signals of the history that the code has not received.
	unreceived, unreceivedBytes uint64
	signals                     [][]byte // names of those that the code waits for
	rules                       uint32   // by which the code is called; 0: as before
	version                     uint32   // of the code, with rules
	strict                      bool     // see strict.go
	trace                       trace
	unread                      []unreadName // unreceived, by name
	unfinished                  unfinishedWork
}

// firstUnconsumed returns the number of the first entry that the advance leaves in a run's inbox.
func (o *advanceOp) firstUnconsumed(r *run) uint64 {
	next := r.read + 1
	for i := range o.records {
		if o.records[i].entry != 0 {
			next++
		}
	}
	return next
}

// block is an edri.v1.RunBlock.
type block struct{ reason, details []byte }

// record is an edri.v1.RunRecord.
type record struct {
	entry      uint64
	reject     []byte
	kind, data []byte
	calls      []byte // see ids.CallsAttribute
	time       int64
	do         doing
	seq        uint64 // of do
	command    []byte // message of do, or its text
}

// doing is which of RunRecord.do is set: its field number.
type doing uint32

const (
	doNothing       doing = 0
	doSetTimer      doing = 10
	doCancelTimer   doing = 11
	doSendRequest   doing = 12
	doDropRequest   doing = 13
	doAwaitEvent    doing = 14
	doDropEvent     doing = 15
	doStartChild    doing = 16
	doCancelChild   doing = 17
	doFinishUpdate  doing = 18
	doSetAttributes doing = 19
	doEnd           doing = 20
	doAskPermit     doing = 21
	doDropPermit    doing = 22
	doSend          doing = 23
)

func decodeAdvance(b []byte) (advanceOp, error) {
	var o advanceOp
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case o.field(&f):
		case f.Number == 3:
			f.SetUint64(&o.advance)
		case f.Number == 4:
			f.SetUint64(&o.nonce)
		case f.Number == 5 && f.WantBytes():
			r, err := decodeRecord(f.Bytes)
			f.Fail(err)
			o.records = append(o.records, r)
		case f.Number == 6:
			f.SetBool(&o.busy)
		case f.Number == 7:
			var m []byte
			f.SetBytes(&m)
			if f.Err() == nil {
				decoded, err := decodeBlock(m)
				f.Fail(err)
				o.block = &decoded
			}
		case f.Number == 8 && f.WantBytes():
			s, err := decodeSignal(f.Bytes)
			f.Fail(err)
			o.carry = append(o.carry, s)
		case f.Number == 9:
			f.SetUint64(&o.carryFrom)
		case f.Number == 10:
			f.SetUint64(&o.unreceived)
		case f.Number == 11:
			f.SetUint64(&o.unreceivedBytes)
		case f.Number == 12 && f.WantBytes():
			o.signals = append(o.signals, f.Bytes)
		case f.Number == 13:
			f.SetUint32(&o.rules)
		case f.Number == 14:
			f.SetBool(&o.strict)
		case f.Number == 16:
			f.SetBytes(&o.trace.parent)
		case f.Number == 17:
			f.SetBytes(&o.trace.state)
		case f.Number == 30:
			f.SetUint32(&o.version)
		case f.Number == 31 && f.WantBytes():
			n, err := decodeUnreadName(f.Bytes)
			f.Fail(err)
			o.unread = append(o.unread, n)
		case f.Number == 32 && f.WantBytes():
			u, err := decodeUnfinished(f.Bytes)
			f.Fail(err)
			o.unfinished = append(o.unfinished, u)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func decodeBlock(b []byte) (block, error) {
	var o block
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.reason)
		case 2:
			f.SetBytes(&o.details)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func decodeRecord(b []byte) (record, error) {
	var r record
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&r.entry)
		case 2:
			f.SetBytes(&r.reject)
		case 3:
			f.SetBytes(&r.kind)
		case 4:
			f.SetInt64(&r.time)
		case 5:
			f.SetBytes(&r.data)
		case 6:
			f.SetBytes(&r.calls)
		default:
			decodeDo(&f, &r)
		}
	}
	return r, f.Err()
}

func decodeDo(f *wire.Fields, r *record) {
	if r.do != doNothing {
		f.Failf("a record does two things")
		return
	}
	switch r.do = doing(f.Number); r.do {
	case doCancelTimer, doDropRequest, doDropEvent, doDropPermit:
		f.SetUint64(&r.seq)
	case doSetTimer, doSendRequest, doAwaitEvent, doStartChild, doCancelChild, doFinishUpdate, doSetAttributes, doEnd, doAskPermit, doSend:
		f.SetBytes(&r.command)
	default:
		f.Unknown()
	}
}
