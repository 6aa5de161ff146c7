package explain

import (
	"context"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
)

// User is a client's identity, which can say what it may do. The node still checks each call.
type User struct {
	client.Identity
	rights *access.Rights
}

// AnonymousRole is the consequence of giving a role to anonymous.
const AnonymousRole = "Everybody who can reach a node gets the permissions of this role, without any token or certificate."

// WhoAmI asks the cluster who a client is.
func WhoAmI(ctx context.Context, c *client.Client) (*User, error) {
	identity, err := c.Identity(ctx)
	if err != nil {
		return nil, err
	}
	return NewUser(identity), nil
}

// NewUser returns the user with an identity.
func NewUser(identity client.Identity) *User {
	var grants []access.Grant
	for _, g := range identity.Grants {
		grant := access.Grant{Names: map[core.Object][]string{}}
		for _, verb := range g.May {
			grant.May = append(grant.May, core.Verb(verb))
		}
		for object, names := range g.Names {
			grant.Names[core.Object(object)] = names
		}
		grants = append(grants, grant)
	}
	return &User{identity, access.RightsOf(grants)}
}

// May reports whether the user has a right, as in May("control", "subscriptions", "orders"). It uses the
// nodes' own matcher. If name ends in *, the user needs the right to all such names.
func (u *User) May(verb, object, name string) bool {
	return u.Everything || u.rights.Allows(core.Right{Verb: core.Verb(verb), Object: core.Object(object), Name: name})
}

// MaySome reports whether the user has a right to at least one name.
func (u *User) MaySome(verb, object string) bool {
	return u.Everything || slices.ContainsFunc(u.Grants, func(g client.Grant) bool {
		return slices.ContainsFunc(g.Names[object], func(name string) bool { return u.May(verb, object, name) })
	})
}
