package core

import (
	"fmt"
	"math"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/log"
)

// A pin stops the retention of the whole history at the pin's position. A retention rule deletes only some events. So a
// pin stops a rule only at an event that the rule would delete and that the pin's owner needs.

// MaxNeedsLooked is how many events one call of StateMachine.Needs looks at.
const MaxNeedsLooked = 50_000

// Owner identifies the object, such as a subscription, that has pinned an event.
type Owner struct {
	Kind string // such as "subscription" or "run"
	Name string
	// Read is the right that a caller needs to see Name.
	Read Right
}

// Holder is an owner whose pin keeps events that retention would otherwise delete.
type Holder struct {
	// StreamPrefix and TypePrefix identify the blocked retention rule. Both are empty for the whole history.
	StreamPrefix, TypePrefix string
	// Position is that of the first event that is kept.
	Position event.Position
	Owner
}

// Holders returns the owners whose pins block the retention of the whole history, or a retention rule. now is in
// nanoseconds since 1970. The error has the code compacted if a segment was deleted during the search.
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
		machine, pin, err := v.core.mux.pinOf(s.pin)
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

// ruleStep says how far a retention rule can advance.
type ruleStep struct {
	Rule
	stop event.Position // the rule may delete events only before this position
	pin  []byte         // key of the pin that stops the rule; nil if the next event is too young
}

// historyStep returns how far the retention of the whole history can advance, as a rule without prefixes.
func (v *View) historyStep(now int64) (s ruleStep, err error) {
	if s.stop, err = v.Wanted(now); err != nil {
		return s, err
	}
	it := v.state.Scan(v.core.tables.pins, nil, be8(uint64(s.stop)), false)
	defer it.Close()
	if it.Next() && len(it.Key()) >= 8 {
		s.stop, s.pin = event.Position(be64(it.Key())), append([]byte(nil), it.Key()...)
	}
	return s, it.Err()
}

// ruleSteps returns how far each rule can advance. It skips a rule if look returns false, or if no further events have
// reached the rule's age.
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
	return steps, v.stopAtPins(now, steps)
}

// stopAtPins shortens each step so that it deletes no event that the owner of a pin needs.
func (v *View) stopAtPins(now int64, steps []ruleStep) error {
	it := v.state.Scan(v.core.tables.pins, nil, nil, false)
	defer it.Close()
	passed := map[hold]event.Position{}
	for open := len(steps) > 0; open && it.Next(); {
		machine, pin, err := v.core.mux.pinOf(it.Key())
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
				continue // an owner needs no event before its pin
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

// needed returns the first position of a step, at or after from, that a pin keeps; 0 if there is none.
func (v *View) needed(machine *StateMachine, pin Pin, from event.Position, s *ruleStep) (event.Position, error) {
	if machine == nil || machine.Needs == nil || machine.stopsRules(v.Feature) {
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

// hold has the age and size limits up to which a pin blocks retention rules.
type hold struct {
	age   time.Duration
	bytes uint64
}

// heldFrom returns the first position that is within the pin's age and size limits. The pin does not protect earlier
// events from rules. passed caches the results.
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

// stopsRules reports whether apply stops every rule at the machine's pins.
func (s *StateMachine) stopsRules(level uint32) bool {
	return s == nil || s.Holds == nil && (s.Needs == nil || level < feature.NarrowHolds)
}

// firstBlockingPin returns the position of the first pin in (after, through] at which apply stops a rule, or
// math.MaxUint64 if there is no such pin.
func (c *State) firstBlockingPin(after, through event.Position) (event.Position, error) {
	if c.meta.Feature < feature.NarrowHolds {
		after = 0
	}
	it := c.tx.Scan(c.tables.pins, be8(uint64(after)+1), be8(uint64(through)+1), false)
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
