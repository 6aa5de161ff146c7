package core

import (
	"encoding/binary"

	"github.com/edri-io/edri/core/internal/archived"
	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/members"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// These functions build the commits of the cluster's own operations, which codec.ClusterOp lists.

// InternalCommit returns a commit with a single operation that a node submits itself, rather than for a client.
func InternalCommit(number uint32, body []byte, waiter uint64) []byte {
	opHead := wire.AppendHead(make([]byte, 0, 2*binary.MaxVarintLen32), number, len(body))
	b := wire.AppendHead(make([]byte, 0, len(body)+4*binary.MaxVarintLen64), codec.FieldOps, len(opHead)+len(body))
	b = append(append(b, opHead...), body...)
	b = wire.AppendMessage(b, codec.FieldFingerprints, "") // the empty field marks an internal commit, see codec.Commit.Own
	return wire.AppendUint(b, codec.FieldWaiter, waiter)
}

// LeadCommit returns the command with which a leader begins its term. The epoch is used only if the cluster has none
// yet.
func LeadCommit(serverID string, epoch event.Epoch, waiter uint64) []byte {
	body := wire.AppendBytes(nil, 1, serverID)
	body = wire.AppendBytes(body, 2, epoch[:])
	return InternalCommit(ops.Lead, body, waiter)
}

// AdvertiseCommit returns the commit that records a node's API URL and Raft address.
func AdvertiseCommit(serverID, apiURL, raftAddress string, waiter uint64) []byte {
	body := wire.AppendBytes(nil, 1, serverID)
	body = wire.AppendBytes(body, 2, apiURL)
	body = wire.AppendBytes(body, 3, raftAddress)
	return InternalCommit(ops.Advertise, body, waiter)
}

// ExpireSessionsCommit returns the commit that ends idle sessions. Apply skips named sessions (producers), and sessions
// that were used after the leader found them idle.
func ExpireSessionsCommit(idle []IdleSession, waiter uint64) []byte {
	var list []byte
	for _, s := range idle {
		list = binary.AppendUvarint(list, s.ID)
		list = binary.AppendUvarint(list, uint64(s.Used))
	}
	return InternalCommit(ops.ExpireSessions, wire.AppendBytes(nil, 1, list), waiter)
}

// BeginChangeCommit returns the commit that begins a membership change. The commit fails with the error code
// unavailable while a different change is in progress. Repeating the current change succeeds.
func BeginChangeCommit(c Change, waiter uint64) []byte {
	return InternalCommit(ops.BeginChange, wire.AppendBytes(nil, 1, members.AppendChange(nil, c)), waiter)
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

// OwnArchiveCommit returns the commit that lets the cluster write to the archive in its current epoch. If another epoch
// owned the archive, the commit deletes the values that ArchiveNoteCommit stored.
func OwnArchiveCommit(earlier []event.Epoch, waiter uint64) []byte {
	var list []byte
	for _, epoch := range earlier {
		list = append(list, epoch[:]...)
	}
	return InternalCommit(ops.OwnArchive, wire.AppendBytes(nil, 1, list), waiter)
}

// ArchiveSegmentCommit returns the commit that adds or replaces the record of an archived journal file. If s.Object is
// empty, the commit deletes the record.
func ArchiveSegmentCommit(s ArchivedSegment, waiter uint64) []byte {
	return InternalCommit(ops.ArchiveRow, archived.EncodeSegmentOp(s), waiter)
}

// ArchiveNoteCommit returns the commit that stores a named value about the archive, for later leaders to read. An empty
// value deletes the stored value.
func ArchiveNoteCommit(name string, note []byte, waiter uint64) []byte {
	return InternalCommit(ops.ArchiveRow, archived.EncodeNoteOp(name, note), waiter)
}

// FeatureCommit returns the commit that raises the cluster's feature level.
func FeatureCommit(level uint32, waiter uint64) []byte {
	return InternalCommit(ops.Feature, wire.AppendUint(nil, 2, uint64(level)), waiter)
}
