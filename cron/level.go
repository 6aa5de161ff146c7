package cron

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
)

// Nodes of level 1 cannot read some expressions: such a schedule would not fire while one of
// them leads. The functions here say which level an operation needs.

// levelOfSpec returns the level that a schedule needs.
func (m *Machine) levelOfSpec(spec []byte) uint32 {
	s, err := decodeSpec(spec)
	if err != nil {
		return feature.First // refused by check
	}
	for _, text := range append(s.excludeCron, s.cron) {
		if text != "" && isNewer(text) {
			return max(feature.CronDialects, m.levelOfAction(s.action))
		}
	}
	return m.levelOfAction(s.action)
}

// levelOfAction returns the level that an action needs of the machine that it has do
// something.
func (m *Machine) levelOfAction(a action) uint32 {
	switch a := a.(type) {
	case *keysAction:
		return m.keys.Level(ops.KeyTransaction, a.transaction)
	case *startAction:
		if m.Runs != nil {
			runs := m.Runs.StateMachine()
			return runs.Level(ops.StartRun, a.start)
		}
	}
	return feature.First
}

func levelOfBackfill(o backfillOp) uint32 {
	if o.overlap != overlapUnset {
		return feature.BackfillOverlap
	}
	return feature.First
}

func levelOfCancel(o cancelOp) uint32 {
	if o.hasOptions {
		return feature.DelayedOptions
	}
	if max(len(o.source), len(o.id)) > event.MaxNameBytes {
		return feature.LongNames
	}
	return feature.First
}

func levelOfLater(o laterOp) uint32 {
	if o.hasOptions {
		return feature.DelayedOptions
	}
	return feature.First
}
