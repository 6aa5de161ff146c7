package access

import (
	"context"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/redact"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// Proposer commits an operation and waits for its result; see consensus.Node.
type Proposer interface {
	Propose(ctx context.Context, op uint32, body []byte) error
}

// SetRole makes a role, or gives it other grants.
func SetRole(ctx context.Context, p Proposer, r Role) error {
	if err := r.Check(); err != nil {
		return err
	}
	return p.Propose(ctx, ops.SetRole, (&roleOp{name: r.Name, grants: appendLimit(encodeGrants(r.Grants), r.Limit)}).encode())
}

// DeleteRole deletes a role that no principal has.
func DeleteRole(ctx context.Context, p Proposer, name string) error {
	if err := (Role{Name: name}).Check(); err != nil {
		return err
	}
	return p.Propose(ctx, ops.SetRole, (&roleOp{name: name, delete: true}).encode())
}

// Bind gives a role to a principal. CheckRole says before whether there is such a role: one that does
// not exist allows nothing, until somebody makes it.
func Bind(ctx context.Context, p Proposer, principal, role string) error {
	if err := checkNoSecret(principal); err != nil {
		return err
	}
	return proposeBind(ctx, p, bindOp{principal: principal, role: role})
}

// Unbind takes a role from a principal.
func Unbind(ctx context.Context, p Proposer, principal, role string) error {
	return proposeBind(ctx, p, bindOp{principal: principal, role: role, unbind: true})
}

func proposeBind(ctx context.Context, p Proposer, o bindOp) error {
	if err := event.CheckName("principal", o.principal); err != nil {
		return err
	}
	if err := event.CheckName("name of a role", o.role); err != nil {
		return err
	}
	switch kind, name, _ := strings.Cut(o.principal, "/"); {
	case o.principal == Local:
		return event.Errorf(event.CodeInvalid, "%s is always an administrator", Local)
	case o.principal != Anonymous && (kind == o.principal || name == "" && !o.unbind || !slices.Contains([]string{"token", "client", "cert", "oidc", "group"}, kind)):
		return event.Errorf(event.CodeInvalid, "principal %q is none of token/NAME, client/NAME, cert/NAME, oidc/NAME, group/NAME and %s", o.principal, Anonymous)
	}
	return p.Propose(ctx, ops.BindRole, o.encode())
}

// AddToken makes a token known by its hash, name and end.
func AddToken(ctx context.Context, p Proposer, t Token) error {
	if err := event.CheckText("name of a token", t.Name, event.MaxNameBytes-len("token/")); err != nil {
		return err
	}
	if t.Name == "" {
		return event.Errorf(event.CodeInvalid, "a token needs a name")
	}
	if err := checkNoSecret(t.Name); err != nil {
		return err
	}
	o := tokenOp{hash: t.Hash[:], name: t.Name}
	if !t.Ends.IsZero() {
		o.ends = t.Ends.UnixNano()
	}
	return p.Propose(ctx, ops.AddToken, o.encode())
}

// DeleteToken makes the cluster forget a token.
func DeleteToken(ctx context.Context, p Proposer, hash Key) error {
	return p.Propose(ctx, ops.DeleteToken, (&tokenOp{hash: hash[:]}).encode())
}

// checkNoSecret refuses a token in the place of a name. Names stand in lists, in logs and in the audit stream.
func checkNoSecret(name string) error {
	if redact.HasToken(name) {
		return event.Errorf(event.CodeInvalid, "the name contains a token; use the name that 'edri tokens ls' shows")
	}
	return nil
}

// Revoke has certificates of a key refused by every node. The name is for people.
func Revoke(ctx context.Context, p Proposer, key Key, name string) error {
	return proposeRevoke(ctx, p, revokeOp{key: key[:], name: []byte(name)})
}

// Restore takes a key off the list of revoked ones.
func Restore(ctx context.Context, p Proposer, key Key) error {
	return proposeRevoke(ctx, p, revokeOp{key: key[:], restore: true})
}

func proposeRevoke(ctx context.Context, p Proposer, o revokeOp) error {
	if err := event.CheckText("name of a revoked key", o.name, event.MaxNameBytes); err != nil {
		return err
	}
	return p.Propose(ctx, ops.RevokeKey, o.encode())
}

// RecordLogin stores the name and groups of a verified token, and audits the login. It may be repeated.
func RecordLogin(ctx context.Context, p Proposer, token Person) error {
	return p.Propose(ctx, ops.RecordLogin, token.encode())
}

// SetLocked locks a person out, or ends the lock.
func SetLocked(ctx context.Context, p Proposer, principal string, locked bool) error {
	if err := checkNoSecret(principal); err != nil {
		return err
	}
	if err := event.CheckName("principal", principal); err != nil {
		return err
	}
	if name, isPerson := strings.CutPrefix(principal, PersonPrefix); !isPerson || name == "" {
		return event.Errorf(event.CodeInvalid, "principal %q is not of the form oidc/NAME; for other principals, use 'edri roles unbind'", principal)
	}
	return p.Propose(ctx, ops.LockPerson, Person{Principal: principal, Locked: locked}.encode())
}

// BeginSession makes a session known to every node.
func BeginSession(ctx context.Context, p Proposer, s Session) error {
	body := wire.AppendBytes(nil, 1, s.ID[:])
	body = wire.AppendBytes(body, 2, s.Principal)
	return p.Propose(ctx, ops.BeginSession, wire.AppendBytes(body, 3, s.Secret))
}

// EndSession makes every node forget a session. It may be repeated.
func EndSession(ctx context.Context, p Proposer, id Key) error {
	return p.Propose(ctx, ops.EndSession, wire.AppendBytes(nil, 1, id[:]))
}
