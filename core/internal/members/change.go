package members

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/internal/format/wire"
)

// ChangeKind is the kind of a membership change.
type ChangeKind uint8

// The kinds of membership change. Their numbers are stored, and must not change.
const (
	ChangeJoin    ChangeKind = 1 // the server Change.New becomes a voter
	ChangeRemove  ChangeKind = 2 // the server Change.Old is removed permanently
	ChangeReplace ChangeKind = 3 // the server Change.New becomes a voter in place of Change.Old
)

// Change is a membership change in progress. Only one change runs at a time. It is stored in the replicated state, so
// that a new leader can continue it. Its progress is recorded only in Raft's configuration.
type Change struct {
	Number  uint64 // unique; a later change has a higher number
	Kind    ChangeKind
	New     string // New and Old are the ids of the joining server and of the leaving server
	Old     string
	Address string // Raft address of the joining server
	Force   bool   // make the change even if the cluster loses its quorum
	Began   int64  // when the change began, in nanoseconds since 1970
	By      string // principal that requested the change; empty if anonymous
}

// String describes the change for people.
func (c Change) String() string {
	switch c.Kind {
	case ChangeJoin:
		return c.New + " joins"
	case ChangeRemove:
		return c.Old + " is removed"
	}
	return c.New + " replaces " + c.Old
}

// Same reports whether two changes have the same kind and the same servers.
func (c Change) Same(d Change) bool {
	return c.Kind == d.Kind && c.New == d.New && c.Old == d.Old
}

// AppendChange appends a change in protobuf encoding. The field numbers follow the order of the struct's fields.
func AppendChange(dst []byte, c Change) []byte {
	force := uint64(0)
	if c.Force {
		force = 1
	}
	dst = wire.AppendUint(dst, 1, c.Number)
	dst = wire.AppendUint(dst, 2, uint64(c.Kind))
	dst = wire.AppendBytes(dst, 3, c.New)
	dst = wire.AppendBytes(dst, 4, c.Old)
	dst = wire.AppendBytes(dst, 5, c.Address)
	dst = wire.AppendUint(dst, 6, force)
	dst = wire.AppendUint(dst, 7, uint64(c.Began))
	return wire.AppendBytes(dst, 8, c.By)
}

func decodeChange(b []byte) (Change, error) {
	var c Change
	var kind, force, began uint64
	numbers := map[uint32]*uint64{1: &c.Number, 2: &kind, 6: &force, 7: &began}
	texts := map[uint32]*string{3: &c.New, 4: &c.Old, 5: &c.Address, 8: &c.By}
	f := wire.Walk(b)
	for f.Next() && f.Once() {
		if number, text := numbers[f.Number], texts[f.Number]; number != nil && f.WantVarint() {
			*number = f.Value
		} else if text != nil && f.WantBytes() {
			*text = string(f.Bytes)
		} else {
			f.Unknown()
		}
	}
	c.Kind, c.Force, c.Began = ChangeKind(kind), force != 0, int64(began)
	if c.Kind < ChangeJoin || c.Kind > ChangeReplace {
		f.Fail(fmt.Errorf("kind of change %d", kind))
	}
	return c, f.Err()
}

// These are the keys of the table "changes", which tracks membership changes. The table also has a row expect/NAME for
// each planned replacement. That row holds the id of the server that the next node called NAME will replace.
var (
	pendingChangeKey = []byte("pending") // the change that is under way
	// lastChangeKey is the key of the last membership change that has ended. The row is a protobuf message: field 1 is
	// the change's number, and field 2 says why the change was abandoned.
	lastChangeKey = []byte("last")
)

const expectPrefix = "expect/"

func decodeChangeRow(row []byte) (*Change, error) {
	if row == nil {
		return nil, nil
	}
	change, err := decodeChange(row)
	if err != nil {
		return nil, fmt.Errorf("%w: change: %w", rows.ErrCorrupt, err)
	}
	return &change, nil
}
