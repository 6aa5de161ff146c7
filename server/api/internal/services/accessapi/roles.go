package accessapi

import (
	"context"
	"slices"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

func registerRoles(t *rpc.Table) {
	changeAccess(t, rpcnames.AccessSetRoleProcedure, "edri.role.set", func(ctx context.Context, s *backend.Service, m *edriv1.Role) error {
		return access.SetRole(ctx, s.Config.Node, roleOf(m))
	})
	changeAccess(t, rpcnames.AccessDeleteRoleProcedure, "edri.role.deleted", func(ctx context.Context, s *backend.Service, m *edriv1.DeleteRoleRequest) error {
		return access.DeleteRole(ctx, s.Config.Node, m.Name)
	})
	changeAccess(t, rpcnames.AccessBindRoleProcedure, "edri.role.bound", func(ctx context.Context, s *backend.Service, m *edriv1.BindRoleRequest) error {
		if err := checkRole(ctx, s, m.Role); err != nil {
			return err
		}
		return access.Bind(ctx, s.Config.Node, m.Principal, m.Role)
	})
	changeAccess(t, rpcnames.AccessUnbindRoleProcedure, "edri.role.unbound", func(ctx context.Context, s *backend.Service, m *edriv1.BindRoleRequest) error {
		return access.Unbind(ctx, s.Config.Node, m.Principal, m.Role)
	})
	changeAccess(t, rpcnames.AccessAddTokenProcedure, "edri.token.created", func(ctx context.Context, s *backend.Service, m *edriv1.AccessToken) error {
		return withHash(m.Hash, func(hash access.Key) error {
			t := access.Token{Hash: hash, Name: m.Name}
			if m.Ends != 0 {
				t.Ends = time.Unix(0, m.Ends)
			}
			_, err := backend.Once(ctx, hash[:], func(guard []byte) error {
				return access.AddToken(consensus.GuardedBy(ctx, guard), s.Config.Node, t)
			})
			return err
		})
	})
	changeAccess(t, rpcnames.AccessDeleteTokenProcedure, "edri.token.deleted", func(ctx context.Context, s *backend.Service, m *edriv1.DeleteTokenRequest) error {
		return withHash(m.Hash, func(hash access.Key) error { return access.DeleteToken(ctx, s.Config.Node, hash) })
	})
	changeAccess(t, rpcnames.AccessRevokeKeyProcedure, "edri.key.revoked", func(ctx context.Context, s *backend.Service, m *edriv1.RevokedKey) error {
		return withHash(m.Key, func(key access.Key) error { return access.Revoke(ctx, s.Config.Node, key, m.Name) })
	})
	changeAccess(t, rpcnames.AccessRestoreKeyProcedure, "edri.key.restored", func(ctx context.Context, s *backend.Service, m *edriv1.RevokedKey) error {
		return withHash(m.Key, func(key access.Key) error { return access.Restore(ctx, s.Config.Node, key) })
	})
	rpc.Unary(t, rpcnames.AccessListProcedure, rpc.Decoded(listAccess), auth.Part(core.Read, core.PartAccess).Unaudited(auth.OnlyReads))
}

// changeAccess adds the row of a procedure that changes roles, tokens or revoked keys.
func changeAccess[Req any](t *rpc.Table, name, auditType string, change func(context.Context, *backend.Service, *Req) error) {
	rpc.Unary(t, name, rpc.Decoded(func(ctx context.Context, s *backend.Service, request *Req) (*edriv1.AccessChanged, error) {
		ctx, cancel := s.UntilStop(ctx)
		defer cancel()
		if err := change(ctx, s, request); err != nil {
			return nil, err
		}
		return &edriv1.AccessChanged{}, nil
	}), auth.Part(core.Control, core.PartAccess).Audited(auditType))
}

// checkRole returns not_found if there is no such role, also if it was made at another node just now.
func checkRole(ctx context.Context, s *backend.Service, name string) error {
	if err := s.AwaitFresh(ctx, edriv1.Consistency_CONSISTENCY_LINEARIZABLE, 0); err != nil {
		return err
	}
	v := s.Config.Node.View()
	defer v.Close()
	return access.CheckRole(v, name)
}

func withHash(b []byte, f func(access.Key) error) error {
	if len(b) != len(access.Key{}) {
		return event.Errorf(event.CodeInvalid, "a SHA-256 has %d bytes, not %d", len(access.Key{}), len(b))
	}
	return f(access.Key(b))
}

func listAccess(ctx context.Context, s *backend.Service, request *edriv1.ListAccessRequest) (*edriv1.ListAccessResponse, error) {
	if err := s.AwaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	response := &edriv1.ListAccessResponse{}
	roles, err := access.Roles(v)
	if err != nil {
		return nil, err
	}
	for _, r := range access.ReadyMade() {
		if slices.ContainsFunc(roles, func(own access.Role) bool { return own.Name == r.Name }) {
			continue // a role of the users has taken its place
		}
		m := RoleMessage(r)
		m.ReadyMade = true
		response.Roles = append(response.Roles, m)
	}
	for _, r := range roles {
		response.Roles = append(response.Roles, RoleMessage(r))
	}
	bindings, err := access.Bindings(v)
	if err != nil {
		return nil, err
	}
	for _, b := range bindings {
		response.Bindings = append(response.Bindings, &edriv1.RoleBinding{Principal: b.Principal, Roles: b.Roles})
	}
	people, err := access.People(v)
	if err != nil {
		return nil, err
	}
	for _, p := range people {
		response.People = append(response.People, auth.PersonMessage(p))
	}
	tokens, err := access.Tokens(v)
	if err != nil {
		return nil, err
	}
	for _, t := range tokens {
		m := &edriv1.AccessToken{Hash: t.Hash[:], Name: t.Name, Made: t.Made.UnixNano()}
		if !t.Ends.IsZero() {
			m.Ends = t.Ends.UnixNano()
		}
		response.Tokens = append(response.Tokens, m)
	}
	revoked, err := access.RevokedKeys(v)
	if err != nil {
		return nil, err
	}
	for _, k := range revoked {
		response.Revoked = append(response.Revoked, &edriv1.RevokedKey{Key: k.Key[:], Name: k.Name, At: k.At.UnixNano()})
	}
	return response, nil
}

func roleOf(m *edriv1.Role) access.Role {
	r := access.Role{Name: m.Name, Limit: access.Limit{Requests: m.Limit.GetRequests(), Bytes: m.Limit.GetBytes()}}
	for _, g := range m.Grants {
		grant := access.Grant{Names: map[core.Object][]string{}}
		for _, verb := range g.May {
			grant.May = append(grant.May, core.Verb(verb))
		}
		for _, n := range g.Names {
			grant.Names[core.Object(n.Object)] = append(grant.Names[core.Object(n.Object)], n.Names...)
		}
		r.Grants = append(r.Grants, grant)
	}
	return r
}

// RoleMessage converts a role for an answer.
func RoleMessage(r access.Role) *edriv1.Role {
	m := &edriv1.Role{Name: r.Name}
	if r.Limit != (access.Limit{}) {
		m.Limit = &edriv1.RoleLimit{Requests: r.Limit.Requests, Bytes: r.Limit.Bytes}
	}
	for _, g := range r.Grants {
		grant := &edriv1.Grant{}
		for _, verb := range g.May {
			grant.May = append(grant.May, string(verb))
		}
		for _, object := range access.Objects() {
			if names := g.Names[object]; len(names) > 0 {
				grant.Names = append(grant.Names, &edriv1.GrantedNames{Object: string(object), Names: names})
			}
		}
		m.Grants = append(m.Grants, grant)
	}
	return m
}
