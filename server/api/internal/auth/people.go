package auth

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
)

// singleSignOn are Rights that know the users of an OpenID provider.
type singleSignOn interface {
	// RecordLogin returns when the grants of a token's holder follow the token's groups. It ignores other credentials.
	RecordLogin(ctx context.Context, token string) *event.Error
	// Person returns what the cluster remembers of a principal.
	Person(principal string) (access.Person, bool)
	// PersonOf returns what a token says about its holder.
	PersonOf(token string) (access.Person, bool)
}

// Person describes a caller who uses single sign-on. It returns nil for other callers.
func (c Caller) Person() *edriv1.Person {
	people, ok := c.Rights.(singleSignOn)
	if !ok {
		return nil
	}
	if p, found := people.Person(c.Principal); found {
		return PersonMessage(p)
	}
	if p, found := people.PersonOf(c.Token); found {
		return PersonMessage(p)
	}
	return nil
}

// PersonMessage converts a person for an answer.
func PersonMessage(p access.Person) *edriv1.Person {
	return &edriv1.Person{Principal: p.Principal, Name: p.Name, Groups: p.Groups, Locked: p.Locked}
}
