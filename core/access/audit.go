package access

import (
	"encoding/hex"
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
)

// Types of the events that changes of the rights leave in event.AuditStream.
const (
	typeRoleSet      = "edri.role.set"
	typeRoleDeleted  = "edri.role.deleted"
	typeRoleBound    = "edri.role.bound"
	typeRoleUnbound  = "edri.role.unbound"
	typeTokenCreated = "edri.token.created"
	typeTokenDeleted = "edri.token.deleted"
	typeKeyRevoked   = "edri.key.revoked"
	typeKeyRestored  = "edri.key.restored"
	typeLocked       = "edri.role.locked"
	typeUnlocked     = "edri.role.unlocked"
)

// TypeLogin is the type of a login's audit event.
const TypeLogin = "edri.token.login"

func auditRole(tx *core.Tx, o roleOp) error {
	var data jsonwrite.Object
	data.String("role", o.name)
	if o.delete {
		return tx.Audit(typeRoleDeleted, data.Done())
	}
	// Every node must write the same: a new field in grants needs a feature level.
	grants, err := decodeGrants(o.grants)
	if err == nil {
		data.JSON("grants", grantsJSON(grants))
	}
	if limit, err := decodeLimit(o.grants); err == nil && limit != (Limit{}) {
		var numbers jsonwrite.Object
		if limit.Requests > 0 {
			numbers.Number("requests", limit.Requests)
		}
		if limit.Bytes > 0 {
			numbers.Number("bytes", limit.Bytes)
		}
		data.JSON("limit", numbers.Done())
	}
	return tx.Audit(typeRoleSet, data.Done())
}

// grantsJSON writes grants as people write them in a file of roles.
func grantsJSON(grants []Grant) []byte {
	return list(grants, func(b []byte, g Grant) []byte {
		var o jsonwrite.Object
		o.JSON("may", texts(g.May))
		for _, object := range slices.Sorted(maps.Keys(g.Names)) {
			o.JSON(string(object), texts(g.Names[object]))
		}
		return append(b, o.Done()...)
	})
}

func texts[T ~string](names []T) []byte {
	return list(names, func(b []byte, name T) []byte { return event.AppendQuoted(b, name) })
}

// list writes a JSON array.
func list[T any](of []T, item func([]byte, T) []byte) []byte {
	b := []byte{'['}
	for i, v := range of {
		if i > 0 {
			b = append(b, ',')
		}
		b = item(b, v)
	}
	return append(b, ']')
}

func auditBinding(tx *core.Tx, o bindOp) error {
	typ := typeRoleBound
	if o.unbind {
		typ = typeRoleUnbound
	}
	var data jsonwrite.Object
	return tx.Audit(typ, data.String("principal", o.principal).String("role", o.role).Done())
}

// auditToken tells of a token by its name and ID, never by its whole hash.
func auditToken(tx *core.Tx, typ string, t Token) error {
	var data jsonwrite.Object
	data.String("name", t.Name).String("id", t.ID())
	if !t.Ends.IsZero() {
		data.String("ends", t.Ends.UTC().Format(time.RFC3339Nano))
	}
	return tx.Audit(typ, data.Done())
}

func auditKey(tx *core.Tx, o revokeOp) error {
	typ := typeKeyRevoked
	if o.restore {
		typ = typeKeyRestored
	}
	var data jsonwrite.Object
	return tx.Audit(typ, data.String("key", hex.EncodeToString(o.key)).Text("name", o.name).Done())
}
