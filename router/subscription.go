package router

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
)

// maxSubscriptions is how many subscriptions there may be.
const maxSubscriptions = 100_000

// create executes the operation create_subscription.
func (m *deliveryMachine) create(tx *core.Tx, o createOp) ([]byte, error) {
	s, ok, err := getSubscription(tx, o.name)
	switch {
	case err != nil:
		return nil, err
	case ok && o.linked && !s.linked:
		return nil, event.Errorf(event.CodeInvalid, "a link needs the name of subscription %q; give that subscription's program another name, and delete it", o.name)
	case ok && (!o.ensure || s.linked && !o.linked):
		return nil, event.Errorf(event.CodeExists, "subscription %q exists", o.name)
	case ok:
		// If several versions of a program run together, the newest definition wins, whichever starts first.
		if err := notOlder(event.CodeExists, o.name, s.config, o.config); err != nil {
			return nil, err
		}
		return m.configure(tx, o.name, s, o.config, true)
	}
	if err := count(tx, +1); err != nil {
		return nil, err
	}
	cursor, err := startCursor(tx, o.start)
	if err != nil {
		return nil, err
	}
	config, err := retarget(tx, o.name, nil, o.config)
	if err != nil {
		return nil, err
	}
	id := tx.Incarnation()
	s = subscription{actor: []byte(tx.Principal()), generation: id, id: id, linked: o.linked, config: config}
	s.meaning.converts = tx.Feature() >= feature.WhereConverts
	if err := begin(tx, o.name, &s, cursor, 0); err != nil {
		return nil, err
	}
	if err := auditConfig(tx, "created", o.name, config); err != nil {
		return nil, err
	}
	return changed(id, true), putInitialKey(tx, o.name, id)
}

// notOlder returns an error if the new config has a lower version than the stored config.
func notOlder(code event.Code, name, was, is []byte) error {
	old, _, err := decodeConfig(was)
	if err != nil {
		return fmt.Errorf("%w: config of %q: %w", errRow, name, err)
	}
	s, _, err := decodeConfig(is)
	if err != nil {
		return fmt.Errorf("%w: config: %v", core.ErrUndecodable, err)
	}
	if s.Version < old.Version {
		return event.Errorf(code, "subscription %q has version %d of its definition, which is newer than %d", name, old.Version, s.Version)
	}
	return nil
}

// update executes the operation update_subscription, which replaces a subscription's config.
func (m *deliveryMachine) update(tx *core.Tx, o updateOp) ([]byte, error) {
	s, err := mustSubscription(tx, o.name)
	if err != nil {
		return nil, err
	}
	if !o.force {
		if err := notOlder(event.CodeCheckFailed, o.name, s.config, o.config); err != nil {
			return nil, err
		}
	}
	if err := acceptFilter(tx, o.name, &s, o.config); err != nil {
		return nil, err
	}
	return m.configure(tx, o.name, s, o.config, false)
}

// configure replaces a subscription's config. byStart is true if a program sent the config at startup.
func (m *deliveryMachine) configure(tx *core.Tx, name []byte, s subscription, config []byte, byStart bool) ([]byte, error) {
	config, err := retarget(tx, name, s.config, config)
	if err != nil {
		return nil, err
	}
	if bytes.Equal(s.config, config) {
		return changed(s.generation, false), nil
	}
	was, err := appliedConfig(name, s.config)
	if err != nil {
		return nil, err
	}
	is, err := appliedConfig(name, config)
	if err != nil {
		return nil, err
	}
	if was.OrderingKey != is.OrderingKey {
		// Pending events and blocking dead letters are stored with hashes of the old ordering key. So the key may
		// change only if there are none.
		waits, err := anyPending(tx, s.generation)
		if err == nil && !waits {
			waits, err = anyBarrier(tx, s.generation)
		}
		if err != nil {
			return nil, err
		}
		if waits {
			return nil, event.Errorf(event.CodeCheckFailed, "the ordering key of subscription %q changes only while nothing is pending", name)
		}
	}
	if err := keepOldFilter(tx, &s, config, byStart); err != nil {
		return nil, err
	}
	if !s.meaning.converts && tx.Feature() >= feature.WhereConverts {
		s.meaning = whereMeaning{converts: true, except: was.Where}
	}
	s.config, s.actor = config, []byte(tx.Principal())
	putSubscription(tx, name, &s)
	tx.Note(noteSubscription{string(name), tx.Stamp()})
	return changed(s.generation, false), auditConfig(tx, "changed", name, config)
}

// auditConfig writes the audit record for a new config. For a push, the record includes the URL's host.
func auditConfig(tx *core.Tx, done string, name, config []byte) error {
	if tx.Feature() < feature.FullAudit {
		return nil
	}
	target, err := targetOf(name, config)
	if err != nil {
		return err
	}
	if target == nil || target.Push == "" {
		return tx.AuditAct(act(done, name))
	}
	return tx.AuditAct(act(done, name), target.Push)
}

// delete executes delete_subscription. It also discards the subscription's dead letters.
func (m *deliveryMachine) delete(tx *core.Tx, name []byte) ([]byte, error) {
	s, err := mustSubscription(tx, name)
	if err != nil {
		return nil, err
	}
	if err := end(tx, s.generation); err != nil {
		return nil, err
	}
	if err := discard(tx, s.id, garbageDead); err != nil {
		return nil, err
	}
	if err := unlistTarget(tx, name); err != nil {
		return nil, err
	}
	if err := markDeletion(tx); err != nil {
		return nil, err
	}
	if err := tx.OrphanLosses(string(name)); err != nil {
		return nil, err
	}
	tx.Delete(subscriptionKey(name))
	tx.Note(noteSubscription{string(name), tx.Stamp()})
	return nil, count(tx, -1)
}

// pause executes the operation pause_subscription, which pauses or resumes deliveries.
func (m *deliveryMachine) pause(tx *core.Tx, o pauseOp) ([]byte, error) {
	s, err := mustSubscription(tx, o.name)
	if err != nil {
		return nil, err
	}
	if s.paused != o.paused || !bytes.Equal(s.note, o.note) {
		s.paused, s.note, s.pausedBy = o.paused, o.note, ""
		if o.paused {
			s.pausedBy = tx.Actor()
		}
		putSubscription(tx, o.name, &s)
		tx.Note(noteSubscription{string(o.name), tx.Stamp()})
		_, err = tellTarget(tx, o.name)
	}
	return changed(s.generation, false), err
}

// seek executes seek_subscription. It discards the subscription's progress, and starts again at the requested position
// under a new generation number.
func (m *deliveryMachine) seek(tx *core.Tx, o seekOp) ([]byte, error) {
	s, err := mustSubscription(tx, o.name)
	if err != nil {
		return nil, err
	}
	cursor, err := startCursor(tx, o.start)
	if err != nil {
		return nil, err
	}
	// Copy the fields, because they point into a row that is about to change.
	s.actor, s.note, s.config = bytes.Clone(s.actor), bytes.Clone(s.note), bytes.Clone(s.config)
	before, _, err := getProgress(tx, s.generation)
	if err != nil {
		return nil, err
	}
	if err := end(tx, s.generation); err != nil {
		return nil, err
	}
	s.generation = tx.Incarnation()
	if err := putKeyAfterSeek(tx, s.generation); err != nil {
		return nil, err
	}
	if err := begin(tx, o.name, &s, cursor, before.lastLost); err != nil {
		return nil, err
	}
	_, err = tellTarget(tx, o.name)
	return changed(s.generation, false), err
}

// begin stores a subscription with fresh progress that starts at the given cursor, after its creation or a seek.
func begin(tx *core.Tx, name []byte, s *subscription, cursor, lastLost event.Position) error {
	putSubscription(tx, name, s)
	lastOldDead, err := lastDead(tx, s.id, cursor)
	if err != nil {
		return err
	}
	g := progress{name: name, cursor: cursor, trimmed: cursor + 1, lastOldDead: lastOldDead, lastLost: lastLost}
	if err := movePin(tx, s.generation, &g); err != nil {
		return err
	}
	putProgress(tx, s.generation, &g)
	tx.Note(noteSubscription{string(name), tx.Stamp()})
	return nil
}

// end discards a subscription's progress at a seek or a deletion. The leader deletes the rows of its events later.
func end(tx *core.Tx, generation uint64) error {
	g, ok, err := getProgress(tx, generation)
	if !ok || err != nil {
		return err
	}
	if g.pin != 0 {
		tx.Unpin(g.pin, generationPin(generation))
	}
	tx.Delete(numberKey(kindProgress, generation))
	if tx.Feature() >= feature.DeliveryIDs {
		tx.Delete(numberKey(kindForms, generation))
	}
	if tx.Feature() >= feature.WhereFindings {
		tx.Delete(numberKey(kindFindings, generation))
	}
	if err := deleteOldFilters(tx, generation); err != nil {
		return err
	}
	return discard(tx, generation, garbagePending)
}

// startCursor returns the initial cursor for a start setting.
func startCursor(tx *core.Tx, s start) (event.Position, error) {
	first := tx.First()
	switch s.kind {
	case startFirst:
		return first - 1, nil
	case startPosition:
		if s.position < first {
			e := event.Errorf(event.CodeCompacted, "start at position %d: the journal begins at %d", s.position, first)
			e.First = first
			return 0, e
		}
		return s.position - 1, nil
	}
	return tx.Position(), nil
}

// count adds to the stored number of subscriptions. The amount may be negative.
func count(tx *core.Tx, by int) error {
	return countRows(tx, countKey, "subscriptions", by, maxSubscriptions)
}

// countRows adds an amount (by) to the counter that is stored under the key. It fails if the counter would exceed the
// maximum (most).
func countRows(tx *core.Tx, key []byte, what string, by, most int) error {
	row, err := tx.Get(key)
	if err != nil {
		return err
	}
	n := 0
	if row != nil {
		r := wire.ReadRow(row)
		n = int(r.Uvarint())
		if err := r.Done(errRow, "number of "+what); err != nil {
			return err
		}
	}
	n += by
	if n > most {
		return event.Errorf(event.CodeQuotaExceeded, "there are %d %s, as many as may be", most, what)
	}
	tx.Put(key, binary.AppendUvarint(nil, uint64(n)))
	return nil
}
