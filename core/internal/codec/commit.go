package codec

import (
	"errors"
	"fmt"
	"math"

	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// ErrUndecodable says that this node cannot decode a committed Raft entry. The node must stop instead of skipping the
// entry, because other nodes may have applied it.
var ErrUndecodable = errors.New("entry cannot be decoded")

// Field numbers of edri.v1.Commit.
const (
	FieldEpoch         = 1
	FieldSession       = 2
	FieldFirstSequence = 3
	FieldSequence      = 4
	FieldAckedThrough  = 5
	FieldEach          = 6
	FieldOps           = 7
	FieldUnsearched    = 9
	FieldAfterSuccess  = 10
	FieldFingerprints  = 15
	FieldWaiter        = 16
	FieldPrincipal     = 17
	FieldEditions      = 18
	FieldUnseen        = 19
	FieldRefused       = 20
	FieldGranted       = 21
)

// FingerprintBytes is the size of the hashes by which a duplicate of one event is detected.
const FingerprintBytes = 24

// Commit is a decoded edri.v1.Commit. Its byte slices point into the encoded message, and are not copies.
type Commit struct {
	Epoch        []byte // empty if the commit is valid in any epoch
	Session      uint64
	First        uint64 // the commit's first sequence number in its client session; 0 without a session
	Sequence     uint64
	Acked        uint64
	Each         bool
	Unsearched   uint64 // the sender has searched for duplicates below this position; 0 if it has not searched
	AfterSuccess bool   // the session's previous commit must have succeeded
	Ops          []Op
	Appends      int // number of appends in ops
	Fingerprints []byte
	Waiter       uint64
	Principal    []byte
	Editions     Editions
	Unseen       bool   // the receiving node did not know the session; see core.Seal
	Refused      []byte // the events that failed validation, encoded by AppendRefusals
	Granted      []byte // the encoded core.Granted
	Sealed       bool   // a field that only nodes set (FieldFingerprints or higher) is present, even if empty
	Own          bool   // a node built the commit itself; its fingerprints field is then present but empty
}

// Decode reads b into c, reusing the memory of c.Ops, and returns the number of operations. It counts all operations
// but stores at most maxOps, so that a hostile commit cannot cause a large allocation.
func (c *Commit) Decode(b []byte, maxOps int) (int, error) {
	*c = Commit{Ops: c.Ops[:0]}
	f := wire.Walk(b)
	n := 0
	for f.Next() {
		if f.Number == FieldOps {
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
			if o.Number == ops.Append {
				c.Appends++
			}
			c.Ops = append(c.Ops, o)
			continue
		}
		if f.Once() {
			c.decodeField(&f)
		}
	}
	if c.First == 0 {
		c.First = c.Sequence
	}
	return n, f.Err()
}

func (c *Commit) decodeField(f *wire.Fields) {
	switch f.Number {
	case FieldEpoch:
		if f.WantBytes() {
			c.Epoch = f.Bytes
		}
	case FieldSession:
		if f.WantVarint() {
			c.Session = f.Value
		}
	case FieldFirstSequence:
		if f.WantVarint() {
			c.First = f.Value
		}
	case FieldSequence:
		if f.WantVarint() {
			c.Sequence = f.Value
		}
	case FieldAckedThrough:
		if f.WantVarint() {
			c.Acked = f.Value
		}
	case FieldEach:
		if f.WantVarint() {
			c.Each = f.Value != 0
		}
	case FieldUnsearched:
		if f.WantVarint() {
			c.Unsearched = f.Value
		}
	case FieldAfterSuccess:
		c.AfterSuccess = true
		if f.WantVarint() && f.Value == 0 { // an older node could not decode the field
			f.Failf("after_success can only be true")
		}
	case FieldFingerprints:
		if f.WantBytes() {
			c.Fingerprints, c.Sealed, c.Own = f.Bytes, true, len(f.Bytes) == 0
		}
	case FieldWaiter:
		if f.WantVarint() {
			c.Waiter, c.Sealed = f.Value, true
		}
	case FieldPrincipal:
		if f.WantBytes() {
			c.Principal, c.Sealed = f.Bytes, true
		}
	case FieldEditions:
		if f.WantBytes() {
			c.Sealed = true
			var err error
			if c.Editions, err = ParseEditions(f.Bytes); err != nil {
				f.Fail(err)
			}
		}
	case FieldUnseen:
		if f.WantVarint() {
			c.Unseen, c.Sealed = f.Value != 0, true
		}
	case FieldRefused:
		if f.WantBytes() {
			c.Refused, c.Sealed = f.Bytes, true
		}
	case FieldGranted:
		if f.WantBytes() {
			c.Granted, c.Sealed = f.Bytes, true
		}
	default:
		f.Unknown()
	}
}

// DecodeSealed decodes a commit from a Raft entry, including the fields that the receiving node has added (see
// core.Seal).
// Nodes of this version always add these fields, and send only commits that pass core.CheckCommit.
func DecodeSealed(m *Commit, b []byte) error {
	if _, err := m.Decode(b, math.MaxInt); err != nil {
		return err
	}
	if len(m.Fingerprints) != m.Appends*FingerprintBytes {
		return fmt.Errorf("%d bytes of fingerprints for %d appends", len(m.Fingerprints), m.Appends)
	}
	if m.Session != 0 && (m.First == 0 || m.First > m.Sequence || m.Sequence == math.MaxUint64) {
		return fmt.Errorf("sequences %d to %d", m.First, m.Sequence)
	}
	for _, o := range m.Ops {
		if o.Solo() && (len(m.Ops) > 1 || m.Each) {
			return fmt.Errorf("operation %d is not alone in its commit", o.Number)
		}
	}
	return nil
}
