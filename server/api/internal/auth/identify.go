package auth

import (
	"cmp"
	"crypto/tls"
	"net/http"
	"strings"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/pki"
	"github.com/edri-io/edri/server/api/internal/apierror"
)

// PrincipalHeader names the caller of a call that another member passes on. Only members are
// believed.
const PrincipalHeader = "Edri-Principal"

// ConsoleHeader marks a call that the console makes for a person. If such a call is refused, no alarm says that a worker
// may lack a permission.
const ConsoleHeader = "Edri-For-Console"

// Identify puts the caller of each request into the request's context, or refuses the request. refusals may be nil.
func Identify(rights Rights, refusals *Refusals, next http.Handler) http.Handler {
	refuse, rechecks := apierror.Refusal(), &rechecks{}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c, err := admit(rights, r)
		c.path, c.refusals, c.rechecks = r.URL.Path, refusals, rechecks
		if err != nil && c.Principal == "" { // a wrong credential
			err = refusals.slow(r, err)
		}
		if err == nil {
			ctx := consensus.AskedBy(r.Context(), c.Submits().Principal)
			next.ServeHTTP(w, r.WithContext(WithCaller(ctx, c)))
			return
		}
		c.Refused(err)
		if r.Header.Get(ConsoleHeader) == "" {
			c.shutOut(err)
		}
		refuse(w, r, err)
	})
}

// isHealth reports whether a request asks how the node is, which is open to everybody.
func isHealth(r *http.Request) bool { return r.URL.Path == "/livez" || r.URL.Path == "/readyz" }

func identify(rights Rights, r *http.Request) (Caller, *event.Error) {
	as := func(principal string) Caller { return Caller{Principal: principal, Rights: rights} }
	switch originOf(r) {
	case FromMember:
		return as(cmp.Or(r.Header.Get(PrincipalHeader), Anonymous)), nil
	case OverSocket:
		return as(Local), nil
	}
	if r.Header.Get("Authorization") != "" {
		if token := bearerToken(r); token != "" {
			if principal, ok := rights.HolderOf(token); ok {
				return Caller{Principal: principal, Token: token, Rights: rights}, nil
			}
		}
		return Caller{}, errToken()
	}
	if HasCertificate(r.TLS) {
		c := as(holderOf(r.TLS))
		c.Cert = r.TLS.PeerCertificates[0]
		return c, nil
	}
	return as(Anonymous), nil
}

// bearerToken returns the token of a request, empty if it has none.
func bearerToken(r *http.Request) string {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimSpace(token)
}

// holderOf returns the principal of a certificate, which the connection has checked.
func holderOf(state *tls.ConnectionState) string {
	cert := state.PeerCertificates[0]
	if h, ok := pki.HolderOf(cert); ok {
		return string(h.Kind) + "/" + h.Name
	}
	return "cert/" + pki.ForeignName(cert, func(name string) bool { return event.CheckName("principal", "cert/"+name) == nil })
}
