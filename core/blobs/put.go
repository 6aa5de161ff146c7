package blobs

import (
	"cmp"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/blob"
)

const (
	// maxIdle is how long an upload may go without a write.
	maxIdle = time.Hour
	// maxChunks is the number of chunks in the largest blob.
	maxChunks = blob.MaxBytes / blob.ChunkBytes
)

// begin creates an upload, unless it or its blob exists.
func (m *Machine) begin(tx *core.Tx, o *op) error {
	e := &entry{key: uploadKey(o.Upload), reserved: o.Size, typ: cmp.Or(o.Type, blob.DefaultType), lifetime: lifetime{o.TTL, o.WithRun}}
	repeated, err := readEntry(tx, e.key)
	if repeated != nil || err != nil {
		return err
	}
	if err := m.checkLifetime(tx, e.lifetime); err != nil {
		return err
	}
	if o.SHA256 != "" {
		if exists, err := m.renew(tx, o.blobKey(), e.lifetime); exists || err != nil {
			return err
		}
	}
	if err := recount(tx, nil, e); err != nil {
		return err
	}
	if e.ancestors, err = m.runs.Ancestors(tx, o.Name); err != nil {
		return err
	}
	e.number, e.floor, e.stamp = tx.Incarnation(), tx.Position()+1, tx.Now()
	m.saveUntil(tx, e, e.stamp+int64(maxIdle))
	return changeAges(tx, func() { tx.Put(e.ageKey(), []byte(o.Name)) })
}

func (m *Machine) checkLifetime(tx *core.Tx, l lifetime) error {
	switch {
	case l.withRun != "":
		exists, err := m.runs.Exists(tx, l.withRun)
		if exists || err != nil {
			return err
		}
		return event.Errorf(event.CodeNotFound, "there is no run %q, with which the blob would be deleted", l.withRun)
	case l.ttl == 0:
		limited, err := tx.HasRetentionLimit()
		if !limited || err != nil {
			return err
		}
		return event.Errorf(event.CodeInvalid,
			"a blob without a lifetime would stop the cluster-wide retention limit for ever; give the blob a ttl or a run, or replace the limit with retention rules for streams or types")
	}
	return nil
}

// renew repeats the put of a blob, if the blob exists. It never shortens the blob's life.
func (m *Machine) renew(tx *core.Tx, key string, wanted lifetime) (exists bool, err error) {
	e, err := readEntry(tx, key)
	if e == nil || err != nil {
		return false, err
	}
	if e.withRun != wanted.withRun || (e.ttl == 0) != (wanted.ttl == 0) {
		return true, event.Errorf(event.CodeExists, "blob %s exists %v, so it cannot be put %v; use another name, or delete it first", e.id(), e.lifetime, wanted)
	}
	if until := tx.Now() + int64(wanted.ttl); e.ttl != 0 && until > e.timer.Due {
		m.timers.Cancel(tx, e.timer)
		m.saveUntil(tx, e, until)
	}
	return true, nil
}

// saveUntil stores an entry with a new timer.
func (m *Machine) saveUntil(tx *core.Tx, e *entry, due int64) {
	e.timer = m.timers.Set(tx, m, due, []byte(e.key))
	tx.Put([]byte(e.key), e.encode())
}

func errNoUpload(u blob.Upload) error {
	return event.Errorf(event.CodeNotFound, "the upload of blob %q is gone: it was refused, aborted, or idle for an hour; put the blob again", u.Name)
}

// write appends a chunk, unless the upload has it.
func write(tx *core.Tx, o *op) error {
	e, err := readEntry(tx, uploadKey(o.Upload))
	if e == nil || err != nil {
		return cmp.Or(err, errNoUpload(o.Upload))
	}
	key := chunkKey(e.number, o.index)
	if row, err := tx.Get(key); row != nil || err != nil {
		return err
	}
	old := *e
	e.size += int64(len(o.data))
	e.stamp = tx.Now()
	if err := recount(tx, &old, e); err != nil {
		return err
	}
	position, err := tx.AppendChunk(o.data)
	if err != nil {
		return err
	}
	tx.Put(key, appendNumbers(nil, int64(position), int64(len(o.data))))
	tx.Put([]byte(e.key), e.encode())
	return nil
}

// finish turns an upload into a blob. If the blob exists, it deletes the upload instead.
func (m *Machine) finish(tx *core.Tx, o *op) error {
	upload, err := readEntry(tx, uploadKey(o.Upload))
	if err != nil {
		return err
	}
	if upload == nil {
		if finished, err := readEntry(tx, o.blobKey()); finished != nil || err != nil {
			return err
		}
		return errNoUpload(o.Upload)
	}
	if err := cmp.Or(checkWhole(tx, upload, o.Size), m.checkLifetime(tx, upload.lifetime)); err != nil {
		return err
	}
	switch exists, err := m.renew(tx, o.blobKey(), upload.lifetime); {
	case err != nil:
		return err
	case exists:
		return m.delete(tx, upload)
	}
	m.timers.Cancel(tx, upload.timer)
	tx.Delete([]byte(upload.key))
	e := &entry{key: o.blobKey(), number: upload.number, floor: upload.floor, size: upload.size, stamp: tx.Now(), typ: upload.typ, lifetime: upload.lifetime,
		ancestors: upload.ancestors}
	if e.ttl != 0 {
		m.saveUntil(tx, e, e.stamp+int64(e.ttl))
	} else {
		tx.Put([]byte(e.key), e.encode())
	}
	if e.withRun != "" {
		tx.Put([]byte(runPrefix(e.withRun)+e.id()), []byte{rowVersion})
	}
	return recount(tx, upload, e)
}

// checkWhole verifies that the chunks of an upload make up exactly size bytes.
func checkWhole(tx *core.Tx, upload *entry, size int64) error {
	if upload.size != size {
		return event.Errorf(event.CodeInvalid, "the upload has %d bytes, not %d; write every chunk before you finish", upload.size, size)
	}
	chunks, err := readChunks(tx, upload, 0, maxChunks)
	for i, c := range chunks {
		if c.index != i || c.size != min(blob.ChunkBytes, size-int64(i)*blob.ChunkBytes) {
			return event.Errorf(event.CodeInvalid, "chunk %d of the upload is missing or too short; only the last chunk may have less than %d bytes", i, blob.ChunkBytes)
		}
	}
	return err
}
