package client

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
)

const peopleLock unary[edriv1.LockPersonRequest, edriv1.AccessChanged] = edriv1connect.PeopleLockProcedure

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
	return changeAccess(ctx, c.repeat, &edriv1.LockPersonRequest{Principal: principal}, peopleLock)
}

// UnlockPerson undoes LockPerson. It returns not_found if the principal is not locked out.
func (c *Client) UnlockPerson(ctx context.Context, principal string) error {
	return changeAccess(ctx, c.once, &edriv1.LockPersonRequest{Principal: principal, Unlock: true}, peopleLock)
}

func personOf(m *edriv1.Person) Person {
	return Person{Principal: m.GetPrincipal(), Name: m.GetName(), Groups: m.GetGroups(), Locked: m.GetLocked()}
}
