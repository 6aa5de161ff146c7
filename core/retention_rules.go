package core

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

// A retention rule deletes the events of some streams or types when they reach an age. The leader decides up to which
// position each rule deletes (retention_holders.go).
//
// The events stay deleted if the rule is unset. For that purpose the rule's row remains, with an age of 0, until the
// retention of the whole journal has reached these events.
//
// Rules are stored in the table "settings". A new table would change the table numbers, and with them the hash by which
// nodes compare their states. The stored layout is (BE8 means 8 bytes, big-endian):
//
//	"rule" | 0 | prefix of streams | 0 | prefix of types -> BE8 age | BE8 through

const maxRules = 100

var ruleKeys = []byte("rule\x00")

// Rule is a retention rule for the events whose stream and type have the given prefixes. An empty prefix matches all
// events.
type Rule struct {
	StreamPrefix, TypePrefix string
	// Age is how long after its commit an event is deleted. 0 means that the rule was unset and deletes no more events.
	Age time.Duration
	// Through is the position up to which the rule has deleted events, or 0.
	Through event.Position
}

func (r *Rule) key() []byte {
	key := append(append([]byte(nil), ruleKeys...), r.StreamPrefix...)
	return append(append(key, 0), r.TypePrefix...)
}

func (r *Rule) row() []byte { return append(rows.BE8(uint64(r.Age)), rows.BE8(uint64(r.Through))...) }

// ended converts the retention rule to a log.Rule, which tells the journal which events the rule has deleted.
func (r *Rule) ended() log.Rule {
	return log.Rule{StreamPrefix: r.StreamPrefix, TypePrefix: r.TypePrefix, Through: r.Through}
}

// deletion describes the events that the retention rule deletes, from the given position up to r.Through.
func (r *Rule) deletion(from event.Position) Deletion {
	return Deletion{By: ByRule, StreamPrefix: r.StreamPrefix, TypePrefix: r.TypePrefix, From: from, To: r.Through}
}

func decodeRule(key, row []byte) (Rule, error) {
	for i, b := range key[len(ruleKeys):] {
		if b == 0 && len(row) == 16 {
			names := key[len(ruleKeys):]
			return Rule{
				StreamPrefix: string(names[:i]), TypePrefix: string(names[i+1:]),
				Age: time.Duration(rows.Uint64(row)), Through: event.Position(rows.Uint64(row[8:])),
			}, nil
		}
	}
	return Rule{}, fmt.Errorf("%w: rule %q: %x", rows.ErrCorrupt, key, row)
}

// rulesOf decodes the retention rules that an iterator yields, and closes the iterator.
func rulesOf(it *store.Iterator) (rules []Rule, err error) {
	defer it.Close()
	for it.Next() {
		r, err := decodeRule(it.Key(), it.Value())
		if err != nil {
			return nil, err
		}
		rules = append(rules, r)
	}
	if err := it.Err(); err != nil {
		return nil, fmt.Errorf("read rules of retention: %w", err)
	}
	return rules, nil
}

func (c *applier) rules() ([]Rule, error) {
	return rulesOf(c.tx.Scan(c.tables.Settings, ruleKeys, rows.PrefixEnd(string(ruleKeys)), false))
}

// Rules returns the retention rules, sorted by their prefixes. It includes unset rules whose deleted events are still
// in the journal's files.
func (v *View) Rules() ([]Rule, error) {
	return rulesOf(v.state.Scan(v.tables.Settings, ruleKeys, rows.PrefixEnd(string(ruleKeys)), false))
}

// SetRuleCommit returns the commit that sets a retention rule, or unsets the rule if r.Age is 0. r.Through is ignored.
func SetRuleCommit(r Rule, waiter uint64) []byte {
	body := wire.AppendBytes(nil, 1, r.StreamPrefix)
	body = wire.AppendUint(body, 2, uint64(r.Age))
	return InternalCommit(ops.SetRule, wire.AppendBytes(body, 3, r.TypePrefix), waiter)
}

func (c *applier) setRule(in codec.ClusterOp) error {
	rules, err := c.rules()
	if err != nil {
		return err
	}
	rule := Rule{StreamPrefix: string(in.Text), TypePrefix: string(in.More)}
	known := false
	for _, r := range rules {
		if r.StreamPrefix == rule.StreamPrefix && r.TypePrefix == rule.TypePrefix {
			known, rule.Through = true, r.Through
		}
	}
	rule.Age = time.Duration(in.Value)
	switch {
	case rule.StreamPrefix == "" && rule.TypePrefix == "" || rule.Age < 0:
		return event.Errorf(event.CodeInvalid, "a rule of retention needs a prefix of streams or types, and an age")
	case rule.Age == 0 && !known:
		return nil
	case rule.Age == 0 && rule.Through < max(c.meta.Mark.First, 1):
		c.table(c.tables.Settings).Delete(rule.key())
		return c.auditRule(rule)
	case !known && len(rules) >= maxRules:
		return event.Errorf(event.CodeQuotaExceeded,
			"there are %d rules of retention, no more may be; one that was unset counts until retention has passed the events that it has ended", maxRules)
	}
	c.table(c.tables.Settings).Put(rule.key(), rule.row())
	return c.auditRule(rule)
}

// PassRulesCommit returns the commit that makes each retention rule delete its events up to the position Rule.Through.
// Apply skips a rule whose maximum age has changed in the meantime.
func PassRulesCommit(rules []Rule, waiter uint64) []byte {
	return InternalCommit(ops.PassRules, passRulesBody(rules), waiter)
}

func passRulesBody(rules []Rule) []byte {
	var list []byte
	for i := range rules {
		list = wire.AppendText(list, rules[i].StreamPrefix)
		list = wire.AppendText(list, rules[i].TypePrefix)
		list = binary.AppendUvarint(list, uint64(rules[i].Age))
		list = binary.AppendUvarint(list, uint64(rules[i].Through))
	}
	return wire.AppendBytes(nil, 1, list)
}

// passRules makes each listed retention rule delete its events up to a new position. That position never decreases.
//
// passRules trusts the leader's check that the events are old enough and no longer needed (retention_holders.go). Some
// state machines cannot report which events they need. So passRules also stops at the positions that these machines
// protect with Tx.Pin.
func (c *applier) passRules(list, types, losses []byte) error {
	var steps []Deletion
	r := wire.ReadRow(list)
	for r.More() {
		rule := Rule{StreamPrefix: string(r.Text()), TypePrefix: string(r.Text())}
		rule.Age, rule.Through = time.Duration(r.Uvarint()), event.Position(r.Uvarint())
		key := rule.key()
		row, err := c.tx.Get(c.tables.Settings, key)
		if err != nil {
			return fmt.Errorf("read rule of retention: %w", err)
		}
		if row == nil {
			continue
		}
		is, err := decodeRule(key, row)
		if err != nil {
			return err
		}
		rule.Through = min(rule.Through, c.meta.Mark.Last)
		pin, err := c.firstBlockingPin(min(is.Through, rule.Through), rule.Through)
		if err != nil {
			return err
		}
		rule.Through = min(rule.Through, pin-1)
		if is.Age == 0 || rule.Age != is.Age || rule.Through <= is.Through {
			continue
		}
		c.table(c.tables.Settings).Put(key, rule.row())
		c.purges.SetRule(rule.ended())
		c.retentionChanged = true
		steps = append(steps, rule.deletion(is.Through+1))
	}
	for _, step := range steps {
		if err := c.noteRuled(step, types); err != nil {
			return err
		}
		if err := c.tellLosses(step, losses); err != nil {
			return err
		}
	}
	return r.Done(ErrUndecodable, "pass_rules")
}

// forgetRules deletes the rows of unset retention rules that no longer hide any event. It takes the journal's new first
// position.
func (c *applier) forgetRules(first event.Position) error {
	rules, err := c.rules()
	for _, r := range rules {
		if r.Age == 0 && r.Through < first {
			c.table(c.tables.Settings).Delete(r.key())
		}
	}
	return err
}

func (c *applier) loadRules() error {
	rules, err := c.rules()
	for _, r := range rules {
		if r.Through >= max(c.meta.Mark.First, 1) {
			c.purges.SetRule(r.ended())
		}
	}
	return err
}
