package cron

import (
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// ops.KeyTransaction is the operation key_transaction of the machine of keys.

// keysAction changes keys. Its message is the body of that operation.
type keysAction struct {
	transaction []byte
	most        int // operations of the longer of its branches
}

var _ action = (*keysAction)(nil)

func (a *keysAction) kind() actionKind { return actionKeys }

func (a *keysAction) rights(m *Machine, _ *core.View) []core.Right {
	rights, _ := m.keys.Rights(nil, ops.KeyTransaction, a.transaction) // it was checked
	return rights
}

func (a *keysAction) changes() int { return max(a.most, 1) }

func (a *keysAction) decode(body []byte) error {
	a.transaction = body
	var parts [4]int // compare, then, otherwise by their fields
	f := wire.Walk(body)
	for f.Next() {
		if f.Number > 3 {
			f.Unknown()
			break
		}
		parts[f.Number]++
	}
	a.most = max(parts[2], parts[3])
	return f.Err()
}

func (a *keysAction) check(m *Machine) error {
	switch {
	case len(a.transaction) > maxActionBytes:
		return event.TooLarge("action: its transaction in bytes", int64(len(a.transaction)), maxActionBytes)
	case a.most == 0:
		return invalid("action: its transaction changes nothing")
	}
	err := m.keys.Check(ops.KeyTransaction, a.transaction)
	if refused, ok := err.(*event.Error); ok {
		within := *refused
		within.Message = "action: keys: " + strings.TrimSpace(refused.Message)
		return &within
	}
	return err
}

// reasonConditions is the reason of a transaction that did its otherwise, since its
// conditions do not hold.
const reasonConditions = "conditions do not hold"

func (a *keysAction) do(m *Machine, tx *core.Tx, _ *schedule, _ fire) (done, error) {
	before := tx.Position()
	result, err := m.keys.Apply(tx.In(m.keys.Name), ops.KeyTransaction, a.transaction)
	if err != nil {
		return done{}, err
	}
	var d done
	if last := tx.Position(); last > before {
		d.position = last
	}
	if !succeeded(result) {
		d.reason = reasonConditions
	}
	return d, nil
}

// succeeded reads from an edri.v1.OpResult with key_transaction_done whether the
// conditions held.
func succeeded(result []byte) (yes bool) {
	const keyTransactionDone = 22
	for f := wire.Walk(result); f.Next(); {
		if f.Number != keyTransactionDone || f.Varint {
			continue
		}
		for g := (wire.Walk(f.Bytes)); g.Next(); {
			if g.Number == 1 {
				g.SetBool(&yes)
			}
		}
	}
	return yes
}
