package files

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/snapshot"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// snapshotMeta returns Raft's description of the snapshot.
func snapshotMeta(p *core.DurablePin) raft.SnapshotMeta {
	index, configuration := p.Configuration()
	m := raft.SnapshotMeta{
		Version:            raft.SnapshotVersionMax,
		ID:                 fmt.Sprintf("state-%d", p.Meta.Index),
		Index:              p.Meta.Index,
		Term:               p.Meta.Term,
		ConfigurationIndex: index,
	}
	if configuration != nil {
		m.Configuration = raft.DecodeConfiguration(configuration)
	}
	return m
}

// export makes a snapshot for another node. It copies the state, and then the journal segment with the state's last
// event. It only lists the earlier segments, which the receiver fetches if it lacks them (OpenSegment).
//
// The copies go to a temporary directory first, so that no transaction stays open during the transfer. The copied
// segment may have events newer than the state, and the receiver cuts them off. Only one export runs at a time.
func (f *Files) export() (*raft.SnapshotMeta, io.ReadCloser, error) {
	if !f.exporting.CompareAndSwap(false, true) {
		return nil, nil, errors.New("another snapshot is on its way") // Raft tries again
	}
	dir, err := os.MkdirTemp(f.Data.Staging(), "export-")
	if err != nil {
		f.exporting.Store(false)
		return nil, nil, fmt.Errorf("create staging directory: %w", err)
	}
	state := f.Core.Load()
	e := &snapshotExport{dir: dir, release: f.releaseExport(time.Now(), state.Journal().Hold())}
	if err := e.copy(state); err != nil {
		return nil, nil, errors.Join(fmt.Errorf("export snapshot: %w", err), e.Close())
	}
	return &e.meta, e, nil
}

// releaseExport returns the function to call when a snapshot transfer to another node ends. Until that call, retention
// deletes no journal segment of the snapshot.
//
// The receiver next needs the entries after the snapshot, including entries added while it catches up. So the Raft log
// is kept for twice the duration of the transfer. Otherwise a busy cluster would truncate the log and send snapshots
// forever. An incomplete transfer does not keep the log, because Raft keeps retrying a node that is down.
func (f *Files) releaseExport(began time.Time, releaseSegments func()) func(sent bool) {
	return func(sent bool) {
		releaseSegments()
		now := time.Now()
		if sent {
			f.holdUntil.Store(now.Add(max(2*now.Sub(began), minLogHold)).UnixNano())
		}
		f.exporting.Store(false)
	}
}

const minLogHold = 30 * time.Second

// LogHeld reports whether the Raft log must not be truncated, because the receiver of a current or recent snapshot
// needs its entries.
func (t *truncation) LogHeld() bool {
	return t.exporting.Load() || time.Now().UnixNano() < t.holdUntil.Load()
}

// snapshotExport is the reader from which a snapshot is sent to another node. It reads temporary copies of this node's
// files. While it is open, the Raft log keeps the entries that the receiver will need next.
type snapshotExport struct {
	dir     string
	meta    raft.SnapshotMeta
	files   []*os.File
	stream  io.Reader
	sent    bool // the stream was read to its end
	release func(sent bool)
	closed  bool
}

func (e *snapshotExport) copy(state *core.State) error {
	pin, err := state.PinDurable()
	if err != nil {
		return err
	}
	defer pin.Close()
	e.meta = snapshotMeta(pin)
	m := snapshot.Manifest{Index: pin.Meta.Index, Term: pin.Meta.Term}
	if err := e.add(&m, snapshot.StateFile, pin.State.WriteTo); err != nil {
		return err
	}
	if err := e.journal(&m, state, pin.Meta.Mark); err != nil {
		return err
	}
	return e.assemble(m)
}

// journal adds the journal to the snapshot, up to the point that the snapshot's state has reached (mark). It copies the
// segment that contains this point, even if the segment has been completed since. It only lists the earlier segments in
// the manifest.
func (e *snapshotExport) journal(m *snapshot.Manifest, state *core.State, mark log.Mark) error {
	segments, err := state.Journal().Settle() // finalizes the segments before mark.Segment
	if err != nil {
		return fmt.Errorf("settle journal: %w", err)
	}
	for _, s := range segments {
		switch {
		case s.First == mark.Segment:
			if err := e.add(m, snapshot.SegmentFile(s.First), copySegment(state, s.First)); err != nil {
				return err
			}
		case s.First < mark.Segment && s.Last >= mark.First:
			m.Sealed = append(m.Sealed, snapshot.SealedEntry(s))
		}
	}
	return m.NameArchived(state)
}

func copySegment(state *core.State, first event.Position) func(io.Writer) (int64, error) {
	return func(w io.Writer) (int64, error) { return state.Journal().CopySegment(first, w) }
}

// add creates one temporary file of the snapshot, and fills it with the write callback. It lists the file's name, size
// and digest in the manifest.
func (e *snapshotExport) add(m *snapshot.Manifest, name string, write func(io.Writer) (int64, error)) error {
	file, err := os.OpenFile(filepath.Join(e.dir, fmt.Sprintf("%d", len(e.files))), os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
	if err != nil {
		return fmt.Errorf("create staged file: %w", err)
	}
	e.files = append(e.files, file)
	digest := sha256.New()
	size, err := write(io.MultiWriter(file, digest))
	if err != nil {
		return fmt.Errorf("copy %s: %w", name, err)
	}
	m.Files = append(m.Files, snapshot.ManifestFile{Name: name, Size: size, SHA256: hex.EncodeToString(digest.Sum(nil))})
	return nil
}

// assemble sets e.stream to the encoded manifest, followed by the contents of the snapshot's files.
func (e *snapshotExport) assemble(m snapshot.Manifest) error {
	head, err := m.Encode()
	if err != nil {
		return err
	}
	readers := []io.Reader{bytes.NewReader(head)}
	e.meta.Size = int64(len(head))
	for i, f := range e.files {
		if _, err := f.Seek(0, io.SeekStart); err != nil {
			return fmt.Errorf("rewind staged file: %w", err)
		}
		readers = append(readers, f)
		e.meta.Size += m.Files[i].Size
	}
	e.stream = io.MultiReader(readers...)
	return nil
}

// Read implements io.Reader.
func (e *snapshotExport) Read(p []byte) (int, error) {
	n, err := e.stream.Read(p)
	e.sent = e.sent || errors.Is(err, io.EOF)
	return n, err
}

// Close implements io.Closer: it removes the snapshot's temporary files. It is safe to call twice.
func (e *snapshotExport) Close() error {
	if e.closed {
		return nil
	}
	e.closed = true
	var errs []error
	for _, f := range e.files {
		errs = append(errs, f.Close())
	}
	e.release(e.sent)
	return errors.Join(append(errs, os.RemoveAll(e.dir))...)
}
