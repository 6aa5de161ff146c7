package live

import (
	"context"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/server/servertest"
)

// narrowSite is a site whose hub has the role web. Its client is an administrator.
type narrowSite struct {
	*site
	web *client.Client
}

func newNarrowSite(t *testing.T) narrowSite {
	node := servertest.Node(t, nil)
	s := narrowSite{site: &site{t: t, client: connect(t, client.Config{Servers: []string{node}})}}
	withRole := func(role string) *client.Client {
		token, err := s.client.CreateToken(t.Context(), role, time.Time{})
		s.check(err)
		s.check(s.client.BindRole(t.Context(), "token/"+role, role))
		return connect(t, client.Config{Servers: []string{node}, Token: func(context.Context) (string, error) { return token, nil }})
	}
	s.letRead("order/*")
	s.client = withRole("admin")
	s.check(s.client.UnbindRole(t.Context(), "anonymous", "admin"))
	s.web = withRole("web")
	s.site = s.anotherGateway()
	return s
}

func (s narrowSite) anotherGateway() *site {
	other := siteWith(s.t, Config{Client: s.web})
	other.client = s.client
	return other
}

func (s narrowSite) letRead(streams ...string) {
	s.t.Helper()
	grant := client.Grant{May: []string{"read"}, Names: map[string][]string{"streams": streams}}
	s.check(s.client.SetRole(s.t.Context(), client.Role{Name: "web", Grants: []client.Grant{grant}}))
}

func (s narrowSite) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func TestOnlyClientsWhomALostPermissionConcernsGetAReset(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := newNarrowSite(t)
	lost, partly := follow(t, s.url+"/?stream=order/lost", ""), follow(t, s.url+"/?prefix=order/", "")
	kept := follow(t, s.url+"/?stream=order/kept", "")
	before := s.append("order/kept", 1, 1)
	partly.wantNumbers(1, 1)
	kept.wantNumbers(1, 1)

	s.letRead("order/kept")
	s.append("order/lost", 1, 1)
	s.append("order/kept", 2, 1)
	kept.wantNumbers(2, 2)
	partly.wantReset(event.CodeDenied)
	lost.wantReset(event.CodeDenied)
	s.append("order/kept", 3, 1)
	kept.wantNumbers(3, 3)
	for partly.number() != 3 { // the reset may have come before event 2
	}

	for _, url := range []string{s.url, s.anotherGateway().url} {
		follow(t, url+"/?prefix=order/", before.String()).wantReset(event.CodeDenied)
		follow(t, url+"/?stream=order/lost", before.String()).wantReset(event.CodeDenied)
		follow(t, url+"/?stream=order/kept", before.String()).wantNumbers(2, 3)
	}
}

func TestClientsResumeWithoutAGapWhenAPermissionIsBack(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s, ctx := newNarrowSite(t), testContext(t)
	r := follow(t, s.url+"/?stream=order/1", "")
	s.append("order/1", 1, 1)
	r.wantNumbers(1, 1)
	s.letRead("order/2")
	r.wantReset(event.CodeDenied)
	s.check(s.hub.Reach(ctx, s.append("order/1", 2, 1)))
	awaitHidden := func(want bool) {
		for s.hub.hidesAny([]Channel{Stream("order/1")}) != want {
			s.check(timing.Sleep(ctx, 10*time.Millisecond))
		}
	}
	awaitHidden(true)
	s.letRead("order/*")
	awaitHidden(false)
	s.append("order/1", 3, 1)
	follow(t, s.url+"/?stream=order/1", r.last).wantNumbers(2, 3)
}

func TestAHubGoesOnAfterALossThatNoReadableEventFollows(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := newNarrowSite(t)
	r := follow(t, s.url+"/?stream=order/1", "")
	s.append("order/1", 1, 1)
	r.wantNumbers(1, 1)
	s.letRead("order/1")
	s.check(s.hub.Reach(testContext(t), s.append("order/2", 1, 1)))
}
