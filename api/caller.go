package api

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"strings"

	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/internal/pki"
)

// Rights knows callers by their credentials, and their grants; see access.Access.
type Rights interface {
	// HolderOf returns the principal that a token stands for; false: no token that is valid now.
	HolderOf(token string) (principal string, ok bool)
	// GrantsOf returns the present grants of a principal, and the edition of the rights that has them.
	GrantsOf(principal string) (consensus.Grants, uint64)
	// Revoked reports whether the holder of a certificate's key is no longer trusted.
	Revoked(key [sha256.Size]byte) bool
	// Outdated reports whether rights may have changed for so long without this node's knowledge
	// that it must serve nobody by them.
	Outdated() bool
}

// nothing reports whether grants allow nothing at all.
func nothing(g consensus.Grants) bool {
	n, ok := g.(interface{ Nothing() bool })
	return ok && n.Nothing()
}

// Principals that no row names.
const (
	// Anonymous is a caller without credentials.
	Anonymous = "anonymous"
	// Local is whoever calls over the node's socket.
	Local = "local"
)

// principalHeader names the caller of a call that another member passes on. Only members are
// believed.
const principalHeader = "Edri-Principal"

// caller is who sends a request.
type caller struct {
	principal string
	token     string            // with which it came, if any
	cert      *x509.Certificate // else, if any
	rights    authRights        // nil: everybody may do everything

	path     string        // of the request
	refusals *authRefusals // may be nil
	rechecks *rechecks     // set if rights is set
}

// refused counts and logs an error if it says that the caller lacks a right.
func (c caller) refused(err *event.Error) {
	c.refusals.saw(cmp.Or(c.principal, authAnonymous), c.path, err)
}

type callerKey struct{}

// withCaller returns a context in which callerOf finds c.
func withCaller(ctx context.Context, c caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

func callerOf(ctx context.Context) caller {
	c, _ := ctx.Value(callerKey{}).(caller)
	return c
}

// grants returns the caller's present grants; nil: he may do everything.
func (c caller) grants() consensus.Grants {
	if c.rights == nil {
		return nil
	}
	if g, _ := c.rights.GrantsOf(c.principal); !g.Everything() {
		return g
	}
	return nil
}

// submits is the caller as the node knows who sends commits.
func (c caller) submits() consensus.Caller {
	if c.rights == nil {
		return consensus.Caller{}
	}
	principal := c.principal
	if principal == authAnonymous {
		principal = ""
	}
	return consensus.Caller{Principal: principal, InsteadOfAppend: rightToOutput, Lacked: c.lackedIn, Grants: func() (consensus.Grants, uint64) {
		// The edition first: should a credential be lost in between, the commit is checked again.
		grants, edition := c.rights.GrantsOf(c.principal)
		if c.lost() {
			return noGrants{}, edition
		}
		return grants, edition
	}}
}

// lost reports whether the caller's credential has ended or was revoked since it came.
func (c caller) lost() bool {
	if c.token != "" {
		_, ok := c.rights.HolderOf(c.token)
		return !ok
	}
	return c.cert != nil && c.rights.Revoked(pki.KeyHash(c.cert))
}

// noGrants allow nothing.
type noGrants struct{}

func (noGrants) Everything() bool       { return false }
func (noGrants) Allows(core.Right) bool { return false }

// may reports whether the caller has a right.
func (c caller) may(verb core.Verb, object core.Object, name string) bool {
	g := c.grants()
	return g == nil || g.Allows(core.Right{Verb: verb, Object: object, Name: name})
}

// needs returns why the caller may not do something.
func (c caller) needs(rights ...core.Right) error {
	g := c.grants()
	if g == nil {
		return nil
	}
	for _, r := range rights {
		if !g.Allows(r) {
			return r.LackedBy(cmp.Or(c.principal, authAnonymous), g.Allows)
		}
	}
	return nil
}

// needsOne returns why the caller has none of some rights.
func (c caller) needsOne(rights ...core.Right) (err error) {
	for _, r := range rights {
		if err = c.needs(r); err == nil {
			return nil
		}
	}
	return err
}

// hides returns the function that reports whether a caller lacks a right to a name; nil: the caller
// may do everything.
func (c caller) hides(verb core.Verb, object core.Object) func(name string) bool {
	g := c.grants()
	if g == nil {
		return nil
	}
	return func(name string) bool { return !g.Allows(core.Right{Verb: verb, Object: object, Name: name}) }
}

// unchecked reports whether the caller has all rights, and cannot lose them.
func (c caller) unchecked() bool { return c.rights == nil || c.principal == authLocal }

// stillNeeds is needs for a call that has waited: its credential or its last role may be gone.
func (c caller) stillNeeds(rights ...core.Right) error {
	lost := c.lost()
	if g := c.grants(); g != nil && nothing(g) || lost && c.rights.Outdated() {
		if err := c.mayCall(); err != nil && (!lost || err.Code == event.CodeUnavailable) {
			return err
		}
	}
	switch {
	case !lost:
		return c.needs(rights...)
	case c.token == "":
		return event.Errorf(event.CodeUnauthenticated, "the key of the certificate is revoked")
	}
	return errToken()
}

func errToken() *event.Error {
	return event.Errorf(event.CodeUnauthenticated, "the token is unknown or has expired")
}

// Identify finds out who sends each request, for the handlers behind it. The first credential
// decides; a wrong one is refused, and not taken for none.
func Identify(rights Rights, refusals *Refusals, next http.Handler) http.Handler {
	if refusals == nil {
		return identifyCallers(rights, nil, next)
	}
	return identifyCallers(rights, refusals.counted, next)
}

// identifyCallers puts the caller of each request into the request's context, or refuses the request. refusals may be nil.
func identifyCallers(rights authRights, refusals *authRefusals, next http.Handler) http.Handler {
	refuse, rechecks := refusal(), &rechecks{}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c, err := admit(rights, r)
		c.path, c.refusals, c.rechecks = r.URL.Path, refusals, rechecks
		if err != nil && c.principal == "" { // a wrong credential
			err = refusals.slow(r, err)
		}
		if err == nil {
			ctx := consensus.AskedBy(r.Context(), c.submits().Principal)
			next.ServeHTTP(w, r.WithContext(withCaller(ctx, c)))
			return
		}
		c.refused(err)
		c.shutOut(err)
		refuse(w, r, err)
	})
}

// isHealth reports whether a request asks how the node is, which is open to everybody.
func isHealth(r *http.Request) bool { return r.URL.Path == "/livez" || r.URL.Path == "/readyz" }

// mayCall refuses a caller who may do nothing, and says how to change that.
func (c caller) mayCall() *event.Error {
	switch g := c.grants(); {
	case c.principal != authLocal && c.rights.Outdated():
		return event.Errorf(event.CodeUnavailable, "this node has lost contact with the leader and cannot check rights; try another node")
	case g == nil || !nothing(g), c.principal != authAnonymous && c.path == edriv1connect.InspectWhoAmIProcedure:
		return nil
	case c.person().GetLocked():
		return event.Errorf(event.CodeDenied, "%s is locked out; an administrator ends the lock with '%s'", c.principal, shell.Edri("people unlock", c.principal))
	case c.principal == authAnonymous:
		return event.Errorf(event.CodeUnauthenticated, "this cluster serves only callers with a token, or a certificate of an authority that this node trusts; "+
			"'edri certs client' and 'edri tokens create' make them")
	}
	return event.Errorf(event.CodeDenied, "%s has no role; an administrator gives it one with '%s'", c.principal, shell.Edri("roles bind", c.principal, "ROLE"))
}

func identify(rights authRights, r *http.Request) (caller, *event.Error) {
	as := func(principal string) caller { return caller{principal: principal, rights: rights} }
	switch originOf(r) {
	case fromMember:
		return as(cmp.Or(r.Header.Get(principalHeader), authAnonymous)), nil
	case overSocket:
		return as(authLocal), nil
	}
	if r.Header.Get("Authorization") != "" {
		if token := bearerToken(r); token != "" {
			if principal, ok := rights.HolderOf(token); ok {
				return caller{principal: principal, token: token, rights: rights}, nil
			}
		}
		return caller{}, errToken()
	}
	if hasCertificate(r.TLS) {
		c := as(holderOf(r.TLS))
		c.cert = r.TLS.PeerCertificates[0]
		return c, nil
	}
	return as(authAnonymous), nil
}

// bearerToken returns the token of a request, empty if it has none.
func bearerToken(r *http.Request) string {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimSpace(token)
}

// ForReadersOf serves callers who may read a part of the cluster; see core.PartStatus.
func ForReadersOf(part string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		right := core.Right{Verb: core.Read, Object: core.Cluster, Name: part}
		if err := callerOf(r.Context()).needsFresh(r.Context(), right); err != nil {
			callerOf(r.Context()).refused(event.AsError(err))
			writeProblem(w, newProblem(event.AsError(err)))
			return
		}
		ctx, stop := whileAllowed(r.Context(), right) // a profile takes as long as its caller likes
		defer stop()
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// HiddenFrom returns a function that reports the names which a request's caller may not read.
// It is nil if the caller may do everything.
func HiddenFrom(r *http.Request, object core.Object) func(name string) bool {
	return callerOf(r.Context()).hides(core.Read, object)
}

// IsAnonymous reports whether a request has come over the network without any credential.
func IsAnonymous(r *http.Request) bool {
	c := callerOf(r.Context())
	return c.rights == nil || c.principal == authAnonymous
}

// holderOf returns the principal of a certificate, which the connection has checked.
func holderOf(state *tls.ConnectionState) string {
	cert := state.PeerCertificates[0]
	if h, ok := pki.HolderOf(cert); ok {
		return string(h.Kind) + "/" + h.Name
	}
	return "cert/" + pki.ForeignName(cert, func(name string) bool { return event.CheckName("principal", "cert/"+name) == nil })
}

// authRights has the methods of api.Rights, which documents them.
type authRights interface {
	HolderOf(token string) (principal string, ok bool)
	GrantsOf(principal string) (consensus.Grants, uint64)
	Revoked(key [sha256.Size]byte) bool
	Outdated() bool
}

// The principals api.Anonymous and api.Local.
const (
	authAnonymous = "anonymous"
	authLocal     = "local"
)
