package access

import (
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Roles lists the roles that are not ready-made, in the order of their names.
func Roles(v *core.View) (list []Role, err error) {
	err = rowsOf(v, kindRole, func(key, row []byte) error {
		r := Role{Name: string(key)}
		r.Grants, r.Limit, err = parseRole(row)
		list = append(list, r)
		return err
	})
	return list, err
}

// CheckRole returns not_found if there is no such role.
func CheckRole(v *core.View, name string) error {
	if _, ready := readyMade[name]; ready {
		return nil
	}
	row, err := v.Get(machineName, kindRole.key(name))
	if err != nil || row != nil {
		return err
	}
	return noRole(name)
}

func byName(a, b Role) int { return strings.Compare(a.Name, b.Name) }

// roleOp is operation 90: 1 name, 2 grants and limit as encodeGrants and appendLimit write them, 3 whether the role is
// deleted. Apply does not look into the grants, so that versions may differ about them.
type roleOp struct {
	name   string
	grants []byte
	delete bool
}

func (o *roleOp) encode() []byte {
	b := wire.AppendBytes(nil, 1, o.name)
	b = wire.AppendBytes(b, 2, o.grants)
	return wire.AppendBool(b, 3, o.delete)
}

func decodeRole(b []byte) (o roleOp, err error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&o.name)
		case 2:
			f.SetBytes(&o.grants)
		case 3:
			f.SetBool(&o.delete)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// setRole executes operation 90.
func setRole(tx *core.Tx, o roleOp) ([]byte, error) {
	at := kindRole.key(o.name)
	row, err := tx.Get(at)
	if err != nil {
		return nil, err
	}
	ready := row == nil && later[o.name] != 0 && tx.Feature() >= later[o.name]
	switch {
	case o.delete && ready:
		return nil, event.Errorf(event.CodeInvalid, "role %q is ready-made and cannot be deleted", o.name)
	case o.delete && row == nil:
		return nil, noRole(o.name)
	case o.delete:
		if err := checkUnbound(tx, o.name); err != nil {
			return nil, err
		}
		err = remove(tx, at)
	default:
		next := append([]byte{rowVersion}, o.grants...)
		if (row != nil || ready) && !slices.Equal(row, next) {
			if err := retireRole(tx, o.name, func(string) bool { return true }); err != nil {
				return nil, err
			}
		}
		err = put(tx, at, row == nil, next)
	}
	if err != nil {
		return nil, err
	}
	if row != nil || ready {
		tx.Forbid(core.Rights) // the new grants may be fewer
	}
	var m matcher
	if !o.delete {
		// A version that cannot read them grants nothing by them.
		grants, _ := decodeGrants(o.grants)
		m = compile(grants)
	} else if later[o.name] != 0 {
		m = compile(readyMade[o.name])
	}
	limit, _ := decodeLimit(o.grants) // it does not look into it either
	note(tx, func(next *known) {
		next.roles, next.rights = with(next.roles, o.name, m, m.names != nil), nil
		next.meters = with(next.meters, o.name, newMeter(o.name, limit), !o.delete && limit != Limit{})
	})
	return nil, auditRole(tx, o)
}

// checkUnbound refuses to delete a role that a principal has: one that is made again under the name
// would be his at once.
func checkUnbound(tx *core.Tx, role string) error {
	return rowsIn(scanKind(tx, kindBinding), func(key, row []byte) error {
		roles, err := parseBinding(row)
		if err == nil && slices.Contains(roles, role) {
			return event.Errorf(event.CodeInvalid, "%s has role %q: unbind it first", key, role)
		}
		return err
	})
}

// parseRole reads the row of a role: 1 version | grants and limit.
func parseRole(row []byte) ([]Grant, Limit, error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	encoded := r.Rest()
	if err := r.Done(errRow, "role"); err != nil {
		return nil, Limit{}, err
	}
	grants, _ := decodeGrants(encoded) // see setRole
	limit, _ := decodeLimit(encoded)
	return grants, limit, nil
}
