package health

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/archiver"
	"github.com/edri-io/edri/consensus/internal/disk"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Pulse is a node's health report, for which each other node asks every second. It is sent as a protobuf message. A
// reader ignores unknown fields, so that nodes of two versions understand each other during an upgrade. The field
// numbers are:
//
//	1 version, 1   2 server id   3 clock, nanoseconds since 1970   4 stalled
//	5 free, 6 total, 7 reserved bytes of the data directory's disk
//	8 feature level of the binary   9 index, 10 hash of the newest checkpoint
//	11 free space fell below the reserve and has not recovered yet
//	12 the last erasure that the node has carried out   13 readers wait for new events
//	14 the archive's progress, if the node has an archive
//	15 repeated: a message with 1 a member's server id and 2 the round-trip time to it in nanoseconds
//	16 the node stops gracefully   17 the node holds the feature level
type Pulse struct {
	ServerID string
	clock    int64 // the node's clock when it answered, nanoseconds since 1970
	stalled  bool  // a write to the node's Raft log is taking too long
	disk     disk.Space
	support  Support

	checkpoint core.Checkpoint // the node's newest state hash
	erased     event.Position  // the position of the last erasure that the node has completed
	tailed     bool            // readers wait for new events, so the leader tells the node of each commit at once

	Archives bool // the node has an archive
	Archive  archiver.Progress

	roundTrips map[raft.ServerID]time.Duration // from the node to the other members

	stopping bool // the node sends this pulse unasked, to announce its graceful stop
}

// pulseVersion is the format version of a health report. It must rise if the meaning of a field changes, which should
// never happen. New fields need no new version.
const pulseVersion = 1

// append appends the encoded pulse to dst.
func (p *Pulse) append(dst []byte) []byte {
	dst = wire.AppendUint(dst, 1, pulseVersion)
	dst = wire.AppendBytes(dst, 2, p.ServerID)
	dst = wire.AppendUint(dst, 3, uint64(p.clock))
	dst = wire.AppendBool(dst, 4, p.stalled)
	dst = wire.AppendUint(dst, 5, p.disk.Free)
	dst = wire.AppendUint(dst, 6, p.disk.Total)
	dst = wire.AppendUint(dst, 7, p.disk.Reserve)
	dst = wire.AppendUint(dst, 8, uint64(p.support.Level))
	dst = wire.AppendUint(dst, 9, p.checkpoint.Index)
	dst = wire.AppendUint(dst, 10, p.checkpoint.Hash)
	dst = wire.AppendBool(dst, 11, p.disk.Tight)
	dst = wire.AppendUint(dst, 12, uint64(p.erased))
	dst = wire.AppendBool(dst, 13, p.tailed)
	if p.Archives {
		dst = wire.AppendMessage(dst, 14, p.Archive.Append(nil))
	}
	for member, trip := range p.roundTrips {
		dst = wire.AppendMessage(dst, 15, wire.AppendUint(wire.AppendBytes(nil, 1, string(member)), 2, uint64(trip)))
	}
	dst = wire.AppendBool(dst, 16, p.stopping)
	return wire.AppendBool(dst, 17, p.support.Holds)
}

func decodePulse(b []byte) (Pulse, error) {
	var p Pulse
	var version uint64
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number == 1 && f.Varint:
			version = f.Value
		case f.Number == 2 && !f.Varint:
			p.ServerID = string(f.Bytes)
		case f.Number == 3 && f.Varint:
			p.clock = int64(f.Value)
		case f.Number == 4 && f.Varint:
			p.stalled = f.Value != 0
		case f.Number == 5 && f.Varint:
			p.disk.Free = f.Value
		case f.Number == 6 && f.Varint:
			p.disk.Total = f.Value
		case f.Number == 7 && f.Varint:
			p.disk.Reserve = f.Value
		case f.Number == 8 && f.Varint:
			p.support.Level = uint32(f.Value)
		case f.Number == 9 && f.Varint:
			p.checkpoint.Index = f.Value
		case f.Number == 10 && f.Varint:
			p.checkpoint.Hash = f.Value
		case f.Number == 11 && f.Varint:
			p.disk.Tight = f.Value != 0
		case f.Number == 12 && f.Varint:
			p.erased = event.Position(f.Value)
		case f.Number == 13 && f.Varint:
			p.tailed = f.Value != 0
		case f.Number == 14 && !f.Varint:
			progress, err := archiver.DecodeProgress(f.Bytes)
			if err != nil {
				return Pulse{}, fmt.Errorf("decode pulse: %w", err)
			}
			p.Archives, p.Archive = true, progress
		case f.Number == 15 && !f.Varint:
			if err := p.decodeRoundTrip(f.Bytes); err != nil {
				return Pulse{}, fmt.Errorf("decode pulse: %w", err)
			}
		case f.Number == 16 && f.Varint:
			p.stopping = f.Value != 0
		case f.Number == 17 && f.Varint:
			p.support.Holds = f.Value != 0
		}
	}
	if err := f.Err(); err != nil {
		return Pulse{}, fmt.Errorf("decode pulse: %w", err)
	}
	if version != pulseVersion || p.ServerID == "" {
		return Pulse{}, fmt.Errorf("decode pulse: version %d, server id %q", version, p.ServerID)
	}
	return p, nil
}

func (p *Pulse) decodeRoundTrip(b []byte) error {
	var member raft.ServerID
	var trip time.Duration
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number == 1 && !f.Varint:
			member = raft.ServerID(f.Bytes)
		case f.Number == 2 && f.Varint:
			trip = time.Duration(f.Value)
		}
	}
	if p.roundTrips == nil {
		p.roundTrips = map[raft.ServerID]time.Duration{}
	}
	p.roundTrips[member] = trip
	return f.Err()
}
