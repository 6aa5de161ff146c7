package core

import (
	"fmt"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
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

// append appends the change in protobuf encoding. The field numbers follow the order of the struct's fields.
func (c Change) append(dst []byte) []byte {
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

// BeginChangeCommit returns the commit that begins a membership change. The commit fails with the error code
// unavailable while a different change is in progress. Repeating the current change succeeds.
func BeginChangeCommit(c Change, waiter uint64) []byte {
	return InternalCommit(ops.BeginChange, wire.AppendBytes(nil, 1, c.append(nil)), waiter)
}

// EndChangeCommit returns the commit that ends a membership change. The reason says why the change was abandoned, and
// is empty if it succeeded. If a server id is given, that server is marked as permanently removed.
func EndChangeCommit(number uint64, removed, reason string, waiter uint64) []byte {
	body := wire.AppendBytes(nil, 1, removed)
	body = wire.AppendUint(body, 2, number)
	body = wire.AppendBytes(body, 3, reason)
	return InternalCommit(ops.EndChange, body, waiter)
}

// ExpectCommit returns the commit that lets the next node with the given name replace a server. If that server's id
// (old) is empty, the commit cancels the planned replacement.
func ExpectCommit(name, old string, waiter uint64) []byte {
	body := wire.AppendBytes(nil, 1, name)
	body = wire.AppendBytes(body, 2, old)
	return InternalCommit(ops.Expect, body, waiter)
}

func (c *State) beginChange(b []byte) error {
	change, err := decodeChange(b)
	if err != nil {
		return fmt.Errorf("%w: change: %w", ErrUndecodable, err)
	}
	pending, err := c.pendingChange()
	if err != nil {
		return err
	}
	if pending != nil {
		if pending.Same(change) {
			return nil
		}
		return event.Errorf(event.CodeUnavailable, "one change of the members at a time: %s", pending)
	}
	if change.New != "" {
		m, err := c.member([]byte(change.New))
		if err != nil {
			return err
		}
		if m.Removed {
			return event.Errorf(event.CodeDenied, "%s was removed from the cluster", change.New)
		}
		m.RaftAddress = change.Address
		c.put(c.tables.members, []byte(change.New), m.appendRow(nil))
	}
	change.Number, change.Began, change.By = c.nextIncarnation(), c.meta.Stamp, c.principal
	c.put(c.tables.changes, pendingChangeKey, change.append(nil))
	return c.auditChange(typeMembersChanging, change, nil)
}

func (c *State) endChange(in internalOp) error {
	pending, err := c.pendingChange()
	if err != nil || pending == nil || pending.Number != in.value {
		return err // nil if the change has already ended
	}
	c.delete(c.tables.changes, pendingChangeKey)
	last := wire.AppendUint(nil, 1, in.value)
	c.put(c.tables.changes, lastChangeKey, wire.AppendBytes(last, 2, in.more))
	if len(in.text) > 0 {
		c.put(c.tables.members, in.text, Member{Removed: true}.appendRow(nil))
		if err := c.dropExpectations(string(in.text)); err != nil {
			return err
		}
	}
	return c.auditChange(typeMembersChanged, *pending, in.more)
}

// dropExpectations cancels every plan to replace the given server, after that server has left the cluster.
func (c *State) dropExpectations(old string) error {
	it := c.tx.Scan(c.tables.changes, []byte(expectPrefix), prefixEnd(expectPrefix), false)
	var keys []string
	for it.Next() {
		if string(it.Value()) == old {
			keys = append(keys, string(it.Key()))
		}
	}
	err := it.Err()
	it.Close()
	if err != nil {
		return fmt.Errorf("read expectations: %w", err)
	}
	for _, key := range keys {
		c.delete(c.tables.changes, []byte(key))
	}
	return nil
}

func (c *State) expect(in internalOp) error {
	if len(in.text) == 0 {
		return event.Errorf(event.CodeInvalid, "no name of the node that is to come")
	}
	key := append([]byte(expectPrefix), in.text...)
	if len(in.bytes) == 0 {
		c.delete(c.tables.changes, key)
	} else {
		c.put(c.tables.changes, key, in.bytes)
	}
	return c.auditExpectation(in.text, in.bytes)
}

func (c *State) pendingChange() (*Change, error) {
	row, err := c.tx.Get(c.tables.changes, pendingChangeKey)
	if err != nil {
		return nil, fmt.Errorf("read change: %w", err)
	}
	return decodeChangeRow(row)
}

func decodeChangeRow(row []byte) (*Change, error) {
	if row == nil {
		return nil, nil
	}
	change, err := decodeChange(row)
	if err != nil {
		return nil, fmt.Errorf("%w: change: %w", errRow, err)
	}
	return &change, nil
}

// PendingChange returns the membership change in progress, or nil.
func (v *View) PendingChange() (*Change, error) {
	row, err := v.state.Get(v.core.tables.changes, pendingChangeKey)
	if err != nil {
		return nil, fmt.Errorf("read change: %w", err)
	}
	return decodeChangeRow(row)
}

// LastChange returns the number of the last membership change that ended, or 0. If that change was abandoned, reason
// says why.
func (v *View) LastChange() (number uint64, reason string, err error) {
	row, err := v.state.Get(v.core.tables.changes, lastChangeKey)
	if err != nil {
		return 0, "", fmt.Errorf("read last change: %w", err)
	}
	f := wire.Walk(row)
	for f.Next() && f.Once() {
		switch {
		case f.Number == 1 && f.WantVarint():
			number = f.Value
		case f.Number == 2 && f.WantBytes():
			reason = string(f.Bytes)
		default:
			f.Unknown()
		}
	}
	return number, reason, f.Err()
}

// Expected returns the id of the server that the next node with the given name will replace, or "".
func (v *View) Expected(name string) (string, error) {
	row, err := v.state.Get(v.core.tables.changes, []byte(expectPrefix+name))
	if err != nil {
		return "", fmt.Errorf("read expectation: %w", err)
	}
	return string(row), nil
}

// Expectations maps the name of each expected node to the id of the server that it will replace.
func (v *View) Expectations() (map[string]string, error) {
	it := v.state.Scan(v.core.tables.changes, []byte(expectPrefix), prefixEnd(expectPrefix), false)
	defer it.Close()
	var found map[string]string
	for it.Next() {
		if found == nil {
			found = map[string]string{}
		}
		found[strings.TrimPrefix(string(it.Key()), expectPrefix)] = string(it.Value())
	}
	if err := it.Err(); err != nil {
		return nil, fmt.Errorf("read expectations: %w", err)
	}
	return found, nil
}
