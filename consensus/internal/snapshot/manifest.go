package snapshot

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"

	"github.com/edri-io/edri/consensus/transport"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// The format of a snapshot stream between two nodes (offset, length, content):
//
//	0   10  "edrisnap2\n"
//	10   4  length of the manifest, big endian
//	14   n  manifest, JSON
//	14+n    the files, one after the other, in the manifest's order
//
// The files are copies of the state and of the journal segment with the state's last event. The manifest only lists the
// earlier segments, which are complete (sealed). These segments are the same on all nodes, so the receiver usually has
// most of them and can fetch the rest from any node.
const (
	snapshotMagic    = "edrisnap2\n"
	maxManifestBytes = 64 << 20
	StateFile        = "state.db"
	JournalDir       = "journal"
)

// ErrStream means that a snapshot stream is malformed.
var ErrStream = errors.New("malformed snapshot stream")

// snapshotFileName matches the file names that a snapshot may contain. The receiver refuses to write any other name.
var snapshotFileName = regexp.MustCompile(`^(state\.db|journal/[0-9]{20}\.seg)$`)

// Manifest lists the contents of a snapshot.
type Manifest struct {
	Index  uint64            `json:"index"`
	Term   uint64            `json:"term"`
	Files  []ManifestFile    `json:"files"`            // the state, then the last journal segment, if any
	Sealed []ManifestSegment `json:"sealed,omitempty"` // the earlier segments, oldest first, without gaps
}

// ManifestFile is a file whose bytes follow the manifest in the stream.
type ManifestFile struct {
	Name   string `json:"name"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// ManifestSegment is a sealed journal segment, which the receiver fetches separately.
type ManifestSegment struct {
	First  uint64 `json:"first"`
	Last   uint64 `json:"last"`
	Digest string `json:"digest"`
	Bytes  int64  `json:"bytes"` // total size of the segment's records
	// Object and ObjectSize are the name and size of the segment's copy in the archive, if there is a copy.
	Object     string `json:"object,omitempty"`
	ObjectSize int64  `json:"object_size,omitempty"`
}

// SealedEntry returns the manifest's entry for a sealed segment.
func SealedEntry(s log.SegmentInfo) ManifestSegment {
	return ManifestSegment{First: uint64(s.First), Last: uint64(s.Last), Digest: hex.EncodeToString(s.Digest[:]), Bytes: s.Bytes}
}

// Name returns the identifier by which nodes request the segment. The manifest must have been validated with
// manifest.check.
func (s ManifestSegment) Name() transport.Segment {
	digest, _ := hex.DecodeString(s.Digest)
	return transport.Segment{First: s.First, Digest: [32]byte(digest)}
}

// Encode returns the bytes with which the stream begins.
func (m Manifest) Encode() ([]byte, error) {
	body, err := json.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("encode manifest: %w", err)
	}
	head := append([]byte(snapshotMagic), binary.BigEndian.AppendUint32(nil, uint32(len(body)))...)
	return append(head, body...), nil
}

// parseManifest decodes a snapshot's manifest (its list of files) from the start of b. It also returns the number of
// bytes consumed, which is 0 if b does not hold the whole manifest yet.
func parseManifest(b []byte) (Manifest, int, error) {
	head := len(snapshotMagic) + 4
	if len(b) < head {
		return Manifest{}, 0, nil
	}
	if string(b[:len(snapshotMagic)]) != snapshotMagic {
		return Manifest{}, 0, fmt.Errorf("%w: bad magic", ErrStream)
	}
	n := int64(binary.BigEndian.Uint32(b[len(snapshotMagic):]))
	if n > maxManifestBytes {
		return Manifest{}, 0, fmt.Errorf("%w: manifest of %d bytes", ErrStream, n)
	}
	if int64(len(b)) < int64(head)+n {
		return Manifest{}, 0, nil
	}
	var m Manifest
	if err := json.Unmarshal(b[head:int64(head)+n], &m); err != nil {
		return Manifest{}, 0, fmt.Errorf("%w: manifest: %v", ErrStream, err)
	}
	return m, head + int(n), m.check()
}

func (m Manifest) check() error {
	if len(m.Files) == 0 || len(m.Files) > 2 || m.Files[0].Name != StateFile {
		return fmt.Errorf("%w: it must have a state file, and one segment at most", ErrStream)
	}
	seen := make(map[string]bool, len(m.Files))
	for _, f := range m.Files {
		if !snapshotFileName.MatchString(f.Name) || seen[f.Name] || f.Size < 0 {
			return fmt.Errorf("%w: file %q of %d bytes", ErrStream, f.Name, f.Size)
		}
		seen[f.Name] = true
	}
	for i, s := range m.Sealed {
		digest, err := hex.DecodeString(s.Digest)
		if err != nil || len(digest) != 32 || s.First == 0 || s.Last < s.First || s.Last+1 == 0 {
			return fmt.Errorf("%w: segment %+v", ErrStream, s)
		}
		if i > 0 && s.First != m.Sealed[i-1].Last+1 {
			return fmt.Errorf("%w: segment %d follows one that ends at %d", ErrStream, s.First, m.Sealed[i-1].Last)
		}
	}
	if n := len(m.Sealed); n > 0 && !seen[SegmentFile(event.Position(m.Sealed[n-1].Last+1))] {
		return fmt.Errorf("%w: no segment follows %d", ErrStream, m.Sealed[n-1].Last)
	}
	return nil
}

// SegmentFile returns the path of the journal segment that begins at the given position. The path is relative to the
// directory with the state file.
func SegmentFile(first event.Position) string {
	return fmt.Sprintf("%s/%020d.seg", JournalDir, uint64(first))
}

// NameArchived lets the receiver of a snapshot download journal segments from the archive. For each segment, it adds
// the name of the archived copy to the manifest. It skips copies that still have events which this node has erased.
func (m *Manifest) NameArchived(state *core.State) error {
	v := state.View()
	defer v.Close()
	rows, err := v.ArchivedSegments()
	byDigest := make(map[[32]byte]core.ArchivedSegment, len(rows))
	for _, row := range rows {
		if row.Erased >= state.Journal().ErasedBytes(row.First) {
			byDigest[row.Digest] = row
		}
	}
	for i := range m.Sealed {
		row := byDigest[m.Sealed[i].Name().Digest]
		m.Sealed[i].Object = row.Object
		m.Sealed[i].ObjectSize = row.Size
	}
	return err
}
