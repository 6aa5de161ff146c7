package server

import (
	"cmp"
	"context"
	"strings"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/router/tunnels"
)

// leadTunnels watches the ends of tunnels. A node may lead before New has finished.
func (s *Server) leadTunnels(ctx context.Context, n *consensus.Node) error {
	select {
	case <-s.connected:
		return s.machines.Tunnels.Lead(ctx, n, &tunnelRights{rights: s.rights, hasToken: map[string]bool{}})
	case <-ctx.Done():
		return nil
	}
}

// tunnelRights is for one goroutine.
type tunnelRights struct {
	rights  *rights
	edition uint64
	// hasToken has the names that had a token in this edition. A new token begins no edition.
	hasToken map[string]bool
}

var (
	_ tunnels.Rights      = (*tunnelRights)(nil)
	_ tunnels.Credentials = (*tunnelRights)(nil)
)

// Edition implements tunnels.Rights.
func (r *tunnelRights) Edition() uint64 {
	if _, edition := r.rights.GrantsOf(access.Anonymous); edition != r.edition {
		r.edition = edition
		clear(r.hasToken)
	}
	return r.edition
}

// Allows implements tunnels.Rights.
func (r *tunnelRights) Allows(principal string, right core.Right) bool {
	if name, ok := strings.CutPrefix(principal, access.Token{}.Principal()); ok && !r.hasToken[name] {
		if !r.rights.HasToken(name) {
			return false
		}
		r.hasToken[name] = true
	}
	grants, _ := r.rights.GrantsOf(cmp.Or(principal, access.Anonymous))
	return grants.Allows(right)
}

// Revoked implements tunnels.Credentials.
func (r *tunnelRights) Revoked(credential string) bool { return r.rights.CredentialRevoked(credential) }
