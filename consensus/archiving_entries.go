package consensus

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/archiver"
	"github.com/edri-io/edri/internal/format/archive"
	"github.com/edri-io/edri/internal/format/wire"
)

const (
	// entryBatchBytes is the size at which a batch of log entries is full.
	entryBatchBytes = 256 << 10
	// entryPatience is how long another member may take to send a batch.
	entryPatience = 5 * time.Second
)

// released returns the index up to which Raft's log may be truncated. The node keeps the entries that
// the archive lacks, unless they are too many or bring the disk near its reserve: writes come first.
func (a *archiving) released() uint64 {
	index := a.uploads.Released()
	limit := a.archiveConfig.HoldBytes
	if d := a.room(a.serverID); d.total > 0 && d.free < 2*d.reserve {
		limit = min(limit, a.files.cfg.trailingLogBytes) // the log keeps this much even without an archive
	}
	if a.files.log.BytesSince(index) > limit {
		return math.MaxUint64
	}
	return index
}

// entrySource reads applied entries for the archive. A leader whose state came as a snapshot lacks
// the entries before it, and asks the other members.
type entrySource struct {
	*role
	files  *files
	peers  requester
	helped atomic.Value // the raft.ServerID of the member that last had entries
}

// read implements archiver.Node.Entries. It tries this node's log first, and then the other members.
func (s *entrySource) read(ctx context.Context, first, last uint64) ([]archive.Entry, error) {
	entries, err := s.own(first, last)
	if err != nil || len(entries) > 0 {
		return entries, err
	}
	var members []raft.ServerID
	for _, server := range s.raft.Load().GetConfiguration().Configuration().Servers {
		if server.ID == s.helped.Load() {
			members = slices.Insert(members, 0, server.ID)
		} else if server.ID != s.serverID {
			members = append(members, server.ID)
		}
	}
	for _, member := range members {
		if entries := s.ask(ctx, member, first, last); len(entries) > 0 {
			s.helped.Store(member)
			return entries, nil
		}
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return nil, archiver.ErrEntryGone
}

// own returns a batch from this node's log, which is empty if the log lacks the first entry.
func (s *entrySource) own(first, last uint64) (entries []archive.Entry, err error) {
	for index, size := first, 0; index <= last && size < entryBatchBytes; index++ {
		var e raft.Log
		err := s.files.log.GetLog(index, &e)
		if errors.Is(err, raft.ErrLogNotFound) {
			break
		}
		if err != nil {
			return nil, err
		}
		entries = append(entries, archive.Entry{Index: index, Term: e.Term, Type: uint8(e.Type), Data: e.Data})
		size += len(e.Data)
	}
	// While a snapshot is installed, the log may still have entries before it that were never committed.
	if base := s.files.entries.base.Load(); base != nil && first <= base.Index {
		return nil, nil
	}
	return entries, nil
}

// ask returns a member's batch, which is empty if the member lacks the first entry or does not answer.
func (s *entrySource) ask(ctx context.Context, member raft.ServerID, first, last uint64) []archive.Entry {
	answer := make(chan []archive.Entry, 1)
	request := binary.AppendUvarint(binary.AppendUvarint(nil, first), last)
	s.peers.Go(member, kindEntries, request, func(reply []byte, _ error) { answer <- parseEntries(reply, first, last) })
	select {
	case entries := <-answer:
		return entries
	case <-time.After(entryPatience):
	case <-ctx.Done():
	}
	return nil
}

// serve answers another member's request for entries (see ask). The reply has the number of entries, and then the term,
// type and data of each entry.
func (s *entrySource) serve(request []byte) []byte {
	r := wire.ReadRow(request)
	first, last := r.Uvarint(), r.Uvarint()
	applied, _ := s.progress.get()
	entries, _ := s.own(first, min(last, applied)) // the log reports its own failure
	reply := binary.AppendUvarint([]byte{replyOK}, uint64(len(entries)))
	for _, e := range entries {
		reply = binary.AppendUvarint(reply, e.Term)
		reply = binary.AppendUvarint(reply, uint64(e.Type))
		reply = wire.AppendText(reply, e.Data)
	}
	return reply
}

// parseEntries returns nil for an error or a malformed reply.
func parseEntries(reply []byte, first, last uint64) []archive.Entry {
	if len(reply) == 0 || reply[0] != replyOK {
		return nil
	}
	r := wire.ReadRow(slices.Clone(reply[1:]))
	entries := make([]archive.Entry, min(r.Uvarint(), last-first+1, uint64(len(reply))))
	for i := range entries {
		entries[i] = archive.Entry{Index: first + uint64(i), Term: r.Uvarint(), Type: uint8(r.Uvarint()), Data: r.Text()}
	}
	if r.Done(errBadReply, "entries") != nil {
		return nil
	}
	return entries
}
