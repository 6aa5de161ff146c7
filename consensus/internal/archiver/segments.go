package archiver

import (
	"context"
	"fmt"
	"io"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/archive"
	"github.com/edri-io/edri/log"
)

// uploadSegments uploads the compressed journal segments that have no valid copy in the archive (see validRows), oldest
// first.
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

// validRows returns the state's records of archived segments, keyed by digest. It omits a record if its object has
// events that this node has erased, or is not encrypted with the current key.
func (t *Term) validRows() (map[[32]byte]core.ArchivedSegment, error) {
	v := t.View()
	defer v.Close()
	rows, err := v.ArchivedSegments()
	valid := make(map[[32]byte]core.ArchivedSegment, len(rows))
	for _, row := range rows {
		name, _ := archive.ParseName(row.Object)
		if name.Key == t.Keys.Current() && row.Erased >= t.State().Journal().ErasedBytes(row.First) {
			valid[row.Digest] = row
		}
	}
	return valid, err
}

// uploadSegment uploads a segment under a new name, reads it back, and records it in the state. All pieces must come
// from one open file: compressed files with the same digest differ between nodes, and an erasure may replace the file
// meanwhile.
func (t *Term) uploadSegment(ctx context.Context, journal *log.Journal, info log.SegmentInfo) error {
	erased := journal.ErasedBytes(info.First)
	content, err := journal.OpenSealed(info.First, info.Digest)
	if event.CodeOf(err) == event.CodeNotFound {
		return nil // retention has deleted the segment
	}
	if err != nil {
		return err
	}
	defer content.Close()
	if journal.ErasedBytes(info.First) != erased {
		return nil // an erasure has replaced the file; the next pass uploads the new file
	}
	if _, err := log.CheckSegment(ctx, content, content.Size(), fmt.Sprintf("segment %d of %s", info.First, t.ID)); err != nil {
		return err
	}
	file := archive.File{Name: archive.NewName(archive.Segment, t.Epoch, t.State().Meta().Index, t.Number), Size: content.Size()}
	file.Position, file.Digest, file.Erased = info.First, info.Digest, erased
	file.Key = t.Keys.Current()
	if file.Sum, err = archive.SumOf(content); err != nil {
		return err
	}
	if err := archive.Put(ctx, t.Store, file, content); err != nil {
		t.discard(ctx, file.Name)
		return err
	}
	t.archiver.uploadedBytes.Add(uint64(file.Size))
	if _, err := io.Copy(io.Discard, archive.Checked(file.Name, archive.NewReader(ctx, t.Store, file))); err != nil {
		t.discard(ctx, file.Name)
		return fmt.Errorf("read back: %w", err)
	}
	row := core.ArchivedSegment{
		First: info.First, Last: info.Last, Digest: info.Digest, Bytes: info.Bytes,
		Object: file.String(), Size: file.Size, Erased: erased,
	}
	return t.Commit(ctx, func(waiter uint64) []byte { return core.ArchiveSegmentCommit(row, waiter) })
}

// dropLostRows deletes the state's records of segments that the archive lacks, so that no base backup refers to them.
// The objects may be lost, or the node's configuration may now name a different archive.
func (t *Term) dropLostRows(ctx context.Context) error {
	rows, err := t.validRows()
	if err != nil {
		return err
	}
	listed, present := map[event.Epoch]bool{}, map[archive.ID]bool{}
	for _, row := range rows {
		name, _ := archive.ParseName(row.Object)
		if !listed[name.Epoch] {
			catalog, err := t.listKind(ctx, name.Epoch, archive.Segment)
			if err != nil {
				return err
			}
			listed[name.Epoch] = true
			for _, f := range catalog.Segments {
				present[f.ID] = true
			}
		}
		if present[name.ID] {
			continue
		}
		t.Logger.Warn("the archive lacks a segment, which is uploaded again", "object", row.Object)
		row.Object = ""
		if err := t.Commit(ctx, func(waiter uint64) []byte { return core.ArchiveSegmentCommit(row, waiter) }); err != nil {
			return err
		}
	}
	return nil
}
