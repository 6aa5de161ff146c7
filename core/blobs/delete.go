package blobs

import (
	"math"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
)

// maxDeletedAtOnce bounds the work of one timer or operation.
const maxDeletedAtOnce = 100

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
	if err := m.dropLifetime(tx, e); err != nil {
		return err
	}
	claims, err := readClaims(tx, e, math.MaxInt)
	if err != nil {
		return err
	}
	for _, c := range claims {
		tx.Delete(e.claimKey(c.Origin))
	}
	tx.Delete([]byte(e.key))
	var positions []event.Position
	for _, c := range chunks {
		tx.Delete(chunkKey(e.number, c.index))
		for p := range c.records() {
			positions = append(positions, p)
		}
	}
	tx.PurgeEvents(positions...)
	return nil
}

func (m *Machine) cancelTimer(tx *core.Tx, e *entry) {
	if e.timer != (timers.Timer{}) {
		m.timers.Cancel(tx, e.timer)
	}
}

// dropLifetime removes an entry's timer and runs. It does not store the entry.
func (m *Machine) dropLifetime(tx *core.Tx, e *entry) error {
	m.cancelTimer(tx, e)
	e.lifetime, e.timer = lifetime{}, timers.Timer{}
	keys, err := keysUnder(tx, e.holderPrefix(), "", math.MaxInt)
	for _, key := range keys {
		dropHolder(tx, e, strings.TrimPrefix(key, e.holderPrefix()))
	}
	return err
}

func dropHolder(tx *core.Tx, e *entry, run string) {
	tx.Delete([]byte(e.holderPrefix() + run))
	tx.Delete([]byte(runPrefix(run) + e.id()))
}

// shorten stores a blob with what is left of its lifetime, or deletes it if nothing is left.
func (m *Machine) shorten(tx *core.Tx, e *entry, ttl time.Duration) error {
	keys, err := keysUnder(tx, e.holderPrefix(), "", 1)
	if err != nil {
		return err
	}
	if len(keys) == 0 && ttl == 0 {
		return m.delete(tx, e)
	}
	e.lifetime = lifetime{ttl: ttl}
	if len(keys) > 0 {
		e.withRun = strings.TrimPrefix(keys[0], e.holderPrefix())
	}
	tx.Put([]byte(e.key), e.encode())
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
	e.timer = timers.Timer{}
	return m.shorten(tx, e, 0)
}

func (m *Machine) deleteOfRun(tx *core.Tx, id string) error {
	// A new run may have taken the id, and put the same blobs again.
	if exists, err := m.runs.Exists(tx, id); exists || err != nil {
		return err
	}
	keys, err := keysUnder(tx, runPrefix(id), "", maxDeletedAtOnce)
	if err != nil {
		return err
	}
	for _, key := range keys {
		e, err := readEntry(tx, kindBlob+strings.TrimPrefix(key, runPrefix(id)))
		if err != nil {
			return err
		}
		dropHolder(tx, e, id)
		if err := m.shorten(tx, e, e.ttl); err != nil {
			return err
		}
	}
	return m.RunIDFreed(tx, id)
}
