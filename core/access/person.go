package access

import (
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/wire"
)

// Prefixes of the principals of single sign-on. Roles can be bound to a group, but no caller is a group.
const (
	PersonPrefix = "oidc/"
	GroupPrefix  = "group/"
)

// MaxPeople is how many users of single sign-on a cluster remembers.
const MaxPeople = 10_000

// Person is a user of single sign-on, as their newest token described them.
type Person struct {
	Principal string
	Name      string   // for display only
	Groups    []string // sorted, without GroupPrefix
	Issued    uint64   // when the provider issued the token, in Unix seconds
	Locked    bool     // the person has no rights at all
}

// afterLogin returns the person after a login with a token, and whether that is a change. An older token changes
// nothing. Two tokens of the same second have no order, so only the groups that both name remain.
func (p Person) afterLogin(token Person) (next Person, changed bool) {
	switch {
	case p.Locked || token.Issued < p.Issued:
		return p, false
	case p.Principal == "" || token.Issued > p.Issued:
		return token, true
	case slices.Equal(p.Groups, token.Groups):
		return p, false
	}
	next = p
	next.Groups = slices.DeleteFunc(slices.Clone(p.Groups), token.lacksGroup)
	return next, len(next.Groups) < len(p.Groups)
}

func (p Person) lacksGroup(group string) bool {
	_, found := slices.BinarySearch(p.Groups, group)
	return !found
}

// Person returns what the cluster remembers of a principal. Nobody may change the groups.
func (a *Access) Person(principal string) (p Person, found bool) {
	p, found = a.known.Load().people[principal]
	return p, found
}

// IsNewLogin reports whether a token needs RecordLogin. Strangers without a role are not recorded, because a
// public provider gives a token to anybody.
func (a *Access) IsNewLogin(token Person) bool {
	k := a.known.Load()
	p, found := k.people[token.Principal]
	_, changed := p.afterLogin(token)
	return changed && (found || len(k.rolesOf(token)) > 0)
}

// rolesOf returns a person's own roles and the roles of their groups, each once.
func (k *known) rolesOf(p Person) []string {
	roles := slices.Clone(k.bindings[p.Principal])
	for _, group := range p.Groups {
		roles = append(roles, k.bindings[GroupPrefix+group]...)
	}
	slices.Sort(roles)
	return slices.Compact(roles)
}

// People lists the users of single sign-on, in the order of their principals.
func People(v *core.View) (list []Person, err error) {
	err = rowsOf(v, kindPerson, func(_, row []byte) error {
		p, err := parsePerson(row)
		list = append(list, p)
		return err
	})
	return list, err
}

// encode returns a person's row, which is also the body of record_login and lock_person:
// 1 version | 1 locked | uvarint issued | principal, name and each group with their lengths.
func (p Person) encode() []byte {
	b := []byte{rowVersion, 0}
	if p.Locked {
		b[1] = 1
	}
	b = binary.AppendUvarint(b, p.Issued)
	b = wire.AppendText(b, p.Principal)
	b = wire.AppendText(b, p.Name)
	for _, group := range p.Groups {
		b = wire.AppendText(b, group)
	}
	return b
}

func parsePerson(row []byte) (p Person, err error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	p.Locked = r.Byte() != 0
	p.Issued = r.Uvarint()
	p.Principal = string(r.Text())
	p.Name = string(r.Text())
	for r.More() {
		p.Groups = append(p.Groups, string(r.Text()))
	}
	return p, r.Done(errRow, "person")
}
