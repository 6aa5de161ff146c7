package api

import (
	"crypto/sha256"
	"net/http"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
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

// Principals that no row names.
const (
	// Anonymous is a caller without credentials.
	Anonymous = "anonymous"
	// Local is whoever calls over the node's socket.
	Local = "local"
)

// Identify finds out who sends each request, for the handlers behind it. The first credential
// decides; a wrong one is refused, and not taken for none.
func Identify(rights Rights, refusals *Refusals, next http.Handler) http.Handler {
	if refusals == nil {
		return auth.Identify(rights, nil, next)
	}
	return auth.Identify(rights, refusals.counted, next)
}

// ForReadersOf serves callers who may read a part of the cluster; see core.PartStatus.
func ForReadersOf(part string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		right := core.Right{Verb: core.Read, Object: core.Cluster, Name: part}
		if err := auth.CallerOf(r.Context()).NeedsFresh(r.Context(), right); err != nil {
			auth.CallerOf(r.Context()).Refused(event.AsError(err))
			apierror.WriteProblem(w, apierror.NewProblem(event.AsError(err)))
			return
		}
		ctx, stop := auth.WhileAllowed(r.Context(), right) // a profile takes as long as its caller likes
		defer stop()
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// HiddenFrom returns a function that reports the names which a request's caller may not read.
// It is nil if the caller may do everything.
func HiddenFrom(r *http.Request, object core.Object) func(name string) bool {
	return auth.CallerOf(r.Context()).Hides(core.Read, object)
}

// MarkAsConsole marks a request that the console makes for a person, whose refusal says nothing about workers.
func MarkAsConsole(r *http.Request) { r.Header.Set(auth.ConsoleHeader, "1") }

// IsAnonymous reports whether a request has come over the network without any credential.
func IsAnonymous(r *http.Request) bool {
	c := auth.CallerOf(r.Context())
	return c.Rights == nil || c.Principal == auth.Anonymous
}
