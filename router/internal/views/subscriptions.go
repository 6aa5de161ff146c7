package views

import (
	"bytes"
	"fmt"
	"iter"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
)

// Subscription is the stored state of a subscription.
type Subscription struct {
	// Config holds the subscription's settings, with defaults filled in.
	Config     event.Subscription
	Generation uint64 // a unique number under which the progress is stored; each seek assigns a new number
	// ID is the first value of Generation, and never changes. Dead letters are stored under it.
	ID     uint64
	Paused bool   // whether deliveries are paused
	Note   string // the operator's note about a pause
	// Actor is the principal that set the config. It is empty for an anonymous caller.
	Actor string
	// Cursor is the position up to which every matching event is finished, stored as pending, or a dead letter.
	Cursor event.Position
	// Wire is the encoded edri.v1.SubscriptionConfig, without defaults.
	Wire []byte
	// Linked is true if a link created the subscription. Only links get its events.
	Linked bool
	// PausedBy is the principal that paused the subscription. It is empty for an anonymous caller.
	PausedBy string

	Where   *filter.Where // the parsed Config.Where
	Meaning rows.WhereMeaning
}

// SubscriptionOf returns the subscription with the given name, or false if there is none.
func SubscriptionOf(v *core.View, name string) (Subscription, bool, error) {
	row, err := v.Get(rows.Table, rows.SubscriptionKey(name))
	if row == nil || err != nil {
		return Subscription{}, false, err
	}
	s, err := readSubscription(v, name, row)
	return s, err == nil, err
}

// Subscriptions yields the subscriptions whose names have the given prefix, in the byte order of their names. It starts
// after the given name. The sequence stops after the first error.
func Subscriptions(v *core.View, prefix, after string) iter.Seq2[Subscription, error] {
	lo := rows.SubscriptionKey(prefix)
	if after >= prefix && after != "" {
		lo = append(rows.SubscriptionKey(after), 0)
	}
	return func(yield func(Subscription, error) bool) {
		it := v.Scan(rows.Table, lo, []byte{rows.KindSubscription + 1}, false)
		defer it.Close()
		for it.Next() {
			name := string(it.Key()[1:])
			if !strings.HasPrefix(name, prefix) {
				break
			}
			s, err := readSubscription(v, name, it.Value())
			if !yield(s, err) || err != nil {
				return
			}
		}
		if err := it.Err(); err != nil {
			yield(Subscription{}, err)
		}
	}
}

func readSubscription(v *core.View, name string, row []byte) (Subscription, error) {
	s, err := rows.ParseSubscription(row)
	if err != nil {
		return Subscription{}, err
	}
	out := Subscription{Actor: string(s.Actor), Generation: s.Generation, ID: s.ID, Paused: s.Paused, PausedBy: s.PausedBy, Note: string(s.Note), Wire: bytes.Clone(s.Config), Linked: s.Linked}
	if err := out.Configure(name, s.Config, s.Meaning); err != nil {
		return Subscription{}, err
	}
	row, err = v.Get(rows.Table, rows.NumberKey(rows.KindProgress, s.Generation))
	if err != nil {
		return Subscription{}, err
	}
	g, err := rows.ParseProgress(row)
	if err != nil {
		return Subscription{}, err
	}
	out.Cursor = g.Cursor
	return out, nil
}

// Configure decodes a stored config into s, and parses its `where` condition.
func (s *Subscription) Configure(name string, config []byte, meaning rows.WhereMeaning) (err error) {
	s.Config, err = subconfig.Read(name, config)
	if err == nil {
		s.Where, err = subconfig.ParseWhere(&s.Config)
	}
	if err != nil {
		return fmt.Errorf("%w: config of %q: %v", rows.ErrCorrupt, name, err)
	}
	s.Meaning = meaning
	if meaning.IsStrict(s.Config.Where) {
		s.Where = s.Where.Strict()
	}
	return nil
}

// Pending is an event that a subscription has selected and not finished.
type Pending struct {
	Position event.Position
	Attempts int    // the number of failed attempts
	Due      int64  // the time of the next attempt, in nanoseconds since 1970; 0 means now
	Key      uint64 // the hash of the event's ordering key, or 0 if it has none
}

// PendingOf yields the pending events of the subscription with this Subscription.Generation, oldest first. The sequence
// stops after the first error.
func PendingOf(v *core.View, generation uint64) iter.Seq2[Pending, error] {
	return func(yield func(Pending, error) bool) {
		it := rows.ViewEvents(v, generation, 0, rows.NoEnd)
		defer it.Close()
		for it.Next() {
			if it.Done {
				continue
			}
			if !yield(Pending{Position: it.Position, Attempts: it.Failures.Count, Due: it.Due, Key: it.Key}, nil) {
				return
			}
		}
		if err := it.Err(); err != nil {
			yield(Pending{}, err)
		}
	}
}

// GarbageOf finds rows that a seek or a deleted subscription has left behind. It returns the Subscription.Generation or
// Subscription.ID under which they are stored, or false if there are none.
func GarbageOf(v *core.View) (number uint64, ok bool, err error) { return rows.FirstGarbage(v) }

// PausedByRestore reports whether a restore has paused the subscription, and no operator has resumed or paused it
// since.
func (s *Subscription) PausedByRestore() bool { return s.Paused && s.Note == rows.RestoredNote }

// Selection returns a journal query that finds all events of the subscription. It may find other events too.
func (s *Subscription) Selection() log.Query { return subconfig.Query(&s.Config) }

// Targets yields the subscriptions that send their events to a URL or a workflow. The sequence stops after the first
// error.
func Targets(v *core.View) iter.Seq2[Subscription, error] {
	return func(yield func(Subscription, error) bool) {
		it := v.Scan(rows.Table, []byte{rows.KindTarget}, []byte{rows.KindTarget + 1}, false)
		defer it.Close()
		for it.Next() {
			s, ok, err := SubscriptionOf(v, string(it.Key()[1:]))
			if err == nil && (!ok || s.Config.Target == nil) {
				err = fmt.Errorf("%w: subscription %q is listed with a target, and has none", rows.ErrCorrupt, it.Key()[1:])
			}
			if !yield(s, err) || err != nil {
				return
			}
		}
		if err := it.Err(); err != nil {
			yield(Subscription{}, err)
		}
	}
}

// NoSubscription returns the error for an unknown subscription.
func NoSubscription(name string) *event.Error {
	return event.Errorf(event.CodeNotFound, "subscription %q does not exist", name)
}
