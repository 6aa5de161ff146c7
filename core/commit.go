package core

import (
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// Field numbers of edri.v1.Commit.
const (
	fieldEpoch         = 1
	fieldSession       = 2
	fieldFirstSequence = 3
	fieldSequence      = 4
	fieldAckedThrough  = 5
	fieldEach          = 6
	fieldOps           = 7
	fieldUnsearched    = 9
	fieldAfterSuccess  = 10
	fieldFingerprints  = 15
	fieldWaiter        = 16
	fieldPrincipal     = 17
	fieldEditions      = 18
	fieldUnseen        = 19
	fieldRefused       = 20
	fieldGranted       = 21
)

const fingerprintBytes = 24

// commit is a decoded edri.v1.Commit. Its byte slices point into the encoded message, and are not copies.
type commit struct {
	epoch        []byte // empty if the commit is valid in any epoch
	session      uint64
	first        uint64 // the commit's first sequence number in its client session; 0 without a session
	sequence     uint64
	acked        uint64
	each         bool
	unsearched   uint64 // the sender has searched for duplicates below this position; 0 if it has not searched
	afterSuccess bool   // the session's previous commit must have succeeded
	ops          []op
	appends      int // number of appends in ops
	fingerprints []byte
	waiter       uint64
	principal    []byte
	editions     Editions
	unseen       bool   // the receiving node did not know the session; see Seal.Unseen
	refused      []byte // the events that failed validation, encoded by appendRefusals
	granted      Granted
	sealed       bool // a field that only nodes set (fieldFingerprints or higher) is present, even if empty
	own          bool // a node built the commit itself; its fingerprints field is then present but empty
}

// op is one operation: its number and its message.
type op struct {
	number uint32
	body   []byte
}

// solo says that an operation must be the only one of its commit.
func (o op) solo() bool {
	return o.number > ops.Append && !ops.OfMachine(o.number)
}

// decode reads b into c, reusing the memory of c.ops, and returns the number of operations. It counts all operations
// but stores at most maxOps, so that a hostile commit cannot cause a large allocation.
func (c *commit) decode(b []byte, maxOps int) (int, error) {
	*c = commit{ops: c.ops[:0]}
	f := wire.Walk(b)
	n := 0
	for f.Next() {
		if f.Number == fieldOps {
			if !f.WantBytes() {
				break
			}
			n++
			if n > maxOps {
				continue
			}
			o, err := decodeOp(f.Bytes)
			if err != nil {
				return n, fmt.Errorf("operation %d: %w", n-1, err)
			}
			if o.number == ops.Append {
				c.appends++
			}
			c.ops = append(c.ops, o)
			continue
		}
		if f.Once() {
			c.decodeField(&f)
		}
	}
	if c.first == 0 {
		c.first = c.sequence
	}
	return n, f.Err()
}

func (c *commit) decodeField(f *wire.Fields) {
	switch f.Number {
	case fieldEpoch:
		if f.WantBytes() {
			c.epoch = f.Bytes
		}
	case fieldSession:
		if f.WantVarint() {
			c.session = f.Value
		}
	case fieldFirstSequence:
		if f.WantVarint() {
			c.first = f.Value
		}
	case fieldSequence:
		if f.WantVarint() {
			c.sequence = f.Value
		}
	case fieldAckedThrough:
		if f.WantVarint() {
			c.acked = f.Value
		}
	case fieldEach:
		if f.WantVarint() {
			c.each = f.Value != 0
		}
	case fieldUnsearched:
		if f.WantVarint() {
			c.unsearched = f.Value
		}
	case fieldAfterSuccess:
		c.afterSuccess = true
		if f.WantVarint() && f.Value == 0 { // an older node could not decode the field
			f.Failf("after_success can only be true")
		}
	case fieldFingerprints:
		if f.WantBytes() {
			c.fingerprints, c.sealed, c.own = f.Bytes, true, len(f.Bytes) == 0
		}
	case fieldWaiter:
		if f.WantVarint() {
			c.waiter, c.sealed = f.Value, true
		}
	case fieldPrincipal:
		if f.WantBytes() {
			c.principal, c.sealed = f.Bytes, true
		}
	case fieldEditions:
		if f.WantBytes() {
			c.sealed = true
			var err error
			if c.editions, err = parseEditions(f.Bytes); err != nil {
				f.Fail(err)
			}
		}
	case fieldUnseen:
		if f.WantVarint() {
			c.unseen, c.sealed = f.Value != 0, true
		}
	case fieldRefused:
		if f.WantBytes() {
			c.refused, c.sealed = f.Bytes, true
		}
	case fieldGranted:
		if f.WantBytes() {
			c.granted, c.sealed = f.Bytes, true
		}
	default:
		f.Unknown()
	}
}

// decodeOp reads an edri.v1.Op: exactly one field, which holds a message.
func decodeOp(b []byte) (op, error) {
	f := wire.Walk(b)
	if !f.Next() {
		f.Failf("an operation is empty")
		return op{}, f.Err()
	}
	if !f.WantBytes() {
		return op{}, f.Err()
	}
	if !f.Last() {
		return op{}, fmt.Errorf("%w: one operation holds several", wire.ErrMalformed)
	}
	return op{number: f.Number, body: f.Bytes}, nil
}

// appendOp is a decoded edri.v1.Append.
type appendOp struct {
	stream   []byte // if empty, the stream is the event's subject, or else its source
	expected event.Expected
	event    []byte // nil if the field is absent

	failIfDuplicate bool
}

func decodeAppend(b []byte) (appendOp, error) {
	a := appendOp{expected: event.ExpectAny}
	f := wire.Walk(b)
	for f.Next() && f.Once() {
		switch f.Number {
		case 1:
			if f.WantBytes() {
				a.stream = f.Bytes
			}
		case 2, 3:
			if !f.WantVarint() {
				break
			}
			if a.expected != event.ExpectAny {
				f.Failf("exists and revision exclude each other")
			} else if f.Number == 3 && f.Value > 1<<63-1 {
				f.Failf("expected revision %d is out of range", f.Value)
			} else if f.Number == 3 {
				a.expected = event.Expected(f.Value)
			} else if f.Value == 0 {
				f.Failf("exists can only be true")
			} else {
				a.expected = event.ExpectExists
			}
		case 4:
			if f.WantBytes() {
				a.event = f.Bytes
			}
		case 5:
			a.failIfDuplicate = true
			if f.WantVarint() && f.Value == 0 { // an older node could not decode the field
				f.Failf("fail_if_duplicate can only be true")
			}
		default:
			f.Unknown()
		}
	}
	return a, f.Err()
}

// decodeProducer reads an edri.v1.OpenProducer or DeleteProducer.
func decodeProducer(b []byte) (name []byte, err error) {
	f := wire.Walk(b)
	for f.Next() && f.Once() {
		if f.Number != 1 {
			f.Unknown()
		} else if f.WantBytes() {
			name = f.Bytes
		}
	}
	return name, f.Err()
}

// decodeEmpty reads a message without fields.
func decodeEmpty(b []byte) error {
	f := wire.Walk(b)
	if f.Next() {
		f.Unknown()
	}
	return f.Err()
}

// SealCommit appends the validated commit b to dst, with the fields that a node adds before replication. It is
// Seal.Append with only Seal.Waiter set, so the sender is anonymous.
func SealCommit(dst, b []byte, info CommitInfo, waiter uint64) []byte {
	return (&Seal{Waiter: waiter}).Append(dst, b, info)
}
