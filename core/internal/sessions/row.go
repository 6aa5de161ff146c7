package sessions

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/internal/format/wire"
)

const (
	sessionRowVersion = 1
	ownedRowVersion   = 2 // version of a row that includes the session's owner
	sessionRowFixed   = 17
)

// appendRow appends the encoded client session to dst. The stored layout is:
//
//	offset  bytes
//	     0      1  version, 1; with an owner 2
//	     1      8  last sequence that was executed
//	     9      8  stamp of its last use
//	    17      n  uvarint length, name of the producer; length 0: it expires
//	                in version 2 uvarint length, owner
//	                then the results that are kept for retries, see Session
func (s *Session) appendRow(dst []byte) []byte {
	version := byte(sessionRowVersion)
	if s.owner != "" {
		version = ownedRowVersion
	}
	dst = append(dst, version)
	dst = binary.BigEndian.AppendUint64(dst, s.last)
	dst = binary.BigEndian.AppendUint64(dst, uint64(s.used))
	dst = binary.AppendUvarint(dst, uint64(len(s.producer)))
	dst = append(dst, s.producer...)
	if s.owner != "" {
		dst = wire.AppendText(dst, s.owner)
	}
	return append(dst, s.kept[s.head:]...)
}

// decodeSession decodes the row of a session. The result shares no memory with the input.
func decodeSession(id uint64, row []byte) (*Session, error) {
	s, kept, err := decodeSessionHead(id, row)
	if err != nil {
		return nil, err
	}
	last := uint64(0)
	for rest := kept; len(rest) > 0; {
		r, after, ok := nextKept(rest)
		if !ok || r.first <= last || r.sequence < r.first {
			return nil, fmt.Errorf("%w: session %d: kept results", rows.ErrCorrupt, id)
		}
		last, rest = r.sequence, after
		s.results++
	}
	if last > s.last || s.results > MaxKeptResults {
		return nil, fmt.Errorf("%w: session %d: %d results up to %d, last sequence %d", rows.ErrCorrupt, id, s.results, last, s.last)
	}
	s.kept = append([]byte(nil), kept...)
	return &s, nil
}

// decodeSessionHead decodes the row of a client session. The row ends with the commit results that are kept for
// retries. decodeSessionHead returns that part undecoded.
func decodeSessionHead(id uint64, row []byte) (Session, []byte, error) {
	if len(row) <= sessionRowFixed || row[0] != sessionRowVersion && row[0] != ownedRowVersion {
		return Session{}, nil, fmt.Errorf("%w: session %d: version or length", rows.ErrCorrupt, id)
	}
	s := Session{
		id:   id,
		last: binary.BigEndian.Uint64(row[1:]),
		used: int64(binary.BigEndian.Uint64(row[9:])),
	}
	r := wire.ReadRow(row[sessionRowFixed:])
	s.producer = string(r.Text())
	if row[0] == ownedRowVersion {
		if s.owner = string(r.Text()); s.owner == "" {
			r.Fail()
		}
	}
	kept := r.Rest()
	if err := r.Done(rows.ErrCorrupt, "session"); err != nil {
		return Session{}, nil, fmt.Errorf("session %d: %w", id, err)
	}
	return s, kept, nil
}
