package engine

import "github.com/edri-io/edri/internal/format/wire"

// setRulesOp is the leader's operation that sets the rules of runs that have none yet.
type setRulesOp struct {
	runs  []uint64
	rules uint32
}

func (o *setRulesOp) encode() []byte {
	var b []byte
	for _, number := range o.runs {
		b = wire.AppendUint(b, 1, number)
	}
	return wire.AppendUint(b, 2, uint64(o.rules))
}

func decodeSetRules(b []byte) (setRulesOp, error) {
	var o setRulesOp
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number == 1 && f.WantVarint():
			o.runs = append(o.runs, f.Value)
		case f.Number == 2:
			f.SetUint32(&o.rules)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func (x *execution) setRules(o setRulesOp) ([]byte, error) {
	for _, number := range o.runs {
		r, err := x.Run(number)
		if err != nil {
			return nil, err
		}
		if r != nil && r.undecided() {
			r.setRules(o.rules)
		}
	}
	return nil, nil
}
