package auth

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"strings"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/pki"
)

// Rights has the methods of api.Rights, which documents them.
type Rights interface {
	HolderOf(token string) (principal string, ok bool)
	GrantsOf(principal string) (consensus.Grants, uint64)
	Revoked(key [sha256.Size]byte) bool
	Outdated() bool
}

// The principals api.Anonymous and api.Local.
const (
	Anonymous = "anonymous"
	Local     = "local"
)

// nothing reports whether grants allow nothing at all.
func nothing(g consensus.Grants) bool {
	n, ok := g.(interface{ Nothing() bool })
	return ok && n.Nothing()
}

// Caller is who sends a request.
type Caller struct {
	Principal string
	Token     string            // with which it came, if any
	Cert      *x509.Certificate // else, if any
	Rights    Rights            // nil: everybody may do everything

	path     string    // of the request
	refusals *Refusals // may be nil
	rechecks *rechecks // set if rights is set
}

// Refused counts and logs an error if it says that the caller lacks a right.
func (c Caller) Refused(err *event.Error) {
	c.refusals.saw(cmp.Or(c.Principal, Anonymous), c.path, err)
}

type callerKey struct{}

// WithCaller returns a context in which CallerOf finds c.
func WithCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// CallerOf returns the caller that Identify has found. Without Identify, the caller may do everything.
func CallerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

// Grants returns the caller's present grants; nil: he may do everything.
func (c Caller) Grants() consensus.Grants {
	if c.Rights == nil {
		return nil
	}
	if g, _ := c.Rights.GrantsOf(c.Principal); !g.Everything() {
		return g
	}
	return nil
}

// Submits is the caller as the node knows who sends commits.
func (c Caller) Submits() consensus.Caller {
	if c.Rights == nil {
		return consensus.Caller{}
	}
	principal := c.Principal
	if principal == Anonymous {
		principal = ""
	}
	return consensus.Caller{Principal: principal, InsteadOfAppend: rightToOutput, Lacked: c.LackedIn, Grants: func() (consensus.Grants, uint64) {
		// The edition first: should a credential be lost in between, the commit is checked again.
		grants, edition := c.Rights.GrantsOf(c.Principal)
		if c.Lost() {
			return NoGrants{}, edition
		}
		return grants, edition
	}}
}

// Lost reports whether the caller's credential has ended or was revoked since it came.
func (c Caller) Lost() bool {
	if c.Token != "" {
		_, ok := c.Rights.HolderOf(c.Token)
		return !ok
	}
	return c.Cert != nil && c.Rights.Revoked(pki.KeyHash(c.Cert))
}

// NoGrants allow nothing.
type NoGrants struct{}

func (NoGrants) Everything() bool { return false }

func (NoGrants) Allows(core.Right) bool { return false }

// May reports whether the caller has a right.
func (c Caller) May(verb core.Verb, object core.Object, name string) bool {
	g := c.Grants()
	return g == nil || g.Allows(core.Right{Verb: verb, Object: object, Name: name})
}

// Needs returns why the caller may not do something.
func (c Caller) Needs(rights ...core.Right) error {
	g := c.Grants()
	if g == nil {
		return nil
	}
	for _, r := range rights {
		if !g.Allows(r) {
			return r.LackedBy(cmp.Or(c.Principal, Anonymous), g.Allows)
		}
	}
	return nil
}

// NeedsOne returns why the caller has none of some rights.
func (c Caller) NeedsOne(rights ...core.Right) (err error) {
	for _, r := range rights {
		if err = c.Needs(r); err == nil {
			return nil
		}
	}
	return err
}

// Hides returns the function that reports whether a caller lacks a right to a name; nil: the caller
// may do everything.
func (c Caller) Hides(verb core.Verb, object core.Object) func(name string) bool {
	g := c.Grants()
	if g == nil {
		return nil
	}
	return func(name string) bool { return !g.Allows(core.Right{Verb: verb, Object: object, Name: name}) }
}

// Unchecked reports whether the caller has all rights, and cannot lose them.
func (c Caller) Unchecked() bool { return c.Rights == nil || c.Principal == Local }

// StillNeeds is needs for a call that has waited: its credential or its last role may be gone.
func (c Caller) StillNeeds(rights ...core.Right) error {
	lost := c.Lost()
	if g := c.Grants(); g != nil && nothing(g) || lost && c.Rights.Outdated() {
		if err := c.mayCall(); err != nil && (!lost || err.Code == event.CodeUnavailable) {
			return err
		}
	}
	switch {
	case !lost:
		return c.Needs(rights...)
	case c.Token == "":
		return event.Errorf(event.CodeUnauthenticated, "the key of the certificate is revoked")
	}
	return errToken()
}

func errToken() *event.Error {
	return event.Errorf(event.CodeUnauthenticated, "the token is unknown or has expired")
}

// mayCall refuses a caller who may do nothing, and says how to change that.
func (c Caller) mayCall() *event.Error {
	switch g := c.Grants(); {
	case c.Principal != Local && c.Rights.Outdated():
		return event.Errorf(event.CodeUnavailable, "this node has lost contact with the leader and cannot check rights; try another node")
	case g == nil || !nothing(g), c.Principal != Anonymous && c.path == rpcnames.InspectWhoAmIProcedure:
		return nil
	case c.Person().GetLocked():
		return event.Errorf(event.CodeDenied, "%s is locked out; an administrator ends the lock with '%s'", c.Principal, shell.Edri("people unlock", c.Principal))
	case c.Principal == Anonymous:
		return event.Errorf(event.CodeUnauthenticated, "this cluster serves only callers with a token, or a certificate of an authority that this node trusts; "+
			"'edri certs client' and 'edri tokens create' make them")
	}
	return event.Errorf(event.CodeDenied, "%s has no role; an administrator gives it one with '%s'", c.Principal, shell.Edri("roles bind", c.Principal, "ROLE"))
}

// Credential returns the id of the caller's token or key; empty: the cluster cannot revoke it.
func (c Caller) Credential() string {
	switch {
	case strings.HasPrefix(c.Token, access.TokenPrefix):
		return access.TokenCredential(c.Token)
	case c.Token == "" && c.Cert != nil:
		return access.KeyCredential(pki.KeyHash(c.Cert))
	}
	return ""
}
