package core

import (
	"bytes"
	"fmt"
	"math"
	"time"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
)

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

// pinOf decodes the stored key of a pin, which protects events from retention. It also returns the state machine that
// set the pin. The pin's name points into the key, and is not a copy.
func (m *Mux) pinOf(key []byte) (*StateMachine, Pin, error) {
	name, rest, ok := bytes.Cut(key[min(len(key), 8):], []byte{0})
	if !ok {
		return nil, Pin{}, fmt.Errorf("%w: a pin's key is %x", rows.ErrCorrupt, key)
	}
	pin := Pin{Position: event.Position(rows.Uint64(key)), Name: rest}
	if m == nil {
		return nil, pin, nil
	}
	i, ok := m.byName[string(name)]
	if !ok {
		return nil, pin, nil
	}
	return &m.machines[i], pin, nil
}
