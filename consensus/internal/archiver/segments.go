package archiver

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/archive"
	"github.com/edri-io/edri/log"
)

// uploadSegments uploads the packed segments that have no valid row, the oldest first.
func (t *Term) uploadSegments(ctx context.Context) error {
	journal := t.State().Journal()
	archived, err := t.validRows()
	if err != nil {
		return err
	}
	for _, info := range journal.Packed() {
		if _, ok := archived[info.Digest]; ok || info.Last < t.State().Meta().Mark.First {
			continue
		}
		if err := t.uploadSegment(ctx, journal, info); err != nil {
			return err
		}
	}
	return nil
}

// validRows returns the rows of the archived segments by digest. It leaves out a row whose object
// has events that this node has erased.
func (t *Term) validRows() (map[[32]byte]core.ArchivedSegment, error) {
	v := t.View()
	defer v.Close()
	rows, err := v.ArchivedSegments()
	valid := make(map[[32]byte]core.ArchivedSegment, len(rows))
	for _, row := range rows {
		if row.Erased >= t.State().Journal().ErasedBytes(row.First) {
			valid[row.Digest] = row
		}
	}
	return valid, err
}

// uploadSegment takes all pieces from one open file, under a new name. Packed files with one digest
// differ between nodes, and an erasure may replace the file meanwhile.
func (t *Term) uploadSegment(ctx context.Context, journal *log.Journal, info log.SegmentInfo) error {
	erased := journal.ErasedBytes(info.First) // before the file is opened, so that the row never claims too much
	content, err := journal.OpenSealed(info.First, info.Digest)
	if event.CodeOf(err) == event.CodeNotFound {
		return nil // retention has deleted it
	}
	if err != nil {
		return err
	}
	defer content.Close()
	if _, err := log.CheckSegment(ctx, content, content.Size(), fmt.Sprintf("segment %d of %s", info.First, t.ID)); err != nil {
		return err
	}
	file := archive.File{Name: archive.NewName(archive.Segment, t.Epoch, t.State().Meta().Index, t.Number), Size: content.Size()}
	file.Position, file.Digest = info.First, info.Digest
	if err := archive.Put(ctx, t.Store, file, content); err != nil {
		return err
	}
	t.archiver.uploadedBytes.Add(uint64(file.Size))
	if err := t.readBack(ctx, file, content); err != nil {
		return err
	}
	row := core.ArchivedSegment{
		First: info.First, Last: info.Last, Digest: info.Digest, Bytes: info.Bytes,
		Object: file.String(), Size: file.Size, Erased: erased,
	}
	return t.Commit(ctx, func(waiter uint64) []byte { return core.ArchiveSegmentCommit(row, waiter) })
}

// readBack compares an uploaded file with its original.
func (t *Term) readBack(ctx context.Context, file archive.File, original io.Reader) error {
	got, want := sha256.New(), sha256.New()
	if _, err := io.Copy(got, archive.NewReader(ctx, t.Store, file)); err != nil {
		return fmt.Errorf("read back: %w", err)
	}
	if _, err := io.Copy(want, original); err != nil {
		return err
	}
	if !bytes.Equal(got.Sum(nil), want.Sum(nil)) {
		return fmt.Errorf("%s was read back with other bytes than were written", file)
	}
	return nil
}
