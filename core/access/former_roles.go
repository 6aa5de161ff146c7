package access

import (
	"encoding/binary"
	"iter"
	"maps"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
)

// maxFormerBytes bounds the rows of all former roles. The oldest ones make room.
const maxFormerBytes = 4 << 20

// formerRole is a role as some principals had it, until it was changed or taken from them. Apply does not work out
// whether they have lost anything, because versions may differ about grants.
type formerRole struct {
	ended      event.Position // of the change's audit event
	name       string
	row        []byte   // of the role; empty if it had none
	principals []string // sorted
}

// FormerRights yields the rights of each role that was changed or taken from a principal after a position, with the
// position of that change, the newest first. The principal may still have these rights, or have them again.
func (a *Access) FormerRights(principal string, after event.Position) iter.Seq2[event.Position, *Rights] {
	k := a.known.Load()
	hasNoRole := len(k.rolesOf(Person{Principal: principal, Groups: k.people[principal].Groups})) == 0
	return func(yield func(event.Position, *Rights) bool) {
		for _, f := range slices.Backward(k.former) {
			if f.ended <= after {
				return
			}
			if (f.heldBy(principal) || hasNoRole && f.heldBy(Anonymous)) && !yield(f.ended, f.rights()) {
				return
			}
		}
	}
}

func (f formerRole) heldBy(principal string) bool {
	_, found := slices.BinarySearch(f.principals, principal)
	return found
}

func (f formerRole) rights() *Rights {
	if len(f.row) == 0 {
		return &Rights{everything: f.name == Admin, roles: []matcher{compile(readyMade[f.name])}}
	}
	grants, _, _ := parseRole(f.row) // see setRole
	return RightsOf(grants)
}

// retireRole remembers a role for all who have it now through a binding that changes. Call it before the change.
func retireRole(tx *core.Tx, role string, changes func(principal string) bool) error {
	if tx.Feature() < feature.FormerRoles {
		return nil
	}
	bindings, err := bindingsIn(scanKind(tx, kindBinding))
	if err != nil {
		return err
	}
	loses := func(principal string) bool { return changes(principal) && slices.Contains(bindings[principal], role) }
	holders := map[string]bool{}
	for principal, roles := range bindings {
		if loses(principal) || loses(Anonymous) && len(roles) > 0 {
			holders[principal] = true
		}
	}
	err = rowsIn(scanKind(tx, kindPerson), func(_, row []byte) error {
		p, err := parsePerson(row)
		if slices.ContainsFunc(p.Groups, func(group string) bool { return holders[GroupPrefix+group] }) {
			holders[p.Principal] = true
		}
		return err
	})
	if err != nil || len(holders) == 0 {
		return err
	}
	return putFormerRole(tx, role, slices.Sorted(maps.Keys(holders)))
}

// retireGroups remembers the roles of the groups that a person leaves.
func retireGroups(tx *core.Tx, old, next Person) error {
	if tx.Feature() < feature.FormerRoles {
		return nil
	}
	var roles []string
	for _, group := range old.Groups {
		if !next.lacksGroup(group) {
			continue
		}
		ofGroup, _, err := getBinding(tx, GroupPrefix+group)
		if err != nil {
			return err
		}
		roles = append(roles, ofGroup...)
	}
	slices.Sort(roles)
	for _, role := range slices.Compact(roles) {
		if err := putFormerRole(tx, role, []string{old.Principal}); err != nil {
			return err
		}
	}
	return nil
}

// putFormerRole adds a row, and deletes the oldest ones that no longer fit.
func putFormerRole(tx *core.Tx, role string, principals []string) error {
	roleRow, err := tx.Get(kindRole.key(role))
	if err != nil {
		return err
	}
	f := formerRole{ended: tx.Position() + 1, name: role, row: slices.Clone(roleRow), principals: principals}
	encoded := f.encode()
	size, number := len(encoded), uint64(0)
	var surplus []string
	newestFirst := tx.Scan([]byte{byte(kindFormer)}, []byte{byte(kindFormer) + 1}, true)
	err = rowsIn(newestFirst, func(key, row []byte) error {
		if len(key) != 8 {
			return errRow
		}
		number = max(number, binary.BigEndian.Uint64(key))
		size += len(row)
		if size > maxFormerBytes {
			surplus = append(surplus, string(key))
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, key := range surplus {
		tx.Delete(kindFormer.key(key))
	}
	tx.Put(binary.BigEndian.AppendUint64(kindFormer.key(""), number+1), encoded)
	note(tx, func(next *known) { next.former = append(slices.Clone(next.former[len(surplus):]), f) })
	return nil
}

// readFormerRoles returns all former roles, the oldest first.
func readFormerRoles(v *core.View) (list []formerRole, err error) {
	err = rowsOf(v, kindFormer, func(_, row []byte) error {
		r := wire.ReadRow(row)
		r.Version(rowVersion)
		f := formerRole{ended: event.Position(r.Uvarint()), name: string(r.Text()), row: slices.Clone(r.Text())}
		for r.More() {
			f.principals = append(f.principals, string(r.Text()))
		}
		list = append(list, f)
		return r.Done(errRow, "former role")
	})
	return list, err
}

// encode returns the row: 1 version | uvarint position | name, the role's row and each principal with their lengths.
func (f formerRole) encode() []byte {
	b := binary.AppendUvarint([]byte{rowVersion}, uint64(f.ended))
	b = wire.AppendText(b, f.name)
	b = wire.AppendText(b, string(f.row))
	for _, principal := range f.principals {
		b = wire.AppendText(b, principal)
	}
	return b
}
