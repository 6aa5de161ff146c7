package api

import (
	"context"

	"github.com/edri-io/edri/access"
	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/event"
)

func addPeople(t *table) {
	changeAccess(t, edriv1connect.PeopleLockProcedure, "edri.role.locked", func(ctx context.Context, s *service, m *edriv1.LockPersonRequest) error {
		if err := s.checkPeople(ctx); err != nil {
			return err
		}
		return access.SetLocked(ctx, s.cfg.Node, m.Principal, !m.Unlock)
	})
}

// singleSignOn are Rights that know the users of an OpenID provider.
type singleSignOn interface {
	// RecordLogin returns when the grants of a token's holder follow the token's groups. It ignores other credentials.
	RecordLogin(ctx context.Context, token string) *event.Error
	// Person returns what the cluster remembers of a principal.
	Person(principal string) (access.Person, bool)
	// PersonOf returns what a token says about its holder.
	PersonOf(token string) (access.Person, bool)
}

// person describes a caller who uses single sign-on. It returns nil for other callers.
func (c caller) person() *edriv1.Person {
	people, ok := c.rights.(singleSignOn)
	if !ok {
		return nil
	}
	if p, found := people.Person(c.principal); found {
		return personMessage(p)
	}
	if p, found := people.PersonOf(c.token); found {
		return personMessage(p)
	}
	return nil
}

func personMessage(p access.Person) *edriv1.Person {
	return &edriv1.Person{Principal: p.Principal, Name: p.Name, Groups: p.Groups, Locked: p.Locked}
}

// checkPeople refuses groups and locks while a node of an older version would ignore them.
func (s *service) checkPeople(ctx context.Context) error {
	if err := s.awaitFresh(ctx, edriv1.Consistency_CONSISTENCY_LINEARIZABLE, 0); err != nil {
		return err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	return access.CheckPeople(v)
}
