package server

import (
	"context"
	"crypto/rand"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// logIn begins a session with a token at a node. The user's cookies are valid at all ports.
func (g *gate) logIn(node, token string) *consoleUser {
	g.Helper()
	u := &consoleUser{gate: g, web: http.Client{Jar: must[*cookiejar.Jar](g.T)(cookiejar.New(nil))}}
	_, u.ticket = u.request(http.MethodPost, node+"/console/login", url.Values{"token": {token}})
	return u
}

// copied returns a user who has saved the cookie and the ticket.
func (u *consoleUser) copied() *consoleUser {
	jar, at := must[*cookiejar.Jar](u.gate.T)(cookiejar.New(nil)), must[*url.URL](u.gate.T)(url.Parse(u.gate.URL()+"/console/"))
	jar.SetCookies(at, u.web.Jar.Cookies(at))
	return &consoleUser{gate: u.gate, web: http.Client{Jar: jar}, ticket: u.ticket}
}

// logOut returns the console's complaint, if it has one.
func (u *consoleUser) logOut(node string) string {
	_, problem := u.request(http.MethodPost, node+"/console/logout", nil)
	return problem
}

func (u *consoleUser) createsToken(node string) bool {
	_, answer := u.request(http.MethodPost, node+"/console/do/token.create", url.Values{"name": {"made"}, "once": {rand.Text()}})
	return strings.Contains(answer, access.TokenPrefix)
}

func TestAfterALogoutEveryNodeRefusesTheSavedSession(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	nodes := clusterOfThree(t)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	g := &gate{T: t, running: nodes[0].running, ctx: ctx, tokens: map[string]string{}}
	g.admin = g.as("")
	g.bind("ann", access.Admin)
	g.admin = g.as("ann")
	g.fine(g.admin.UnbindRole(g.ctx, access.Anonymous, access.Admin))

	other := g.logIn(g.URL(), g.tokens["ann"])
	for i, node := range nodes {
		user := g.logIn(node.URL(), g.tokens["ann"])
		saved := user.copied()
		await(g.ctx, t, "the session works at another node", func() bool { return saved.createsToken(nodes[(i+1)%3].URL()) })
		await(g.ctx, t, "the logout succeeds", func() bool { return user.logOut(node.URL()) == "" })
		for _, at := range nodes {
			if _, page := saved.request(http.MethodGet, at.URL()+"/console/access", nil); strings.Contains(page, "token/ann") || saved.createsToken(at.URL()) {
				t.Errorf("after a logout at node %d, the session works at %s", i, at.URL())
			}
		}
	}
	must[client.Identity](t)(g.admin.Identity(g.ctx))
	await(g.ctx, t, "the token's other session works", func() bool { return other.createsToken(g.URL()) })
}

func TestANodeThatHasNotCaughtUpAcceptsNoSession(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	sessions, id := consoleSessions{g.node, newRights(g.machines.Access, g.node, nil, false)}, [32]byte{1}
	must[string](t)(consoleSessions{g.node, g.rights}.Begin(g.ctx, id, "token/admin"))
	_, err := consoleSessions{unreachableLeader{g.node}, sessions.rights}.Secret(g.ctx, id)
	codeIs(t, "a session at a node that has just started", err, event.CodeUnavailable)
	must[string](t)(sessions.Secret(g.ctx, id))
}

// unreachableLeader is a node that cannot catch up.
type unreachableLeader struct{ *consensus.Node }

func (unreachableLeader) Await(context.Context, bool, event.Position) error {
	return event.Errorf(event.CodeUnavailable, "no leader is known")
}

func TestAHeldFeatureLevelStoresNoSession(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cfg := single(t)
	cfg.HoldFeatureLevel = true
	g := newGateOf(t, cfg)
	user := g.logIn(g.URL(), g.tokens[access.Admin])
	if stored := (consoleSessions{g.node, g.rights}).areStored(); stored || !user.createsToken(g.URL()) || user.logOut(g.URL()) != "" {
		t.Errorf("a session does not work at a held level; sessions are stored: %v", stored)
	}
}

func TestTheLoginPageRaisesNoAlarm(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.subscribe(access.Admin, event.Subscription{Name: "mail", Stream: "letters"})
	g.put("letters", "mail.wanted", "1")
	g.bind("nobody")
	for _, token := range []string{"", "edri_wrong", g.tokens["nobody"]} {
		u := g.logIn(g.URL(), token)
		if token != g.tokens["nobody"] {
			u.ticket = ""
		}
		u.request(http.MethodGet, g.URL()+"/console/", nil)
		u.request(http.MethodGet, g.URL()+"/console/subscription?name=mail", nil)
	}
	// This later refusal raises its alarm in the same check as a guess about the visits would.
	g.role("team", "read streams none")
	g.subscribe(access.Admin, event.Subscription{Name: "post", Stream: "letters"})
	g.put("letters", "mail.wanted", "2")
	g.ask("team", "Subscriptions/Fetch", `{"subscription":"post"}`)
	g.awaitAlarm(`subscription "post" is blocked`)
	if alarms := g.alarmsFor(g.admin); strings.Contains(alarms, "may be blocked") {
		t.Errorf("the alarms are:\n%s", alarms)
	}
}
