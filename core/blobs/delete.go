package blobs

import (
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
)

// maxDeletedPerFire bounds the work of one timer for a run's blobs.
const maxDeletedPerFire = 100

func (m *Machine) deleteKey(tx *core.Tx, key string) error {
	e, err := readEntry(tx, key)
	if e == nil || err != nil {
		return err
	}
	return m.delete(tx, e)
}

// delete removes an entry, and purges its chunks. It cannot be rolled back.
func (m *Machine) delete(tx *core.Tx, e *entry) error {
	chunks, err := readChunks(tx, e, 0, maxChunks)
	if err != nil {
		return err
	}
	if err := recount(tx, e, nil); err != nil {
		return err
	}
	if err := changeAges(tx, func() { tx.Delete(e.ageKey()) }); err != nil {
		return err
	}
	if e.timer != (timers.Timer{}) {
		m.timers.Cancel(tx, e.timer)
	}
	if e.isBlob() && e.withRun != "" {
		tx.Delete([]byte(runPrefix(e.withRun) + e.id()))
	}
	tx.Delete([]byte(e.key))
	positions := make([]event.Position, len(chunks))
	for i, c := range chunks {
		tx.Delete(chunkKey(e.number, c.index))
		positions[i] = c.position
	}
	tx.PurgeEvents(positions...)
	return nil
}

// DeleteUnder deletes up to limit blobs, and up to limit uploads, whose ids begin with the prefix. It cannot be rolled
// back, so call it only from a timer, or from an operation that is alone in its commit and cannot fail afterwards.
func (m *Machine) DeleteUnder(tx *core.Tx, prefix string, limit int) error {
	tx = tx.In(name)
	for _, kind := range []string{kindUpload, kindBlob} {
		keys, err := keysUnder(tx, kind+prefix, "", limit)
		if err != nil {
			return err
		}
		for _, key := range keys {
			if err := m.deleteKey(tx, key); err != nil {
				return err
			}
		}
	}
	return nil
}

// RunIDFreed deletes the blobs that live as long as the runs with an id. It only sets a timer, so it can be rolled back.
func (m *Machine) RunIDFreed(tx *core.Tx, id string) error {
	keys, err := keysUnder(tx.In(name), runPrefix(id), "", 1)
	if len(keys) > 0 {
		m.timers.Set(tx, m, tx.Now(), []byte(kindRun+id))
	}
	return err
}

// Fire implements timers.Owner. The payload is the key of an entry, or kindRun and the id of a run.
func (m *Machine) Fire(tx *core.Tx, t timers.Timer, payload []byte) error {
	if id, ok := strings.CutPrefix(string(payload), kindRun); ok {
		return m.deleteOfRun(tx, id)
	}
	e, err := readEntry(tx, string(payload))
	if e == nil || err != nil {
		return err
	}
	if until := e.stamp + int64(maxIdle); !e.isBlob() && until > t.Due {
		m.saveUntil(tx, e, until) // the upload was written since the timer was set
		return nil
	}
	return m.delete(tx, e)
}

func (m *Machine) deleteOfRun(tx *core.Tx, id string) error {
	// A new run may have taken the id, and put the same blobs again.
	if exists, err := m.runs.Exists(tx, id); exists || err != nil {
		return err
	}
	keys, err := keysUnder(tx, runPrefix(id), "", maxDeletedPerFire)
	if err != nil {
		return err
	}
	for _, key := range keys {
		if err := m.deleteKey(tx, kindBlob+strings.TrimPrefix(key, runPrefix(id))); err != nil {
			return err
		}
	}
	return m.RunIDFreed(tx, id)
}
