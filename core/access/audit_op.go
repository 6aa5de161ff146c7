package access

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/wire"
)

// auditOp is record_audit: 1 type, 2 data.
type auditOp struct {
	typ  string
	data []byte
}

func decodeAudit(b []byte) (o auditOp, err error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&o.typ)
		case 2:
			f.SetBytes(&o.data)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func recordAudit(tx *core.Tx, o auditOp) ([]byte, error) { return nil, tx.Audit(o.typ, o.data) }
