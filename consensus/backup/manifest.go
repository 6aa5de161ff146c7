package backup

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// ErrNotBackup means that the file is not a backup, or was not written completely.
var ErrNotBackup = errors.New("not a whole backup file")

const (
	maxManifest = 256 << 20 // about 500,000 segments
	maxName     = 255
)

// Manifest lists the contents of a backup.
type Manifest struct {
	Head
	// Segments lists all segments of the journal, in order and without gaps.
	Segments []Segment
}

// Head is the manifest's first line.
type Head struct {
	ID      string    `json:"id"` // 32 hexadecimal digits, random
	Created time.Time `json:"created"`
	Node    string    `json:"node"`  // server id of the node that wrote it
	Epoch   string    `json:"epoch"` // the cluster's epoch
	// Index and Term identify the last Raft entry that the state has applied.
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	// First and Last are the positions of the oldest and the newest event. The backup shows the cluster as it was at
	// Last. If all events were deleted, First is Last + 1. Both are 0 before the first event.
	First event.Position `json:"first"`
	Last  event.Position `json:"last"`
	// Since lists the earlier backups that hold segments of this backup, oldest first.
	Since    []Ancestor `json:"since,omitempty"`
	State    Part       `json:"state"`
	Segments int        `json:"segments"` // number of segment lines after the head
}

// Ancestor identifies an earlier backup on which an incremental backup depends. It includes that backup's file name.
type Ancestor struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// Part describes one file within a backup: the state file or a journal segment.
type Part struct {
	Size   int64  `json:"size"` // bytes
	SHA256 string `json:"sha256"`
}

// Segment describes one segment of the journal: a file with consecutive events. A sealed segment gets no more events.
type Segment struct {
	First  event.Position `json:"first"`
	Last   event.Position `json:"last"`  // last valid position; an unsealed file may hold more events
	Bytes  int64          `json:"bytes"` // total size of the segment's records
	Sealed bool           `json:"sealed"`
	Digest string         `json:"digest,omitempty"` // digest of the records, if the segment is sealed
	// In is the id of the earlier backup that holds the segment. If In is empty, this backup holds the segment, and
	// Part describes it.
	In string `json:"in,omitempty"`
	*Part
}

var idForm = regexp.MustCompile(`^[0-9a-f]{32}$`)

// NewID returns a random id for a backup.
func NewID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails (crypto/rand)
	return hex.EncodeToString(b[:])
}

// ValidID reports whether id is a well-formed backup id.
func ValidID(id string) bool { return idForm.MatchString(id) }

func damaged(format string, args ...any) error {
	return fmt.Errorf("%w: %s", store.ErrCorrupt, fmt.Sprintf(format, args...))
}

// check returns an error if the first line of the manifest has an impossible value.
func (h *Head) check() error {
	if _, err := event.ParseEpoch(h.Epoch); err != nil || !ValidID(h.ID) {
		return damaged("manifest: id %q, epoch %q", h.ID, h.Epoch)
	}
	if h.Index == 0 || h.Segments < 0 || h.First > h.Last+1 || h.Last > math.MaxInt64 || (h.First == 0) != (h.Last == 0) {
		return damaged("manifest: index %d, positions %d to %d, %d segments", h.Index, h.First, h.Last, h.Segments)
	}
	known := map[string]bool{h.ID: true}
	for _, a := range h.Since {
		if !ValidID(a.ID) || known[a.ID] || a.Name == "" || len(a.Name) > maxName {
			return damaged("manifest: earlier backup %q, id %q", a.Name, a.ID)
		}
		known[a.ID] = true
	}
	return h.State.check()
}

func (p *Part) check() error {
	if sum, err := hex.DecodeString(p.SHA256); err != nil || len(sum) != 32 || p.Size <= 0 {
		return damaged("manifest: part of %d bytes with SHA-256 %q", p.Size, p.SHA256)
	}
	return nil
}

// check validates a segment's line in the manifest. It also compares the line with the previous segment (before), which
// is nil for the first line.
func (s *Segment) check(h *Head, before *Segment) error {
	here := s.In == ""
	switch {
	case here != (s.Part != nil), !here && !h.names(s.In), !here && !s.Sealed:
		return damaged("manifest: segment %d: neither in this file nor in a known one", s.First)
	case s.First == 0, s.Last < s.First, s.Last > math.MaxInt64, s.First > h.Last, s.Bytes <= 0:
		return damaged("manifest: segment of positions %d to %d, %d bytes", s.First, s.Last, s.Bytes)
	case before == nil && s.First > max(h.First, 1), before != nil && (!before.Sealed || s.First != before.Last+1):
		return damaged("manifest: no segment precedes position %d", s.First)
	}
	if sum, err := hex.DecodeString(s.Digest); err != nil || (len(sum) == 32) != s.Sealed {
		return damaged("manifest: segment %d: sealed %v, digest %q", s.First, s.Sealed, s.Digest)
	}
	if here {
		return s.Part.check()
	}
	return nil
}

func (h *Head) names(id string) bool {
	return slices.ContainsFunc(h.Since, func(a Ancestor) bool { return a.ID == id })
}

// end checks that the listed journal segments include the backup's newest event.
func (m *Manifest) end() error {
	n := len(m.Segments)
	if m.Last == 0 && n == 0 || n > 0 && m.Segments[n-1].Last >= m.Last {
		return nil
	}
	return damaged("manifest: its %d segments end before position %d", n, m.Last)
}

func (m *Manifest) encode() ([]byte, error) {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	if err := encoder.Encode(m.Head); err != nil {
		return nil, fmt.Errorf("encode manifest: %w", err)
	}
	for i := range m.Segments {
		if err := encoder.Encode(m.Segments[i]); err != nil {
			return nil, fmt.Errorf("encode manifest: %w", err)
		}
	}
	return b.Bytes(), nil
}

// parseManifest decodes a backup's manifest line by line, and stops at the first invalid line. So even a malformed
// input uses little more memory than its own size.
func parseManifest(r io.Reader) (*Manifest, error) {
	lines := bufio.NewScanner(r)
	// The first line can be long: in a base backup of the archive, it names every segment.
	lines.Buffer(nil, maxManifest)
	m := &Manifest{}
	if err := line(lines, &m.Head); err != nil {
		return nil, err
	}
	if err := m.Head.check(); err != nil {
		return nil, err
	}
	for i := range m.Head.Segments {
		var s Segment
		if err := line(lines, &s); err != nil {
			return nil, err
		}
		var before *Segment
		if i > 0 {
			before = &m.Segments[i-1]
		}
		if err := s.check(&m.Head, before); err != nil {
			return nil, err
		}
		m.Segments = append(m.Segments, s)
	}
	if lines.Scan() || lines.Err() != nil {
		return nil, damaged("manifest: more than %d segments", m.Head.Segments)
	}
	return m, m.end()
}

func line(lines *bufio.Scanner, into any) error {
	found := lines.Scan()
	if err := lines.Err(); err != nil && !errors.Is(err, bufio.ErrTooLong) {
		return fmt.Errorf("read the manifest: %w", err) // a read error does not mean corruption
	}
	if !found {
		return damaged("manifest: ends early (%v)", lines.Err())
	}
	decoder := json.NewDecoder(strings.NewReader(lines.Text()))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		return damaged("manifest: %v", err)
	}
	if decoder.InputOffset() != int64(len(lines.Bytes())) {
		return damaged("manifest: something follows a line's value")
	}
	return nil
}
