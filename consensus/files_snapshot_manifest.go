package consensus

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"

	"github.com/edri-io/edri/consensus/transport"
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
	stateFile        = "state.db"
	journalDir       = "journal"
)

var errSnapshotStream = errors.New("malformed snapshot stream")

// snapshotFileName matches the file names that a snapshot may contain. The receiver refuses to write any other name.
var snapshotFileName = regexp.MustCompile(`^(state\.db|journal/[0-9]{20}\.seg)$`)

type manifest struct {
	Index  uint64            `json:"index"`
	Term   uint64            `json:"term"`
	Files  []manifestFile    `json:"files"`            // the state, then the last journal segment, if any
	Sealed []manifestSegment `json:"sealed,omitempty"` // the earlier segments, oldest first, without gaps
}

type manifestFile struct {
	Name   string `json:"name"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

type manifestSegment struct {
	First  uint64 `json:"first"`
	Last   uint64 `json:"last"`
	Digest string `json:"digest"`
	Bytes  int64  `json:"bytes"` // total size of the segment's records
	// Object and ObjectSize are the name and size of the segment's copy in the archive, if there is a copy.
	Object     string `json:"object,omitempty"`
	ObjectSize int64  `json:"object_size,omitempty"`
}

func sealedEntry(s log.SegmentInfo) manifestSegment {
	return manifestSegment{First: uint64(s.First), Last: uint64(s.Last), Digest: hex.EncodeToString(s.Digest[:]), Bytes: s.Bytes}
}

// name returns the identifier by which nodes request the segment. The manifest must have been validated with
// manifest.check.
func (s manifestSegment) name() transport.Segment {
	digest, _ := hex.DecodeString(s.Digest)
	return transport.Segment{First: s.First, Digest: [32]byte(digest)}
}

func (m manifest) encode() ([]byte, error) {
	body, err := json.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("encode manifest: %w", err)
	}
	head := append([]byte(snapshotMagic), binary.BigEndian.AppendUint32(nil, uint32(len(body)))...)
	return append(head, body...), nil
}

// parseManifest decodes a snapshot's manifest (its list of files) from the start of b. It also returns the number of
// bytes consumed, which is 0 if b does not hold the whole manifest yet.
func parseManifest(b []byte) (manifest, int, error) {
	head := len(snapshotMagic) + 4
	if len(b) < head {
		return manifest{}, 0, nil
	}
	if string(b[:len(snapshotMagic)]) != snapshotMagic {
		return manifest{}, 0, fmt.Errorf("%w: bad magic", errSnapshotStream)
	}
	n := int64(binary.BigEndian.Uint32(b[len(snapshotMagic):]))
	if n > maxManifestBytes {
		return manifest{}, 0, fmt.Errorf("%w: manifest of %d bytes", errSnapshotStream, n)
	}
	if int64(len(b)) < int64(head)+n {
		return manifest{}, 0, nil
	}
	var m manifest
	if err := json.Unmarshal(b[head:int64(head)+n], &m); err != nil {
		return manifest{}, 0, fmt.Errorf("%w: manifest: %v", errSnapshotStream, err)
	}
	return m, head + int(n), m.check()
}

func (m manifest) check() error {
	if len(m.Files) == 0 || len(m.Files) > 2 || m.Files[0].Name != stateFile {
		return fmt.Errorf("%w: it must have a state file, and one segment at most", errSnapshotStream)
	}
	seen := make(map[string]bool, len(m.Files))
	for _, f := range m.Files {
		if !snapshotFileName.MatchString(f.Name) || seen[f.Name] || f.Size < 0 {
			return fmt.Errorf("%w: file %q of %d bytes", errSnapshotStream, f.Name, f.Size)
		}
		seen[f.Name] = true
	}
	for i, s := range m.Sealed {
		digest, err := hex.DecodeString(s.Digest)
		if err != nil || len(digest) != 32 || s.First == 0 || s.Last < s.First || s.Last+1 == 0 {
			return fmt.Errorf("%w: segment %+v", errSnapshotStream, s)
		}
		if i > 0 && s.First != m.Sealed[i-1].Last+1 {
			return fmt.Errorf("%w: segment %d follows one that ends at %d", errSnapshotStream, s.First, m.Sealed[i-1].Last)
		}
	}
	if n := len(m.Sealed); n > 0 && !seen[segmentFile(event.Position(m.Sealed[n-1].Last+1))] {
		return fmt.Errorf("%w: no segment follows %d", errSnapshotStream, m.Sealed[n-1].Last)
	}
	return nil
}
