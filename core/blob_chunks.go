package core

import (
	"slices"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/log"
)

// AppendChunk appends a part of a blob to the journal, in consecutive records of log.BlobRecordBytes. It returns the first
// record's position. No reader and no state machine sees these records as events. Only PurgeEvents and the limits of the whole
// journal delete them, so the caller must pin them.
func (t *Tx) AppendChunk(data []byte) (event.Position, error) {
	first := t.applier.lastPosition() + 1
	for piece := range slices.Chunk(data, log.BlobRecordBytes) {
		if err := t.appendBlobRecord(piece); err != nil {
			return 0, err
		}
	}
	return first, nil
}

func (t *Tx) appendBlobRecord(data []byte) error {
	chunk := event.Event{ID: t.EventID(), Source: log.BlobStream, Type: log.BlobChunkType, DataContentType: "application/octet-stream", Data: data}
	a := codec.Append{Stream: []byte(log.BlobStream), Expected: event.ExpectAny, Event: event.AppendEvent(make([]byte, 0, len(data)+256), &chunk)}
	// The id is new, so no duplicate is ever compared with the data. Hashing the data would only cost time.
	identity := event.Header{ID: []byte(chunk.ID), Source: a.Stream}
	_, err := t.applier.append(t.tx, &a, new(identity.Fingerprint()))
	return err
}

// SmallCommitStamp returns the stamp of the last published commit that is no part of a blob's put. It is 0 after Open.
func (c *State) SmallCommitStamp() int64 { return c.smallStamp.Load() }

func putsBlob(op codec.Op) bool {
	return op.Number == ops.BeginBlob || op.Number == ops.WriteBlob || op.Number == ops.FinishBlob
}

// HasRetentionLimit reports whether the whole journal has a limit of age, bytes or events.
func (t *Tx) HasRetentionLimit() (bool, error) {
	for _, name := range retentionSettings {
		if value, err := t.applier.loadSetting(name, 0); value != 0 || err != nil {
			return err == nil, err
		}
	}
	return false, nil
}

// checkLimit lets the state machines refuse a setting that limits the whole journal.
func (c *applier) checkLimit(setting string, value uint64) error {
	if c.mux == nil || value == 0 || !slices.Contains(retentionSettings[:], setting) {
		return nil
	}
	for _, machine := range c.mux.machines {
		if machine.CheckLimit == nil {
			continue
		}
		if err := machine.CheckLimit(&Tx{applier: c, tx: c.tx, machine: machine.Name, table: c.tables.Of(machine.Name)}); err != nil {
			return err
		}
	}
	return nil
}
