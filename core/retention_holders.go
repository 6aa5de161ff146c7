package core

import (
	"fmt"
	"math"
	"time"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/log"
)

// A pin marks a position from which its owner, such as a subscription, still needs events. Retention of the whole
// journal stops at the pin. A retention rule deletes only the events of some streams or types. So a rule stops only at
// an event that it would delete and that the pin's owner needs.

// MaxNeedsLooked limits how many events a state machine examines in one search for an event that retention must keep
// (StateMachine.Needs).
const MaxNeedsLooked = 50_000

// Owner identifies the object, such as a subscription, that keeps retention from deleting an event.
type Owner struct {
	Kind string // such as "subscription" or "run"
	Name string
	// Read is the permission that a caller needs to see the field Name.
	Read Right
}

// Holder is an object, such as a subscription, that still needs events which retention would otherwise delete.
type Holder struct {
	// StreamPrefix and TypePrefix identify the blocked retention rule. Both are empty if the retention of the whole
	// journal is blocked.
	StreamPrefix, TypePrefix string
	// Position is the position of the first event that this object keeps from being deleted.
	Position event.Position
	Owner
}

// Holders returns the objects, such as subscriptions, that block the retention of the whole journal or a retention
// rule. The current time (now) is in nanoseconds since 1970. The error has the code compacted if a journal file was
// deleted during the search.
func (v *View) Holders(now int64) (holders []Holder, err error) {
	steps, err := v.ruleSteps(now, func(*Rule) bool { return true })
	if err != nil {
		return nil, err
	}
	history, err := v.historyStep(now)
	if err != nil {
		return nil, err
	}
	for _, s := range append([]ruleStep{history}, steps...) {
		if s.pin == nil {
			continue
		}
		machine, pin, err := v.mux.pinOf(s.pin)
		if err != nil {
			return nil, err
		}
		h := Holder{StreamPrefix: s.StreamPrefix, TypePrefix: s.TypePrefix, Position: s.stop}
		if machine != nil && machine.Owner != nil {
			if h.Owner, err = machine.Owner(v, pin); err != nil {
				return nil, fmt.Errorf("find who has pinned position %d: %w", pin.Position, err)
			}
		}
		holders = append(holders, h)
	}
	return holders, nil
}

// ruleStep says up to which position a retention rule may delete events now.
type ruleStep struct {
	Rule
	stop event.Position // the rule may delete events only before this position
	pin  []byte         // key of the Pin that protects the next event; nil if that event is just too young
}

// historyStep returns the position up to which retention of the whole journal may delete events. The result has the
// form of a retention rule that matches all events.
func (v *View) historyStep(now int64) (s ruleStep, err error) {
	if s.stop, err = v.Wanted(now); err != nil {
		return s, err
	}
	it := v.state.Scan(v.tables.Pins, nil, rows.BE8(uint64(s.stop)), false)
	defer it.Close()
	if it.Next() && len(it.Key()) >= 8 {
		s.stop, s.pin = event.Position(rows.Uint64(it.Key())), append([]byte(nil), it.Key()...)
	}
	return s, it.Err()
}

// ruleSteps returns, for each retention rule, the position up to which it may delete events. It skips a rule if the
// callback returns false, or if no further events have reached the rule's maximum age.
func (v *View) ruleSteps(now int64, look func(*Rule) bool) (steps []ruleStep, err error) {
	rules, err := v.Rules()
	if err != nil {
		return nil, err
	}
	for _, r := range rules {
		if r.Age == 0 || !look(&r) {
			continue
		}
		since, err := v.journal.Since(now - int64(r.Age))
		if err != nil {
			return nil, fmt.Errorf("find the first event that a rule of retention keeps: %w", err)
		}
		if since > max(v.journal.First(), r.Through+1) {
			steps = append(steps, ruleStep{Rule: r, stop: since})
		}
	}
	if err := v.stopAtPins(now, steps); err != nil {
		return nil, err
	}
	for i := range steps {
		if err := v.stopAtCommonNeeds(&steps[i]); err != nil {
			return nil, err
		}
	}
	return steps, nil
}

// stopAtCommonNeeds lowers the position at which a rule stops deleting, as StateMachine.NeedsTogether asks.
func (v *View) stopAtCommonNeeds(s *ruleStep) error {
	if v.mux == nil {
		return nil
	}
	for _, machine := range v.mux.machines {
		q := log.Query{StreamPrefix: s.StreamPrefix, TypePrefix: s.TypePrefix, From: max(s.Through+1, v.journal.First()), To: s.stop - 1}
		if machine.NeedsTogether == nil || q.From > q.To {
			continue
		}
		switch needed, name, err := machine.NeedsTogether(v, q); {
		case err != nil:
			return fmt.Errorf("find what %s keeps: %w", machine.Name, err)
		case name != nil:
			s.stop, s.pin = needed, pinKey(needed, machine.Name, name)
		case needed != 0:
			s.stop, s.pin = needed, nil
		}
	}
	return nil
}

// stopAtPins lowers the position at which each retention rule stops deleting, to spare events that are still needed.
// Subscriptions and other objects declare that need with Tx.Pin.
func (v *View) stopAtPins(now int64, steps []ruleStep) error {
	it := v.state.Scan(v.tables.Pins, nil, nil, false)
	defer it.Close()
	passed := map[hold]event.Position{}
	for open := len(steps) > 0; open && it.Next(); {
		machine, pin, err := v.mux.pinOf(it.Key())
		if err != nil {
			return err
		}
		from, err := v.heldFrom(now, machine, pin, passed)
		if err != nil {
			return err
		}
		open = false
		for i := range steps {
			s := &steps[i]
			if pin.Position >= s.stop {
				continue // this pin protects only events that the rule does not reach
			}
			open = true
			needed, err := v.needed(machine, pin, from, s)
			if err != nil {
				return fmt.Errorf("find what the pin at position %d keeps: %w", pin.Position, err)
			}
			if needed != 0 {
				s.stop, s.pin = needed, append(s.pin[:0], it.Key()...)
			}
		}
	}
	if err := it.Err(); err != nil {
		return fmt.Errorf("read pins: %w", err)
	}
	return nil
}

// needed finds the first event that a retention rule would delete, but that the pin's owner, such as a subscription,
// still needs. It searches from the given position on. It returns the event's position, or 0 if there is no such event.
func (v *View) needed(machine *StateMachine, pin Pin, from event.Position, s *ruleStep) (event.Position, error) {
	if machine == nil || machine.Needs == nil {
		if pin.Position < from {
			return 0, nil
		}
		return pin.Position, nil
	}
	q := log.Query{StreamPrefix: s.StreamPrefix, TypePrefix: s.TypePrefix, To: s.stop - 1}
	if q.From = max(from, s.Through+1, v.journal.First()); q.From > q.To {
		return 0, nil
	}
	return machine.Needs(v, pin, q)
}

// hold limits how long an object, such as a subscription, may protect an event from retention rules. The protection
// ends when the event exceeds this age, or when more than this many bytes of the journal follow it.
type hold struct {
	age   time.Duration
	bytes uint64
}

// heldFrom returns the first position that a pin's owner, such as a subscription, may still protect from retention
// rules. Earlier events exceed the owner's age limit or size limit. The given map caches the result for each pair of
// limits.
func (v *View) heldFrom(now int64, machine *StateMachine, pin Pin, passed map[hold]event.Position) (from event.Position, err error) {
	if machine == nil || machine.Holds == nil {
		return 0, nil
	}
	var h hold
	if h.age, h.bytes, err = machine.Holds(v, pin); err != nil {
		return 0, fmt.Errorf("read for how long position %d is held: %w", pin.Position, err)
	}
	from, known := passed[h]
	if h.age == 0 || known {
		return from, nil
	}
	if from, err = v.Bound(now, h.age, h.bytes); err == nil {
		passed[h] = from
	}
	return from, err
}

// stopsRules reports whether the positions that this state machine protects (Tx.Pin) block all retention rules. If so,
// Apply stops each rule at such a position, whichever events the rule deletes.
func (s *StateMachine) stopsRules(level uint32) bool {
	return s == nil || s.Holds == nil && (s.Needs == nil || level < feature.NarrowHolds)
}

// firstBlockingPin returns the first position in the range (after, through] that a state machine protects from all
// retention rules. It returns math.MaxUint64 if there is no such position.
func (c *applier) firstBlockingPin(after, through event.Position) (event.Position, error) {
	if c.meta.Feature < feature.NarrowHolds {
		after = 0
	}
	it := c.tx.Scan(c.tables.Pins, rows.BE8(uint64(after)+1), rows.BE8(uint64(through)+1), false)
	defer it.Close()
	for it.Next() {
		machine, pin, err := c.mux.pinOf(it.Key())
		if err != nil || machine.stopsRules(c.meta.Feature) {
			return pin.Position, err
		}
	}
	if err := it.Err(); err != nil {
		return 0, fmt.Errorf("read pins: %w", err)
	}
	return math.MaxUint64, nil
}

// DueRules returns the retention rules that can delete more events. It sets each rule's Through to the position up to
// which the events are old enough and no longer needed. It skips a rule if the callback returns false.
//
// The current time (now) is in nanoseconds since 1970. The error has the code compacted if a journal file was deleted
// during the search.
func (v *View) DueRules(now int64, look func(*Rule) bool) (due []Rule, err error) {
	steps, err := v.ruleSteps(now, look)
	if err != nil {
		return nil, err
	}
	for _, s := range steps {
		if s.stop-1 > s.Through {
			s.Through = s.stop - 1
			due = append(due, s.Rule)
		}
	}
	return due, nil
}

// RulesWant returns the position of the first event that is too young for every retention rule at the given time. It
// ignores whether older events are still needed.
func (v *View) RulesWant(now int64) (event.Position, error) {
	rules, err := v.Rules()
	if err != nil {
		return 0, err
	}
	least := time.Duration(math.MaxInt64)
	for _, r := range rules {
		if r.Age > 0 {
			least = min(least, r.Age)
		}
	}
	if least == math.MaxInt64 {
		return v.journal.First(), nil
	}
	return v.Bound(now, least, 0)
}
