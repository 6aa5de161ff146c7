package client

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const (
	accessSetRole     nodes.Unary[edriv1.Role, edriv1.AccessChanged]                   = rpcnames.AccessSetRoleProcedure
	accessDeleteRole  nodes.Unary[edriv1.DeleteRoleRequest, edriv1.AccessChanged]      = rpcnames.AccessDeleteRoleProcedure
	accessBindRole    nodes.Unary[edriv1.BindRoleRequest, edriv1.AccessChanged]        = rpcnames.AccessBindRoleProcedure
	accessUnbindRole  nodes.Unary[edriv1.BindRoleRequest, edriv1.AccessChanged]        = rpcnames.AccessUnbindRoleProcedure
	accessAddToken    nodes.Unary[edriv1.AccessToken, edriv1.AccessChanged]            = rpcnames.AccessAddTokenProcedure
	accessDeleteToken nodes.Unary[edriv1.DeleteTokenRequest, edriv1.AccessChanged]     = rpcnames.AccessDeleteTokenProcedure
	accessRevokeKey   nodes.Unary[edriv1.RevokedKey, edriv1.AccessChanged]             = rpcnames.AccessRevokeKeyProcedure
	accessRestoreKey  nodes.Unary[edriv1.RevokedKey, edriv1.AccessChanged]             = rpcnames.AccessRestoreKeyProcedure
	accessList        nodes.Unary[edriv1.ListAccessRequest, edriv1.ListAccessResponse] = rpcnames.AccessListProcedure
)

// Role is a named set of permissions. BindRole gives a role to a principal.
type Role struct {
	Name   string
	Grants []Grant
	Limit  RoleLimit
	// ReadyMade is true for a built-in role. Every cluster has it, and it cannot be changed.
	ReadyMade bool
}

// Grant is a set of permissions. The field May lists actions (verbs), and the field Names lists objects. Each action is
// allowed on each object to which it applies. The verbs are append, read, write, define, control, consume, respond,
// produce, start, signal, work, connect, push, use and erase.
//
// The keys of Names are the kinds of objects: streams, sources, subscriptions, keys (BUCKET/KEY), schedules, workflows,
// queues, links, producers, types, urls, secrets, cluster. A name is exact, or a prefix followed by *.
type Grant struct {
	May   []string
	Names map[string][]string
}

// RoleLimit limits the traffic per second at each node. All callers with the role share the limit. 0 means no limit.
// The node refuses calls above the limit with the error code overloaded, and the client retries them.
type RoleLimit struct {
	Requests uint64 // each commit counts as one request
	Bytes    uint64 // total size of requests and responses
}

// AccessList has the roles, tokens and revoked keys of a cluster.
type AccessList struct {
	Roles    []Role              // built-in roles come first
	Bindings map[string][]string // maps each principal to its roles
	Tokens   []TokenInfo
	Revoked  []RevokedKey
	People   []Person // the users of single sign-on, in the order of their principals
}

// TokenInfo describes a token, without the token itself.
type TokenInfo struct {
	ID   string // unique, even among tokens with the same name
	Name string // the token authenticates its user as the principal token/NAME
	Made time.Time
	Ends time.Time // when the token expires; zero means never
	hash []byte
}

// RevokedKey is a public key whose certificates all nodes refuse.
type RevokedKey struct {
	Key  [32]byte // SHA-256 of the certificates' RawSubjectPublicKeyInfo
	Name string   // a label for display
	At   time.Time
}

// Access returns all roles, bindings, tokens and revoked keys.
func (c *Client) Access(ctx context.Context) (list AccessList, err error) {
	request := &edriv1.ListAccessRequest{Consistency: Linearizable.wire()}
	response, err := nodes.Invoke(ctx, c.cluster.Ask, accessList, request)
	if err != nil {
		return AccessList{}, err
	}
	return newAccessList(response), nil
}

// SetRole creates a role, or replaces its grants and limit.
func (c *Client) SetRole(ctx context.Context, r Role) error {
	return changeAccess(ctx, c.cluster.Repeat, r.message(), accessSetRole)
}

// DeleteRole deletes a role that no principal has.
func (c *Client) DeleteRole(ctx context.Context, name string) error {
	return changeAccess(ctx, c.cluster.Once, &edriv1.DeleteRoleRequest{Name: name}, accessDeleteRole)
}

// BindRole gives a role to a principal: token/NAME, client/NAME, cert/NAME, oidc/NAME, group/NAME or anonymous.
// Every caller has the rights of anonymous.
func (c *Client) BindRole(ctx context.Context, principal, role string) error {
	return changeAccess(ctx, c.cluster.Repeat, &edriv1.BindRoleRequest{Principal: principal, Role: role}, accessBindRole)
}

// UnbindRole takes a role from a principal. After it returns, the cluster refuses that principal's commits if they need
// the role.
func (c *Client) UnbindRole(ctx context.Context, principal, role string) error {
	return changeAccess(ctx, c.cluster.Once, &edriv1.BindRoleRequest{Principal: principal, Role: role}, accessUnbindRole)
}

// CreateToken creates a token for the principal token/NAME. The token expires at the given time, or never if that time
// is zero. Save the token: the cluster keeps only its hash.
func (c *Client) CreateToken(ctx context.Context, name string, ends time.Time) (token string, err error) {
	var random [32]byte
	_, _ = rand.Read(random[:]) // never fails (crypto/rand)
	token = "edri_" + base64.RawURLEncoding.EncodeToString(random[:])
	hash := sha256.Sum256([]byte(token))
	request := &edriv1.AccessToken{Hash: hash[:], Name: name, Ends: nanoseconds(ends)}
	err = changeAccess(ctx, c.cluster.Repeat, request, accessAddToken)
	if err != nil {
		return "", err
	}
	return token, nil
}

// DeleteToken deletes a token. Take t from the result of [Client.Access].
func (c *Client) DeleteToken(ctx context.Context, t TokenInfo) error {
	return changeAccess(ctx, c.cluster.Once, &edriv1.DeleteTokenRequest{Hash: t.hash}, accessDeleteToken)
}

// RevokeKey makes all nodes refuse the certificates of a public key. Identify the key by the SHA-256 of a certificate's
// RawSubjectPublicKeyInfo. The name is only a label for display.
func (c *Client) RevokeKey(ctx context.Context, key [32]byte, name string) error {
	return changeAccess(ctx, c.cluster.Repeat, &edriv1.RevokedKey{Key: key[:], Name: name}, accessRevokeKey)
}

// RestoreKey makes nodes accept certificates of a revoked key again.
func (c *Client) RestoreKey(ctx context.Context, key [32]byte) error {
	return changeAccess(ctx, c.cluster.Once, &edriv1.RevokedKey{Key: key[:]}, accessRestoreKey)
}

// changeAccess makes an RPC that changes access control, with the given retry policy. Pass Cluster.Repeat for an
// idempotent change, and Cluster.Once for any other change.
func changeAccess[Req any](ctx context.Context, by nodes.RetryPolicy,
	request *Req, procedure nodes.Unary[Req, edriv1.AccessChanged],
) error {
	_, err := nodes.Invoke(ctx, by, procedure, request)
	return err
}

func (r Role) message() *edriv1.Role {
	m := &edriv1.Role{Name: r.Name}
	if r.Limit != (RoleLimit{}) {
		m.Limit = &edriv1.RoleLimit{Requests: r.Limit.Requests, Bytes: r.Limit.Bytes}
	}
	for _, g := range r.Grants {
		grant := &edriv1.Grant{May: g.May}
		for _, object := range slices.Sorted(maps.Keys(g.Names)) {
			grant.Names = append(grant.Names, &edriv1.GrantedNames{Object: object, Names: g.Names[object]})
		}
		m.Grants = append(m.Grants, grant)
	}
	return m
}

func grantsOf(list []*edriv1.Grant) (grants []Grant) {
	for _, g := range list {
		grant := Grant{May: g.May, Names: map[string][]string{}}
		for _, n := range g.Names {
			grant.Names[n.Object] = n.Names
		}
		grants = append(grants, grant)
	}
	return grants
}

func newAccessList(m *edriv1.ListAccessResponse) AccessList {
	list := AccessList{Bindings: map[string][]string{}}
	for _, r := range m.Roles {
		role := Role{Name: r.Name, ReadyMade: r.ReadyMade, Limit: RoleLimit{r.Limit.GetRequests(), r.Limit.GetBytes()}}
		role.Grants = grantsOf(r.Grants)
		list.Roles = append(list.Roles, role)
	}
	for _, p := range m.People {
		list.People = append(list.People, personOf(p))
	}
	for _, b := range m.Bindings {
		list.Bindings[b.Principal] = b.Roles
	}
	for _, t := range m.Tokens {
		info := TokenInfo{Name: t.Name, Made: time.Unix(0, t.Made).UTC(), hash: t.Hash}
		info.ID = hex.EncodeToString(t.Hash[:min(4, len(t.Hash))])
		if t.Ends != 0 {
			info.Ends = time.Unix(0, t.Ends).UTC()
		}
		list.Tokens = append(list.Tokens, info)
	}
	for _, k := range m.Revoked {
		key := RevokedKey{Name: k.Name, At: time.Unix(0, k.At).UTC()}
		copy(key.Key[:], k.Key)
		list.Revoked = append(list.Revoked, key)
	}
	return list
}

const peopleLock nodes.Unary[edriv1.LockPersonRequest, edriv1.AccessChanged] = rpcnames.PeopleLockProcedure

// Person is a user of single sign-on, as their newest token described them.
type Person struct {
	Principal string   // has the form oidc/NAME
	Name      string   // for display only; users can often choose it themselves
	Groups    []string // the user's groups, without the prefix group/
	Locked    bool     // LockPerson has taken away all permissions of the user
}

// LockPerson takes all permissions from the principal oidc/NAME, whatever its roles and groups are.
// After it returns, no commit of that principal is executed.
func (c *Client) LockPerson(ctx context.Context, principal string) error {
	return changeAccess(ctx, c.cluster.Repeat, &edriv1.LockPersonRequest{Principal: principal}, peopleLock)
}

// UnlockPerson undoes LockPerson. It returns not_found if the principal is not locked out.
func (c *Client) UnlockPerson(ctx context.Context, principal string) error {
	return changeAccess(ctx, c.cluster.Once, &edriv1.LockPersonRequest{Principal: principal, Unlock: true}, peopleLock)
}

func personOf(m *edriv1.Person) Person {
	return Person{Principal: m.GetPrincipal(), Name: m.GetName(), Groups: m.GetGroups(), Locked: m.GetLocked()}
}
