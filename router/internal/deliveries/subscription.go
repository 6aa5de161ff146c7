package deliveries

import (
	"bytes"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/router/internal/effectid"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
)

// MaxSubscriptions is how many subscriptions there may be.
const MaxSubscriptions = 100_000

// Create executes the operation create_subscription.
func (m *Machine) Create(tx *core.Tx, o routerop.Create) ([]byte, error) {
	s, ok, err := rows.GetSubscription(tx, o.Name)
	switch {
	case err != nil:
		return nil, err
	case ok && o.Linked && !s.Linked:
		return nil, event.Errorf(event.CodeInvalid, "a link needs the name of subscription %q; give that subscription's program another name, and delete it", o.Name)
	case ok && (!o.Ensure || s.Linked && !o.Linked):
		return nil, event.Errorf(event.CodeExists, "subscription %q exists", o.Name)
	case ok:
		// If several versions of a program run together, the newest definition wins, whichever starts first.
		if err := notOlder(event.CodeExists, o.Name, s.Config, o.Config); err != nil {
			return nil, err
		}
		return m.configure(tx, o.Name, s, o.Config, true)
	}
	if err := AddToCount(tx, +1); err != nil {
		return nil, err
	}
	cursor, err := startCursor(tx, o.Start)
	if err != nil {
		return nil, err
	}
	config, err := retarget(tx, o.Name, nil, o.Config)
	if err != nil {
		return nil, err
	}
	id := tx.Incarnation()
	s = rows.Subscription{Actor: []byte(tx.Principal()), Generation: id, ID: id, Linked: o.Linked, Config: config}
	s.Meaning.Converts = tx.Feature() >= feature.WhereConverts
	if err := begin(tx, o.Name, &s, cursor, 0); err != nil {
		return nil, err
	}
	if err := auditConfig(tx, "created", o.Name, config); err != nil {
		return nil, err
	}
	return changed(id, true), effectid.PutInitialKey(tx, o.Name, id)
}

// notOlder returns an error if the new config has a lower version than the stored config.
func notOlder(code event.Code, name, was, is []byte) error {
	old, _, err := subconfig.Decode(was)
	if err != nil {
		return fmt.Errorf("%w: config of %q: %w", rows.ErrCorrupt, name, err)
	}
	s, _, err := subconfig.Decode(is)
	if err != nil {
		return fmt.Errorf("%w: config: %v", core.ErrUndecodable, err)
	}
	if s.Version < old.Version {
		return event.Errorf(code, "subscription %q has version %d of its definition, which is newer than %d", name, old.Version, s.Version)
	}
	return nil
}

// Update executes the operation update_subscription, which replaces a subscription's config.
func (m *Machine) Update(tx *core.Tx, o routerop.Update) ([]byte, error) {
	s, err := rows.MustSubscription(tx, o.Name)
	if err != nil {
		return nil, err
	}
	if !o.Force {
		if err := notOlder(event.CodeCheckFailed, o.Name, s.Config, o.Config); err != nil {
			return nil, err
		}
	}
	if err := acceptFilter(tx, o.Name, &s, o.Config); err != nil {
		return nil, err
	}
	return m.configure(tx, o.Name, s, o.Config, false)
}

// configure replaces a subscription's config. ByStart is true if a program sent the config at startup.
func (m *Machine) configure(tx *core.Tx, name []byte, s rows.Subscription, config []byte, byStart bool) ([]byte, error) {
	config, err := retarget(tx, name, s.Config, config)
	if err != nil {
		return nil, err
	}
	if bytes.Equal(s.Config, config) {
		return changed(s.Generation, false), nil
	}
	was, err := subconfig.Applied(name, s.Config)
	if err != nil {
		return nil, err
	}
	is, err := subconfig.Applied(name, config)
	if err != nil {
		return nil, err
	}
	if was.OrderingKey != is.OrderingKey {
		// Pending events and blocking dead letters are stored with hashes of the old ordering key. So the key may
		// change only if there are none.
		waits, err := rows.AnyPending(tx, s.Generation)
		if err == nil && !waits {
			waits, err = rows.AnyBarrier(tx, s.Generation)
		}
		if err != nil {
			return nil, err
		}
		if waits {
			return nil, event.Errorf(event.CodeCheckFailed, "the ordering key of subscription %q changes only while nothing is pending", name)
		}
	}
	same, err := subconfig.SameFilter(s.Config, config)
	if err == nil && !same {
		err = m.keepFormer(tx, &s)
	}
	if err != nil {
		return nil, err
	}
	if err := keepOldFilter(tx, &s, config, byStart); err != nil {
		return nil, err
	}
	if !s.Meaning.Converts && tx.Feature() >= feature.WhereConverts {
		s.Meaning = rows.WhereMeaning{Converts: true, Except: was.Where}
	}
	s.Config, s.Actor = config, []byte(tx.Principal())
	rows.PutSubscription(tx, name, &s)
	tx.Note(note.Subscription{Name: string(name), Stamp: tx.Stamp()})
	return changed(s.Generation, false), auditConfig(tx, "changed", name, config)
}

// auditConfig writes the audit record for a new config. For a push, the record includes the URL's host.
func auditConfig(tx *core.Tx, done string, name, config []byte) error {
	if tx.Feature() < feature.FullAudit {
		return nil
	}
	target, err := subconfig.TargetOf(name, config)
	if err != nil {
		return err
	}
	if target == nil || target.Push == "" {
		return tx.AuditAct(Act(done, name))
	}
	return tx.AuditAct(Act(done, name), target.Push)
}

// Delete executes delete_subscription. It also discards the subscription's dead letters.
func (m *Machine) Delete(tx *core.Tx, name []byte) ([]byte, error) {
	s, err := rows.MustSubscription(tx, name)
	if err != nil {
		return nil, err
	}
	if err := m.keepFormer(tx, &s); err != nil {
		return nil, err
	}
	if err := end(tx, s.Generation); err != nil {
		return nil, err
	}
	if err := rows.Discard(tx, s.ID, rows.GarbageDead); err != nil {
		return nil, err
	}
	if err := unlistTarget(tx, name); err != nil {
		return nil, err
	}
	if err := effectid.MarkDeletion(tx); err != nil {
		return nil, err
	}
	if err := tx.OrphanLosses(string(name)); err != nil {
		return nil, err
	}
	tx.Delete(rows.SubscriptionKey(name))
	tx.Note(note.Subscription{Name: string(name), Stamp: tx.Stamp()})
	return nil, AddToCount(tx, -1)
}

// Pause executes the operation pause_subscription, which pauses or resumes deliveries.
func (m *Machine) Pause(tx *core.Tx, o routerop.Pause) ([]byte, error) {
	s, err := rows.MustSubscription(tx, o.Name)
	if err != nil {
		return nil, err
	}
	if s.Paused != o.Paused || !bytes.Equal(s.Note, o.Note) {
		s.Paused, s.Note, s.PausedBy = o.Paused, o.Note, ""
		if o.Paused {
			s.PausedBy = tx.Actor()
		}
		rows.PutSubscription(tx, o.Name, &s)
		tx.Note(note.Subscription{Name: string(o.Name), Stamp: tx.Stamp()})
		_, err = tellTarget(tx, o.Name)
	}
	return changed(s.Generation, false), err
}

// Seek executes seek_subscription. It discards the subscription's progress, and starts again at the requested position
// under a new generation number.
func (m *Machine) Seek(tx *core.Tx, o routerop.Seek) ([]byte, error) {
	s, err := rows.MustSubscription(tx, o.Name)
	if err != nil {
		return nil, err
	}
	cursor, err := startCursor(tx, o.Start)
	if err != nil {
		return nil, err
	}
	// Copy the fields, because they point into a row that is about to change.
	s.Actor, s.Note, s.Config = bytes.Clone(s.Actor), bytes.Clone(s.Note), bytes.Clone(s.Config)
	before, _, err := rows.GetProgress(tx, s.Generation)
	if err != nil {
		return nil, err
	}
	if err := end(tx, s.Generation); err != nil {
		return nil, err
	}
	s.Generation = tx.Incarnation()
	if err := effectid.PutKeyAfterSeek(tx, s.Generation); err != nil {
		return nil, err
	}
	if err := begin(tx, o.Name, &s, cursor, before.LastLost); err != nil {
		return nil, err
	}
	_, err = tellTarget(tx, o.Name)
	return changed(s.Generation, false), err
}

// begin stores a subscription with fresh progress that starts at the given cursor, after its creation or a seek.
func begin(tx *core.Tx, name []byte, s *rows.Subscription, cursor, lastLost event.Position) error {
	rows.PutSubscription(tx, name, s)
	lastOldDead, err := rows.LastDead(tx, s.ID, cursor)
	if err != nil {
		return err
	}
	g := rows.Progress{Name: name, Cursor: cursor, Trimmed: cursor + 1, LastOldDead: lastOldDead, LastLost: lastLost}
	if err := rows.MovePin(tx, s.Generation, &g); err != nil {
		return err
	}
	rows.PutProgress(tx, s.Generation, &g)
	tx.Note(note.Subscription{Name: string(name), Stamp: tx.Stamp()})
	return nil
}

// end discards a subscription's progress at a seek or a deletion. The leader deletes the rows of its events later.
func end(tx *core.Tx, generation uint64) error {
	g, ok, err := rows.GetProgress(tx, generation)
	if !ok || err != nil {
		return err
	}
	if g.Pin != 0 {
		tx.Unpin(g.Pin, rows.GenerationPin(generation))
	}
	tx.Delete(rows.NumberKey(rows.KindProgress, generation))
	if tx.Feature() >= feature.DeliveryIDs {
		tx.Delete(rows.NumberKey(rows.KindForms, generation))
	}
	if tx.Feature() >= feature.WhereFindings {
		tx.Delete(rows.NumberKey(rows.KindFindings, generation))
	}
	if err := rows.DeleteOldFilters(tx, generation); err != nil {
		return err
	}
	return rows.Discard(tx, generation, rows.GarbagePending)
}

// startCursor returns the initial cursor for a start setting.
func startCursor(tx *core.Tx, s routerop.Start) (event.Position, error) {
	first := tx.First()
	switch s.Kind {
	case routerop.StartFirst:
		return first - 1, nil
	case routerop.StartPosition:
		if s.Position < first {
			e := event.Errorf(event.CodeCompacted, "start at position %d: the journal begins at %d", s.Position, first)
			e.First = first
			return 0, e
		}
		return s.Position - 1, nil
	}
	return tx.Position(), nil
}

// AddToCount adds to the stored number of subscriptions. The amount may be negative.
func AddToCount(tx *core.Tx, by int) error {
	return rows.AddToCounter(tx, rows.CountKey, "subscriptions", by, MaxSubscriptions)
}

// Act describes a change of a subscription for the audit log.
func Act(done string, name []byte) core.Act {
	return core.Act{Done: done, Kind: "subscription", Name: string(name)}
}
