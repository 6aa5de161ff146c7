package server

import (
	"crypto/rand"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"

	"github.com/edri-io/edri/access"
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

func (u *consoleUser) createsToken(node string) bool {
	_, answer := u.request(http.MethodPost, node+"/console/do/token.create", url.Values{"name": {"made"}, "once": {rand.Text()}})
	return strings.Contains(answer, access.TokenPrefix)
}

func TestAfterALogoutEveryNodeRefusesTheSavedSession(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	nodes := clusterOfThree(t)
	g := &gate{T: t, running: nodes[0].running, ctx: t.Context(), tokens: map[string]string{}}
	g.admin = g.as("")
	g.bind("ann", access.Admin)
	g.admin = g.as("ann")
	g.fine(g.admin.UnbindRole(g.ctx, access.Anonymous, access.Admin))

	other := g.logIn(g.URL(), g.tokens["ann"])
	for i, node := range nodes {
		user := g.logIn(node.URL(), g.tokens["ann"])
		saved := user.copied()
		if !saved.createsToken(nodes[(i+1)%3].URL()) {
			t.Fatal("a new session does not work at another node")
		}
		user.request(http.MethodPost, node.URL()+"/console/logout", nil)
		for _, at := range nodes {
			if _, page := saved.request(http.MethodGet, at.URL()+"/console/access", nil); !strings.Contains(page, "Your session has ended") || saved.createsToken(at.URL()) {
				t.Errorf("after a logout at node %d, the session works at %s", i, at.URL())
			}
		}
	}
	if _, err := g.admin.Access(g.ctx); err != nil || !other.createsToken(g.URL()) {
		t.Errorf("the logouts have ended the token or its other session: %v", err)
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
