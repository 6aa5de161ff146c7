package routerop

import (
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/rows"
)

// SetForm is the operation set_id_form, by which the leader sets the format of effect ids from a position on.
// Repeating it is harmless. Its protobuf fields are: 1 generation, 2 from, 3 form.
type SetForm struct {
	Generation uint64
	rows.Span
}

// Encode returns the body of the operation.
func (o SetForm) Encode() []byte {
	b := wire.AppendUint(nil, 1, o.Generation)
	b = wire.AppendUint(b, 2, uint64(o.From))
	return wire.AppendUint(b, 3, uint64(o.Form))
}

// DecodeSetForm decodes the operation set_id_form.
func DecodeSetForm(b []byte) (SetForm, error) {
	var o SetForm
	var form int
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&o.Generation)
		case 2:
			f.SetUint64((*uint64)(&o.From))
		case 3:
			f.SetInt(&form)
		default:
			f.Unknown()
		}
	}
	if form != int(rows.FormCounted) && form != int(rows.FormHashed) {
		f.Failf("unknown form %d", form)
	}
	o.Form = rows.IDForm(form)
	return o, f.Err()
}
