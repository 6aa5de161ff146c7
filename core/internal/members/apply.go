package members

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Tables gives apply access to the members and their changes.
type Tables struct{ members, changes rows.Table }

// NewTables takes the tables "members" and "changes".
func NewTables(members, changes rows.Table) Tables { return Tables{members, changes} }

// member returns the row of a server, including changes that readers cannot see yet.
func (t Tables) member(id []byte) (Member, error) {
	row, err := t.members.Get(id)
	if err != nil {
		return Member{}, fmt.Errorf("read member: %w", err)
	}
	return DecodeMember(string(id), row)
}

// Advertise stores a node's API URL and Raft address (operation 101).
func (t Tables) Advertise(in codec.ClusterOp) error {
	if len(in.Text) == 0 {
		return event.Errorf(event.CodeInvalid, "a member without a server id")
	}
	m, err := t.member(in.Text)
	if err != nil {
		return err
	}
	if m.Removed {
		return event.Errorf(event.CodeDenied, "%s was removed from the cluster", in.Text)
	}
	m.APIURL, m.RaftAddress = string(in.Bytes), string(in.More)
	t.members.Put(in.Text, m.appendRow(nil))
	return nil
}

// Begin executes begin_change for a principal. It returns the change, or nil if that change had already begun.
func (t Tables) Begin(meta *rows.Meta, principal string, b []byte) (*Change, error) {
	change, err := decodeChange(b)
	if err != nil {
		return nil, fmt.Errorf("%w: change: %w", codec.ErrUndecodable, err)
	}
	pending, err := t.pendingChange()
	if err != nil {
		return nil, err
	}
	if pending != nil {
		if pending.Same(change) {
			return nil, nil
		}
		return nil, event.Errorf(event.CodeUnavailable, "one change of the members at a time: %s", pending)
	}
	if change.New != "" {
		m, err := t.member([]byte(change.New))
		if err != nil {
			return nil, err
		}
		if m.Removed {
			return nil, event.Errorf(event.CodeDenied, "%s was removed from the cluster", change.New)
		}
		m.RaftAddress = change.Address
		t.members.Put([]byte(change.New), m.appendRow(nil))
	}
	change.Number, change.Began, change.By = rows.NextIncarnation(meta), meta.Stamp, principal
	t.changes.Put(pendingChangeKey, AppendChange(nil, change))
	return &change, nil
}

// End executes end_change. It returns the change, or nil if that change had already ended.
func (t Tables) End(in codec.ClusterOp) (*Change, error) {
	pending, err := t.pendingChange()
	if err != nil || pending == nil || pending.Number != in.Value {
		return nil, err
	}
	t.changes.Delete(pendingChangeKey)
	last := wire.AppendUint(nil, 1, in.Value)
	t.changes.Put(lastChangeKey, wire.AppendBytes(last, 2, in.More))
	if len(in.Text) > 0 {
		t.members.Put(in.Text, Member{Removed: true}.appendRow(nil))
		if err := t.dropExpectations(string(in.Text)); err != nil {
			return nil, err
		}
	}
	return pending, nil
}

// dropExpectations cancels every plan to replace the given server, after that server has left the cluster.
func (t Tables) dropExpectations(old string) error {
	it := t.changes.Scan([]byte(expectPrefix), rows.PrefixEnd(expectPrefix), false)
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
		t.changes.Delete([]byte(key))
	}
	return nil
}

// Expect executes expect, which plans or cancels the replacement of a server.
func (t Tables) Expect(in codec.ClusterOp) error {
	if len(in.Text) == 0 {
		return event.Errorf(event.CodeInvalid, "no name of the node that is to come")
	}
	key := append([]byte(expectPrefix), in.Text...)
	if len(in.Bytes) == 0 {
		t.changes.Delete(key)
	} else {
		t.changes.Put(key, in.Bytes)
	}
	return nil
}

func (t Tables) pendingChange() (*Change, error) {
	row, err := t.changes.Get(pendingChangeKey)
	if err != nil {
		return nil, fmt.Errorf("read change: %w", err)
	}
	return decodeChangeRow(row)
}

// removeMembers marks the given servers, and all servers in the table "members", as permanently removed.
func (t Tables) removeMembers(former []string) error {
	keys, err := t.members.Keys()
	if err != nil {
		return fmt.Errorf("read members: %w", err)
	}
	for _, id := range former {
		keys = append(keys, []byte(id))
	}
	for _, key := range keys {
		t.members.Put(key, Member{Removed: true}.appendRow(nil))
	}
	return nil
}

// Restart makes one server the only member, after a restore. It marks all other known servers and the given former
// servers as permanently removed, and forgets all changes.
func (t Tables) Restart(self Member, former []string) error {
	if err := t.removeMembers(former); err != nil {
		return err
	}
	keys, err := t.changes.Keys()
	if err != nil {
		return fmt.Errorf("read changes: %w", err)
	}
	for _, key := range keys {
		t.changes.DeleteUnhashed(key)
	}
	t.members.Put([]byte(self.ServerID), self.appendRow(nil))
	return nil
}
