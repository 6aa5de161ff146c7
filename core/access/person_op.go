package access

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
)

// recordLogin executes record_login. The audit event omits the name, because nobody can erase the audit stream.
func recordLogin(tx *core.Tx, token Person) ([]byte, error) {
	old, err := getPerson(tx, token.Principal)
	if err != nil {
		return nil, err
	}
	next, changed := old.afterLogin(token)
	if !changed {
		return nil, nil
	}
	if err := putPerson(tx, old, next); err != nil {
		return nil, err
	}
	var data jsonwrite.Object
	return nil, tx.Audit(TypeLogin, data.String("via", "oidc").Texts("groups", next.Groups).Done())
}

// lockPerson executes lock_person. It forgets the name, which is personal data of somebody who may have left.
func lockPerson(tx *core.Tx, o Person) ([]byte, error) {
	old, err := getPerson(tx, o.Principal)
	switch {
	case err != nil || old.Locked && o.Locked:
		return nil, err
	case !old.Locked && !o.Locked:
		return nil, event.Errorf(event.CodeNotFound, "%s is not locked out", o.Principal)
	}
	next := Person{Principal: o.Principal, Groups: old.Groups, Issued: old.Issued, Locked: o.Locked}
	if err := putPerson(tx, old, next); err != nil {
		return nil, err
	}
	typ := typeUnlocked
	if o.Locked {
		typ = typeLocked
	}
	var data jsonwrite.Object
	return nil, tx.Audit(typ, data.String("principal", o.Principal).Done())
}

// getPerson returns the zero Person if there is no row.
func getPerson(tx *core.Tx, principal string) (Person, error) {
	row, err := tx.Get(kindPerson.key(principal))
	if err != nil || row == nil {
		return Person{}, err
	}
	return parsePerson(row)
}

// putPerson replaces old, which is zero for a new person.
func putPerson(tx *core.Tx, old, p Person) error {
	key := kindPerson.key(p.Principal)
	err := put(tx, key, old.Principal == "", p.encode())
	if event.CodeOf(err) == event.CodeQuotaExceeded {
		if err := forgetOldestLogin(tx); err != nil {
			return err
		}
		err = put(tx, key, true, p.encode())
	}
	if err != nil {
		return err
	}
	if p.Locked || slices.ContainsFunc(old.Groups, p.lacksGroup) {
		tx.Forbid(core.Rights)
	}
	note(tx, func(next *known) {
		next.people = with(next.people, p.Principal, p, true)
		if p.Locked != old.Locked || !slices.Equal(p.Groups, old.Groups) {
			next.rights = nil
		}
	})
	return retireGroups(tx, old, p)
}

// forgetOldestLogin makes room for one person. It never forgets a lock.
func forgetOldestLogin(tx *core.Tx) error {
	var oldest Person
	err := rowsIn(scanKind(tx, kindPerson), func(_, row []byte) error {
		p, err := parsePerson(row)
		if !p.Locked && (oldest.Principal == "" || p.Issued < oldest.Issued) {
			oldest = p
		}
		return err
	})
	if err != nil || oldest.Principal == "" {
		return err
	}
	if err := retireGroups(tx, oldest, Person{}); err != nil {
		return err
	}
	if len(oldest.Groups) > 0 {
		tx.Forbid(core.Rights)
	}
	note(tx, func(next *known) {
		next.people = with(next.people, oldest.Principal, oldest, false)
		next.rights = nil
	})
	return remove(tx, kindPerson.key(oldest.Principal))
}
