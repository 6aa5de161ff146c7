package lost

import (
	"fmt"

	"github.com/edri-io/edri/internal/format/wire"
)

// Dismiss is a decoded edri.v1.DismissLosses.
type Dismiss struct {
	Name    string
	Numbers []uint64 // An empty list means all losses.
}

// maxDismissed limits the numbers in one operation.
const maxDismissed = 1000

// DecodeDismiss reads an edri.v1.DismissLosses.
func DecodeDismiss(b []byte) (o Dismiss, _ error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&o.Name)
		case 2:
			f.Each(func(number uint64) error {
				if len(o.Numbers) == maxDismissed {
					return fmt.Errorf("%w: more than %d losses", wire.ErrMalformed, maxDismissed)
				}
				o.Numbers = append(o.Numbers, number)
				return nil
			})
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}
