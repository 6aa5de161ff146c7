package cron

import (
	"bytes"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// on returns the right to do something to a schedule.
func on(verb core.Verb, name []byte) []core.Right {
	return []core.Right{{Verb: verb, Object: core.Schedules, Name: string(name)}}
}

// defines returns the rights to have a schedule: also to do what it does.
func (m *Machine) defines(v *core.View, name, spec []byte) []core.Right {
	s, err := decodeSpec(spec)
	if err != nil {
		return nil // refused by check
	}
	return append(on(core.Define, name), s.action.rights(m, v)...)
}

// redefines is defines for an update. The new spec may cancel runs that the present one has started, if
// the caller has the rights to start them.
func (m *Machine) redefines(v *core.View, o updateOp) ([]core.Right, error) {
	rights := m.defines(v, o.name, o.spec)
	if v == nil {
		return rights, nil
	}
	s, err := ScheduleOf(v, string(o.name))
	if event.CodeOf(err) == event.CodeNotFound {
		return rights, nil
	} else if err != nil {
		return rights, err
	}
	if present, ok := s.spec.action.(*startAction); ok {
		for _, r := range present.rights(m, nil) {
			if r.Deferred {
				rights = append(rights, r)
			}
		}
	}
	return rights, nil
}

// cancelsLater returns the rights to cancel a delayed event. They are those to append it.
func cancelsLater(v *core.View, o cancelOp) ([]core.Right, error) {
	rights := []core.Right{{Verb: core.Append, Object: core.Sources, Name: string(o.source)}}
	key, err := laterKeyOf(o.source, o.id)
	if err != nil || v == nil {
		return rights, err
	}
	it := v.Scan(machineName, key, afterTimedKeys(key), false)
	defer it.Close()
	if !it.Next() {
		return append(rights, core.Right{Verb: core.Append, Object: core.Streams, Name: "*", Deferred: true, Unseen: true}), it.Err()
	}
	l, err := parseLater(it.Value()) // all waiting events with one id have the same stream
	stream := core.Right{Verb: core.Append, Object: core.Streams, Name: l.target(), Of: fmt.Sprintf("the delayed event %q", o.id)}
	return append(rights, core.Found(stream)...), err
}

// putMaker keeps the deferred rights of whoever gave the schedule its spec. Its fires have these rights
// to the runs that they meet.
func (s *schedule) putMaker(tx *core.Tx, granted core.Granted) error {
	key := numberKey(kindGranted, s.incarnation)
	if len(granted) > 0 {
		tx.Put(key, granted)
		return nil
	}
	// A needless Delete would change the state hash of older entries.
	row, err := tx.Get(key)
	if row != nil {
		tx.Delete(key)
	}
	return err
}

// asMaker returns the transaction with the rights that putMaker kept.
func (s *schedule) asMaker(tx *core.Tx) (*core.Tx, error) {
	row, err := tx.Get(numberKey(kindGranted, s.incarnation))
	return tx.As(bytes.Clone(row)), err
}
