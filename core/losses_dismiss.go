package core

import (
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// dismissLossesOp is a decoded edri.v1.DismissLosses.
type dismissLossesOp struct {
	name    string
	numbers []uint64 // An empty list means all losses.
}

// maxDismissed limits the numbers in one operation.
const maxDismissed = 1000

// DismissLossesOp returns the operation that dismisses recorded losses. The kind is "subscription" or "link", and the
// object is what the state machine has in RecordsLosses.
func DismissLossesOp(number uint32, kind string, object Object) Row {
	check := func(o dismissLossesOp) error { return event.CheckName(kind, o.name) }
	apply := func(tx *Tx, o dismissLossesOp) ([]byte, error) {
		count, err := tx.dismissLosses(o.name, o.numbers)
		if err == nil && count > 0 {
			err = tx.AuditAct(Act{Done: "losses_dismissed", Kind: kind, Name: o.name})
		}
		return wire.AppendMessage(nil, 9, wire.AppendUint(nil, 1, uint64(count))), err // OpResult.dismissed
	}
	return Op(number, "dismiss_"+kind+"_losses", decodeDismissLosses, check, apply).Spares().
		Needs(func(o dismissLossesOp) []Right { return []Right{{Verb: Control, Object: object, Name: o.name}} })
}

func decodeDismissLosses(b []byte) (o dismissLossesOp, _ error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&o.name)
		case 2:
			f.Each(func(number uint64) error {
				if len(o.numbers) == maxDismissed {
					return fmt.Errorf("%w: more than %d losses", wire.ErrMalformed, maxDismissed)
				}
				o.numbers = append(o.numbers, number)
				return nil
			})
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}
