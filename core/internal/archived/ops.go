package archived

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// EncodeSegmentOp encodes the operation archive_row for a journal file. If s.Object is empty, it deletes the row.
func EncodeSegmentOp(s Segment) []byte {
	var row []byte
	if s.Object != "" {
		row = s.appendRow(nil)
	}
	return encodeRowOp(segmentKeys+string(rows.BE8(uint64(s.First))), row)
}

// EncodeNoteOp encodes the operation archive_row for a named value. An empty value deletes the row.
func EncodeNoteOp(name string, note []byte) []byte { return encodeRowOp(noteKeys+name, note) }

func encodeRowOp(key string, row []byte) []byte {
	return wire.AppendBytes(wire.AppendBytes(nil, 1, key), 2, row)
}

// SetRow executes archive_row on the table "meta".
func SetRow(meta rows.Table, in codec.ClusterOp) error {
	switch {
	case !bytes.HasPrefix(in.Text, []byte(allKeys)):
		return fmt.Errorf("%w: archive_row with the key %q", codec.ErrUndecodable, in.Text)
	case len(in.Bytes) == 0:
		meta.Delete(in.Text)
	default:
		meta.Put(in.Text, in.Bytes)
	}
	return nil
}

// Own executes own_archive on the table "meta". It takes the cluster's epoch.
func Own(meta rows.Table, current event.Epoch, in codec.ClusterOp) error {
	epoch := current[:]
	if len(in.Text)%len(epoch) != 0 {
		return fmt.Errorf("%w: own_archive with epochs of %d bytes", codec.ErrUndecodable, len(in.Text))
	}
	owner, err := meta.Get([]byte(ownerKey))
	if err != nil {
		return fmt.Errorf("read the archive's owner: %w", err)
	}
	if !bytes.HasPrefix(owner, epoch) {
		if err := deleteRows(meta, noteKeys); err != nil {
			return err
		}
	}
	meta.Put([]byte(ownerKey), slices.Concat(epoch, in.Text))
	return nil
}

// DeleteAll deletes all rows about the archive from the table "meta".
func DeleteAll(meta rows.Table) error { return deleteRows(meta, allKeys) }

func deleteRows(meta rows.Table, prefix string) error {
	keys, err := meta.Keys()
	if err != nil {
		return fmt.Errorf("read the archive's rows: %w", err)
	}
	for _, key := range keys {
		if bytes.HasPrefix(key, []byte(prefix)) {
			meta.Delete(key)
		}
	}
	return nil
}
