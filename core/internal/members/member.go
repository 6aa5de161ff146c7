package members

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/internal/format/wire"
)

// Member is the replicated record of one node of the cluster.
type Member struct {
	ServerID    string
	APIURL      string
	RaftAddress string // where peers dial its raft port
	Removed     bool   // removed permanently; the server id can never join again
}

// appendRow appends the encoded row to dst. The stored layout is a protobuf message: field 1 is the API URL, field 2 is
// the Raft address, and field 3 says whether the node was removed.
func (m Member) appendRow(dst []byte) []byte {
	dst = wire.AppendBytes(dst, 1, m.APIURL)
	dst = wire.AppendBytes(dst, 2, m.RaftAddress)
	removed := uint64(0)
	if m.Removed {
		removed = 1
	}
	return wire.AppendUint(dst, 3, removed)
}

// DecodeMember decodes the row of the server with the given id. The row may be nil.
func DecodeMember(id string, row []byte) (Member, error) {
	m := Member{ServerID: id}
	f := wire.Walk(row)
	for f.Next() && f.Once() {
		switch {
		case f.Number == 1 && f.WantBytes():
			m.APIURL = string(f.Bytes)
		case f.Number == 2 && f.WantBytes():
			m.RaftAddress = string(f.Bytes)
		case f.Number == 3 && f.WantVarint():
			m.Removed = f.Value != 0
		default:
			f.Unknown()
		}
	}
	if err := f.Err(); err != nil {
		return Member{}, fmt.Errorf("%w: member %q: %w", rows.ErrCorrupt, id, err)
	}
	return m, nil
}
