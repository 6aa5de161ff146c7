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
	"github.com/edri-io/edri/consensus/internal/files"
	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/internal/format/archive"
	"github.com/edri-io/edri/internal/format/wire"
)

const (
	// entryBatchBytes is the size at which a batch of log entries is full.
	entryBatchBytes = 256 << 10
	// entryPatience is how long another node may take to send a batch of Raft log entries.
	entryPatience = 5 * time.Second
)

// released returns the index up to which the Raft log may be truncated. Normally the node keeps the entries that are
// not in the archive yet.
//
// If these entries exceed a size limit, they may be deleted too, because accepting new writes matters more than a
// complete archive. The limit is lower on a nearly full disk.
func (a *archiving) released() uint64 {
	index := a.uploads.Released()
	limit := a.archiveConfig.HoldBytes
	if d := a.room(a.env.ServerID); d.Total > 0 && d.Free < 2*d.Reserve {
		limit = min(limit, a.storage.Config.TrailingLogBytes) // the log keeps this much even without an archive
	}
	if a.storage.Log.BytesSince(index) > limit {
		return math.MaxUint64
	}
	return index
}

// entrySource reads applied Raft log entries for upload to the archive. A leader that got its state from a snapshot
// lacks the entries before that snapshot, so it asks the other nodes for them.
type entrySource struct {
	*shared.Role
	files  *files.Files
	peers  peercall.Requester
	helped atomic.Value // the raft.ServerID of the last node that supplied entries; it is asked first
}

// read returns Raft entries for upload to the archive (see archiver.Node.Entries). It looks in this node's log first,
// and then asks the other nodes.
func (s *entrySource) read(ctx context.Context, first, last uint64) ([]archive.Entry, error) {
	entries, err := s.own(first, last)
	if err != nil || len(entries) > 0 {
		return entries, err
	}
	var members []raft.ServerID
	for _, server := range s.Raft.Load().GetConfiguration().Configuration().Servers {
		if server.ID == s.helped.Load() {
			members = slices.Insert(members, 0, server.ID)
		} else if server.ID != s.ServerID {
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

// own reads one batch of the requested entries from this node's Raft log. The batch is empty if the log lacks the first
// requested entry.
func (s *entrySource) own(first, last uint64) (entries []archive.Entry, err error) {
	for index, size := first, 0; index <= last && size < entryBatchBytes; index++ {
		var e raft.Log
		err := s.files.Log.GetLog(index, &e)
		if errors.Is(err, raft.ErrLogNotFound) {
			break
		}
		if err != nil {
			return nil, err
		}
		entries = append(entries, archive.Entry{Index: index, Term: e.Term, Type: uint8(e.Type), Data: e.Data})
		size += len(e.Data)
	}
	// Do not return entries that a received snapshot covers. While the snapshot is being installed, the log may still
	// have entries at these indexes that were never committed.
	if base := s.files.Entries.Base.Load(); base != nil && first <= base.Index {
		return nil, nil
	}
	return entries, nil
}

// ask fetches a batch of Raft log entries from another node. The batch is empty if that node lacks the first requested
// entry or does not answer.
func (s *entrySource) ask(ctx context.Context, member raft.ServerID, first, last uint64) []archive.Entry {
	answer := make(chan []archive.Entry, 1)
	request := binary.AppendUvarint(binary.AppendUvarint(nil, first), last)
	s.peers.Go(member, peercall.KindEntries, request, func(reply []byte, _ error) { answer <- parseEntries(reply, first, last) })
	select {
	case entries := <-answer:
		return entries
	case <-time.After(entryPatience):
	case <-ctx.Done():
	}
	return nil
}

// serve answers another cluster member's request for entries (see ask). The reply has the number of entries, and then
// the term, type and data of each entry.
func (s *entrySource) serve(request []byte) []byte {
	r := wire.ReadRow(request)
	first, last := r.Uvarint(), r.Uvarint()
	applied, _ := s.Progress.Get()
	entries, _ := s.own(first, min(last, applied)) // the log reports its own failure
	reply := binary.AppendUvarint([]byte{peercall.ReplyOK}, uint64(len(entries)))
	for _, e := range entries {
		reply = binary.AppendUvarint(reply, e.Term)
		reply = binary.AppendUvarint(reply, uint64(e.Type))
		reply = wire.AppendText(reply, e.Data)
	}
	return reply
}

// parseEntries decodes the log entries in a reply from entrySource.serve. It returns nil if the reply is an error or is
// malformed.
func parseEntries(reply []byte, first, last uint64) []archive.Entry {
	if len(reply) == 0 || reply[0] != peercall.ReplyOK {
		return nil
	}
	r := wire.ReadRow(slices.Clone(reply[1:]))
	entries := make([]archive.Entry, min(r.Uvarint(), last-first+1, uint64(len(reply))))
	for i := range entries {
		entries[i] = archive.Entry{Index: first + uint64(i), Term: r.Uvarint(), Type: uint8(r.Uvarint()), Data: r.Text()}
	}
	if r.Done(peercall.ErrBadReply, "entries") != nil {
		return nil
	}
	return entries
}
