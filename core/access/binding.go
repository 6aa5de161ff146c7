package access

import (
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
)

// Principals that every cluster has.
const (
	Anonymous = "anonymous"    // who comes without a credential
	Local     = "local"        // who comes by the node's own socket: always an administrator
	FirstUser = "client/admin" // who has the first certificate of a client
)

// Limits of bindings.
const (
	MaxBindings       = 10_000 // principals
	MaxRolesPrincipal = 32     // roles of one
)

// Binding gives roles to a principal.
type Binding struct {
	Principal string
	Roles     []string // in the order of their names
}

// firstBindings hold where there is no row. A cluster of an earlier version has none, and stays
// open. One that begins with TLS takes anonymous out, see StartClosed.
func firstBindings(principal string) []string {
	if principal == Anonymous || principal == FirstUser {
		return []string{Admin}
	}
	return nil
}

// StartClosed returns the operation that takes all rights from anonymous. A cluster that is made
// with TLS begins with it.
func StartClosed() (op uint32, body []byte) {
	return ops.BindRole, (&bindOp{principal: Anonymous, role: Admin, unbind: true}).encode()
}

func noRole(name string) error {
	return event.Errorf(event.CodeNotFound, "role %q does not exist", name)
}

// bindOp is operation 91: 1 principal, 2 role, 3 whether it is taken away.
type bindOp struct {
	principal, role string
	unbind          bool
}

func (o *bindOp) encode() []byte {
	b := wire.AppendBytes(nil, 1, o.principal)
	b = wire.AppendBytes(b, 2, o.role)
	return wire.AppendBool(b, 3, o.unbind)
}

func decodeBind(b []byte) (o bindOp, err error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&o.principal)
		case 2:
			f.SetString(&o.role)
		case 3:
			f.SetBool(&o.unbind)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// bind executes operation 91.
func bind(tx *core.Tx, o bindOp) ([]byte, error) {
	at := kindBinding.key(o.principal)
	roles, hasRow, err := getBinding(tx, o.principal)
	if err != nil {
		return nil, err
	}
	i, bound := slices.BinarySearch(roles, o.role)
	switch {
	case o.unbind && !bound:
		return nil, event.Errorf(event.CodeNotFound, "%s does not have role %q", o.principal, o.role)
	case o.unbind:
		if err := retireRole(tx, o.role, func(principal string) bool { return principal == o.principal }); err != nil {
			return nil, err
		}
		roles = slices.Delete(slices.Clone(roles), i, i+1)
		tx.Forbid(core.Rights)
	case bound:
		return nil, nil
	case len(roles) >= MaxRolesPrincipal:
		full := event.Errorf(event.CodeQuotaExceeded, "%s has %d roles, the most there may be", o.principal, len(roles))
		full.Size, full.Max = int64(len(roles)), MaxRolesPrincipal
		return nil, full
	default:
		roles = slices.Insert(slices.Clone(roles), i, o.role)
	}
	switch {
	case !slices.Equal(roles, firstBindings(o.principal)):
		err = put(tx, at, !hasRow, appendBinding(nil, roles))
	case hasRow:
		err = remove(tx, at)
	}
	if err != nil {
		return nil, err
	}
	note(tx, func(next *known) { next.bindings, next.rights = with(next.bindings, o.principal, roles, true), nil })
	return nil, auditBinding(tx, o)
}

// getBinding returns the roles that are bound to a principal.
func getBinding(tx *core.Tx, principal string) (roles []string, hasRow bool, err error) {
	row, err := tx.Get(kindBinding.key(principal))
	if err != nil || row == nil {
		return firstBindings(principal), false, err
	}
	roles, err = parseBinding(row)
	return roles, true, err
}

// Bindings lists the principals that have roles, in the order of their names.
func Bindings(v *core.View) (list []Binding, err error) {
	roles, err := bindingsIn(viewKind(v, kindBinding))
	for principal, names := range roles {
		if len(names) > 0 {
			list = append(list, Binding{principal, names})
		}
	}
	slices.SortFunc(list, func(a, b Binding) int { return strings.Compare(a.Principal, b.Principal) })
	return list, err
}

// bindingsIn returns the roles of all principals, including the roles that hold without a row.
func bindingsIn(rows *store.Iterator) (map[string][]string, error) {
	roles := map[string][]string{Anonymous: firstBindings(Anonymous), FirstUser: firstBindings(FirstUser)}
	err := rowsIn(rows, func(key, row []byte) (err error) {
		roles[string(key)], err = parseBinding(row)
		return err
	})
	return roles, err
}

// appendBinding appends the row of a binding: 1 version | each role with its length.
func appendBinding(dst []byte, roles []string) []byte {
	dst = append(dst, rowVersion)
	for _, role := range roles {
		dst = wire.AppendText(dst, role)
	}
	return dst
}

func parseBinding(row []byte) (roles []string, err error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	for r.More() {
		roles = append(roles, string(r.Text()))
	}
	if err := r.Done(errRow, "binding"); err != nil {
		return nil, err
	}
	if !slices.IsSorted(roles) {
		return nil, fmt.Errorf("%w: roles of a binding are not in order", errRow)
	}
	return roles, nil
}
