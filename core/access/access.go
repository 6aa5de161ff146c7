package access

import (
	"maps"
	"slices"
	"sync/atomic"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
)

const machineName = "access"

// Access is the state machine, and its rows in the memory of this node.
type Access struct {
	known atomic.Pointer[known]
}

// New returns the state machine of a node. Until its state is open, only the node's own socket has
// rights.
func New() *Access {
	a := &Access{}
	k := newKnown()
	k.combine()
	a.known.Store(k)
	return a
}

// StateMachine returns the machine with its table of operations.
func (a *Access) StateMachine() core.StateMachine {
	return core.StateMachine{Name: machineName, Opened: a.opened, Observe: a.observe, ObservesFirst: true, Ops: []core.Row{
		core.Op(ops.SetRole, "set_role", decodeRole, nil, setRole),
		core.Op(ops.BindRole, "bind_role", decodeBind, nil, bind),
		core.Op(ops.AddToken, "add_token", decodeToken, nil, addToken),
		core.Op(ops.DeleteToken, "delete_token", decodeToken, nil, deleteToken),
		core.Op(ops.RevokeKey, "revoke_key", decodeRevoke, nil, revoke),
		core.Op(ops.RecordLogin, "record_login", parsePerson, nil, recordLogin).Spares(),
		core.Op(ops.LockPerson, "lock_person", parsePerson, nil, lockPerson).Spares(),
		core.Op(ops.RecordAudit, "record_audit", decodeAudit, nil, recordAudit).Spares(),
		core.Op(ops.BeginSession, "begin_console_session", decodeSession, nil, beginSession).Since(feature.ConsoleSessions).Spares(),
		core.Op(ops.EndSession, "end_console_session", decodeSession, nil, endSession).Since(feature.ConsoleSessions).Spares(),
	}}
}

// Of returns the present rights of a principal, and their edition. Any goroutine
// may call it at any time.
//
// Everyone has the rights of anonymous, for everyone can leave the credential out.
func (a *Access) Of(principal string) (*Rights, uint64) {
	k := a.known.Load()
	if r := k.rights[principal]; r != nil {
		return r, k.edition
	}
	return k.rights[Anonymous], k.edition
}

// OfRole returns the rights of a role, none if there is no such role. It is for callers that
// a node's own configuration gives a role.
func (a *Access) OfRole(role string) (*Rights, uint64) {
	k := a.known.Load()
	return k.rightsOf([]string{role}), k.edition
}

// known is the rows in the form in which requests ask for them. It never changes.
type known struct {
	edition  uint64
	roles    map[string]matcher // the ready-made ones too
	bindings map[string][]string
	people   map[string]Person
	tokens   tokens
	revoked  map[Key]bool
	sessions map[Key]string    // the secrets, by id
	meters   map[string]*Meter // of the roles that have a limit
	former   []formerRole      // the oldest first

	// rights are those of each principal that has roles, and of anonymous; nil: to be made of the above.
	rights map[string]*Rights
}

// change is a note: it changes a copy of the memory. The maps are still shared with the
// original, so that it must replace them.
type change func(*known)

// note makes a change when the operation has taken effect.
func note(tx *core.Tx, c change) {
	edition := tx.Edition(core.Rights)
	tx.Note(change(func(next *known) {
		next.edition = edition
		c(next)
	}))
}

// observe takes the changes of a batch of entries.
func (a *Access) observe(_ uint64, notes []any) {
	next := *a.known.Load()
	for _, n := range notes {
		n.(change)(&next)
	}
	if next.rights == nil {
		next.combine()
	}
	a.known.Store(&next)
}

// opened reads all rows.
func (a *Access) opened(v *core.View) error {
	next := newKnown()
	next.edition = v.Editions[core.Rights]
	roles, err := Roles(v)
	if err != nil {
		return err
	}
	for _, r := range roles {
		next.roles[r.Name] = compile(r.Grants)
		if r.Limit != (Limit{}) {
			next.meters = with(next.meters, r.Name, newMeter(r.Name, r.Limit), true)
		}
	}
	if next.bindings, err = bindingsIn(viewKind(v, kindBinding)); err != nil {
		return err
	}
	if next.former, err = readFormerRoles(v); err != nil {
		return err
	}
	tokens, err := Tokens(v)
	if err != nil {
		return err
	}
	for _, t := range tokens {
		part := &next.tokens[t.Hash[0]]
		if *part == nil {
			*part = map[Key]Token{}
		}
		(*part)[t.Hash] = t
	}
	people, err := People(v)
	if err != nil {
		return err
	}
	for _, p := range people {
		next.people[p.Principal] = p
	}
	revoked, err := RevokedKeys(v)
	if err != nil {
		return err
	}
	for _, k := range revoked {
		next.revoked[k.Key] = true
	}
	if next.sessions, err = readSessions(v); err != nil {
		return err
	}
	next.combine()
	a.known.Store(next)
	return nil
}

// newKnown returns the memory of a new cluster, without its bindings.
func newKnown() *known {
	k := &known{roles: map[string]matcher{}, people: map[string]Person{}, revoked: map[Key]bool{}}
	for name, grants := range readyMade {
		k.roles[name] = compile(grants)
	}
	return k
}

// combine makes the rights of all principals.
func (k *known) combine() {
	anonymous := k.bindings[Anonymous]
	k.rights = map[string]*Rights{Anonymous: k.rightsOf(anonymous), Local: {everything: true}}
	k.rights[Anonymous].meters = k.metersOf(anonymous)
	for principal, roles := range k.bindings {
		if principal != Anonymous {
			k.rights[principal] = k.rightsOf(slices.Concat(anonymous, roles))
			k.rights[principal].meters = k.metersOf(roles) // those of anonymous are for strangers
		}
	}
	for principal, p := range k.people {
		switch roles := k.rolesOf(p); {
		case p.Locked:
			k.rights[principal] = &Rights{}
		case len(roles) > 0:
			k.rights[principal] = k.rightsOf(slices.Concat(anonymous, roles))
			k.rights[principal].meters = k.metersOf(roles)
		}
	}
}

func (k *known) rightsOf(roles []string) *Rights {
	r := &Rights{everything: slices.Contains(roles, Admin)}
	for _, name := range roles {
		if m, ok := k.roles[name]; ok {
			r.roles, r.roleNames = append(r.roles, m), append(r.roleNames, name)
		}
	}
	return r
}

func (k *known) metersOf(roles []string) (meters []*Meter) {
	for _, name := range roles {
		if m := k.meters[name]; m != nil {
			meters = append(meters, m)
		}
	}
	return meters
}

// with returns a copy of a map that has the value at the key, or nothing there.
func with[K comparable, V any](m map[K]V, key K, value V, there bool) map[K]V {
	next := make(map[K]V, len(m)+1)
	maps.Copy(next, m)
	if there {
		next[key] = value
	} else {
		delete(next, key)
	}
	return next
}
