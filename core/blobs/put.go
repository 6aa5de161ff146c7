package blobs

import (
	"cmp"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/blob"
)

const (
	// maxIdle is how long an upload may go without a write.
	maxIdle = time.Hour
	// stalledAfter is how long an upload may go without a write, before it gives way to another with its name.
	stalledAfter = 10 * time.Second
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
	var claim Claim
	if claim.Origin, claim.Ancestors, err = m.runs.Origin(tx, o.Name); err != nil {
		return err
	}
	if o.rename != "" {
		claim.Ancestors = append(claim.Ancestors, o.Name)
	}
	if o.SHA256 != "" {
		if exists, err := m.renew(tx, o.blobKey(), e.lifetime, claim); exists || err != nil {
			return err
		}
	}
	if err := m.makeRoom(tx, o.Name, e, o.Size); err != nil {
		return err
	}
	if err := recount(tx, nil, e); err != nil {
		return err
	}
	e.number, e.floor, e.stamp = tx.Incarnation(), tx.Position()+1, tx.Now()
	if err := e.claim(tx, claim); err != nil {
		return err
	}
	m.saveUntil(tx, e, e.stamp+int64(maxIdle))
	return changeAges(tx, func() { tx.Put(e.ageKey(), []byte(o.Name)) })
}

// makeRoom deletes the stalled uploads with the name and the lifetime of an upload, if that one can grow by some bytes
// only without them. They are probably earlier tries of a program that was killed. The growth cannot be refused after a
// deletion.
func (m *Machine) makeRoom(tx *core.Tx, name string, upload *entry, growth int64) error {
	t, err := readTotals(tx)
	missing := growth - (t.Quota - t.Bytes)
	if growth <= 0 || missing <= 0 || err != nil {
		return err
	}
	prefix := kindUpload + name + "/"
	keys, err := keysUnder(tx, prefix, "", maxDeletedAtOnce)
	if err != nil {
		return err
	}
	var stalled []*entry
	var held int64
	for _, key := range keys {
		e, err := readEntry(tx, key)
		if err != nil {
			return err
		}
		if !strings.Contains(key[len(prefix):], "/") && key != upload.key && e.lifetime == upload.lifetime && tx.Now()-e.stamp >= int64(stalledAfter) {
			stalled = append(stalled, e)
			held += max(e.size, e.reserved)
		}
	}
	if held < missing {
		return nil
	}
	for _, e := range stalled {
		if err := m.delete(tx, e); err != nil {
			return err
		}
	}
	return nil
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

// renew repeats the put of a blob, if the blob exists. The blob then lives as long as any of its puts has asked for.
func (m *Machine) renew(tx *core.Tx, key string, wanted lifetime, claim Claim) (exists bool, err error) {
	e, err := readEntry(tx, key)
	if e == nil || err != nil {
		return false, err
	}
	first, err := firstClaim(tx, e)
	if first.Origin != 0 { // a blob that was first put without a run must not go with a run
		err = e.claim(tx, claim)
	}
	if err != nil || e.lifetime == (lifetime{}) {
		return true, err
	}
	old := *e
	if wanted == (lifetime{}) {
		if err := m.dropLifetime(tx, e); err != nil {
			return true, err
		}
	}
	m.extend(tx, e, wanted)
	return true, recount(tx, &old, e)
}

// extend adds a TTL or a run to the lifetime of a blob, and stores the blob.
func (m *Machine) extend(tx *core.Tx, e *entry, by lifetime) {
	if until := tx.Now() + int64(by.ttl); by.ttl != 0 && until > e.timer.Due {
		m.cancelTimer(tx, e)
		e.ttl, e.timer = by.ttl, m.timers.Set(tx, m, until, []byte(e.key))
	}
	if by.withRun != "" {
		e.withRun = by.withRun
		tx.Put([]byte(runPrefix(by.withRun)+e.id()), []byte{rowVersion})
		tx.Put([]byte(e.holderPrefix()+by.withRun), []byte{rowVersion})
	}
	tx.Put([]byte(e.key), e.encode())
}

// saveUntil stores an entry with a new timer.
func (m *Machine) saveUntil(tx *core.Tx, e *entry, due int64) {
	e.timer = m.timers.Set(tx, m, due, []byte(e.key))
	tx.Put([]byte(e.key), e.encode())
}

func errNoUpload(u blob.Upload) error {
	return event.Errorf(event.CodeNotFound, "the upload of blob %q is gone: it was refused, aborted, or idle for too long; put the blob again", u.Name)
}

// write appends a chunk, unless the upload has it.
func (m *Machine) write(tx *core.Tx, o *op) error {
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
	position, err := tx.AppendChunk(o.data) // first, because a refusal cannot undo makeRoom
	if err != nil {
		return err
	}
	if err := m.makeRoom(tx, o.Name, e, e.size-max(old.size, e.reserved)); err != nil {
		return err
	}
	if err := recount(tx, &old, e); err != nil {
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
	claim, err := firstClaim(tx, upload)
	if err != nil {
		return err
	}
	switch exists, err := m.renew(tx, o.blobKey(), upload.lifetime, claim); {
	case err != nil:
		return err
	case exists:
		return m.delete(tx, upload)
	}
	m.timers.Cancel(tx, upload.timer)
	tx.Delete([]byte(upload.key))
	e := &entry{key: o.blobKey(), number: upload.number, floor: upload.floor, size: upload.size, stamp: tx.Now(), typ: upload.typ, lifetime: upload.lifetime}
	m.extend(tx, e, upload.lifetime)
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
