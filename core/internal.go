package core

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// internalOp is a decoded operation that manages the cluster itself. The leader writes each such operation alone in a
// commit, without a client session. The table shows each operation's number, name and protobuf fields:
//
//	100 lead             1 server id, 2 epoch   a new leader's first command; the
//	                                            first ever gives the cluster its epoch
//	101 advertise        1 server id, 2 API URL, 3 raft address
//	102 expire_sessions  1 packed: id, stamp of last use, id, stamp, …
//	103 setting          1 name, 2 value, see settings.go
//	104 retain           2 first position, see retention.go
//	105 purge            1 stream, 2 first revision that stays, 3 position of the
//	                     last event that goes, see purge.go
//	106 feature          2 the cluster's feature level, see level.go
//	107 begin_change     1 change, see change.go
//	108 end_change       1 server id that is out for good, 2 number, 3 why given up
//	109 expect           1 name of a node, 2 server id that it replaces
//	110 drop_streams     1 packed: names with their lengths, see old_streams.go
//	111 erase            1 event that says so; or 2 padding of Raft's log, see erase.go
//	112 set_rule         1 prefix of streams, 2 age, 3 prefix of types, see rules.go
//	113 pass_rules       1 packed: prefix of streams and of types with their lengths,
//	                     age, position of the last event that goes, …
//	114 archive_row      1 key, 2 row; an empty row deletes, see archive.go
//	115 own_archive      1 the epochs that the cluster takes over, 16 bytes each
//
// In retain, purge and pass_rules, field 4 lists the readers that still needed the deleted events; see
// losses_notify.go.
type internalOp struct {
	text  []byte // protobuf field 1, whose meaning depends on the operation
	bytes []byte // field 2, if it is length-delimited
	value uint64 // field 2, if it is a varint
	more  []byte // field 3, if it is length-delimited
	other uint64 // field 3, if it is a varint

	losses []byte // field 4: the readers that still needed the deleted events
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

// IdleSession identifies a client session that the leader has found idle, and wants to expire.
type IdleSession struct {
	ID   uint64
	Used int64 // stamp of its last use, in nanoseconds since 1970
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

// InternalCommit returns a commit with a single operation that a node submits itself, rather than for a client.
func InternalCommit(number uint32, body []byte, waiter uint64) []byte {
	b := wire.AppendMessage(nil, fieldOps, wire.AppendMessage(nil, number, body))
	b = wire.AppendMessage(b, fieldFingerprints, "") // the empty field marks an internal commit, see commit.own
	return wire.AppendUint(b, fieldWaiter, waiter)
}

func decodeInternal(b []byte) (internalOp, error) {
	var o internalOp
	f := wire.Walk(b)
	for f.Next() && f.Once() {
		switch {
		case f.Number == 1 && !f.Varint:
			o.text = f.Bytes
		case f.Number == 2 && f.Varint:
			o.value = f.Value
		case f.Number == 2:
			o.bytes = f.Bytes
		case f.Number == 3 && !f.Varint:
			o.more = f.Bytes
		case f.Number == 3 && f.Varint:
			o.other = f.Value
		case f.Number == 4 && !f.Varint:
			o.losses = f.Bytes
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// internalOps lists the cluster's own operations, indexed by their number minus ops.Lead. Any error other than an
// *event.Error stops the node.
var internalOps = [...]struct {
	name  string
	apply func(*State, internalOp) error
}{
	0:                             {"lead", (*State).lead},
	ops.Advertise - ops.Lead:      {"advertise", (*State).advertise},
	ops.ExpireSessions - ops.Lead: {"expire_sessions", func(c *State, in internalOp) error { return c.expireSessions(in.text) }},
	ops.Setting - ops.Lead:        {"setting", func(c *State, in internalOp) error { return c.set(string(in.text), in.value) }},
	ops.Retain - ops.Lead:         {"retain", func(c *State, in internalOp) error { return c.retain(event.Position(in.value), in.losses) }},
	ops.Purge - ops.Lead: {"purge", func(c *State, in internalOp) error {
		return c.purge(in.text, event.Revision(in.value), event.Position(in.other), in.losses)
	}},
	ops.Feature - ops.Lead:     {"feature", func(c *State, in internalOp) error { return c.raiseFeature(in.value) }},
	ops.BeginChange - ops.Lead: {"begin_change", func(c *State, in internalOp) error { return c.beginChange(in.text) }},
	ops.EndChange - ops.Lead:   {"end_change", (*State).endChange},
	ops.Expect - ops.Lead:      {"expect", (*State).expect},
	ops.DropStreams - ops.Lead: {"drop_streams", func(c *State, in internalOp) error { return c.dropStreams(in.text) }},
	ops.Erase - ops.Lead:       {"erase", func(c *State, in internalOp) error { return c.erase(in.text) }},
	ops.SetRule - ops.Lead:     {"set_rule", (*State).setRule},
	ops.PassRules - ops.Lead:   {"pass_rules", func(c *State, in internalOp) error { return c.passRules(in.text, in.losses) }},
	ops.ArchiveRow - ops.Lead:  {"archive_row", (*State).setArchiveRow},
	ops.OwnArchive - ops.Lead:  {"own_archive", (*State).ownArchive},
}

// isInternal reports whether number is an internal operation that this binary knows.
func isInternal(number uint32) bool {
	return number >= ops.Lead && number-ops.Lead < uint32(len(internalOps))
}

// applyInternal executes one of the cluster's own operations.
func (c *State) applyInternal(o op) error {
	if !isInternal(o.number) {
		return fmt.Errorf("%w: unknown operation %d", ErrUndecodable, o.number)
	}
	row := internalOps[o.number-ops.Lead]
	in, err := decodeInternal(o.body)
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrUndecodable, row.name, err)
	}
	return row.apply(c, in)
}

func (c *State) lead(in internalOp) error {
	if len(in.bytes) != len(event.Epoch{}) {
		return fmt.Errorf("%w: lead with an epoch of %d bytes", ErrUndecodable, len(in.bytes))
	}
	if c.meta.Epoch.IsZero() {
		c.meta.Epoch = event.Epoch(in.bytes)
	}
	c.meta.Leader = string(in.text)
	return nil
}

func (c *State) expireSessions(list []byte) error {
	r := wire.ReadRow(list)
	for r.More() {
		id, used := r.Uvarint(), r.Uvarint()
		if s := c.sessions.byID[id]; s != nil && s.producer == "" && s.used == int64(used) {
			c.sessions.remove(s)
		}
	}
	return r.Done(ErrUndecodable, "expire_sessions")
}
