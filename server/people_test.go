package server

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	_ "github.com/edri-io/edri/internal/base/uncached"
	"github.com/edri-io/edri/server/config"
)

// startProvider starts npm's oidc-provider, and returns its URL.
func startProvider(t *testing.T, callback string) (address string) {
	t.Helper()
	const installed = "../bin/.openid"
	if _, err := os.Stat(installed + "/node_modules"); err != nil {
		t.Skip("needs an OpenID provider: run make openid")
	}
	script := must[[]byte](t)(os.ReadFile("testdata/provider.mjs"))
	node := exec.CommandContext(t.Context(), "node", "--input-type=module", "--eval", string(script), callback)
	node.Dir, node.Stderr = installed, t.Output()
	must[io.WriteCloser](t)(node.StdinPipe()) // the provider exits when this process does
	output := must[io.ReadCloser](t)(node.StdoutPipe())
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = node.Wait() })
	must[int](t)(fmt.Fscanln(output, &address))
	return address
}

// consoleUser does what a browser and the console's script do.
type consoleUser struct {
	gate   *gate
	web    http.Client
	ticket string
}

// request follows redirects, and returns the last address and its page.
func (u *consoleUser) request(method, address string, form url.Values) (*url.URL, string) {
	t := u.gate.T
	t.Helper()
	r := must[*http.Request](t)(http.NewRequestWithContext(u.gate.ctx, method, address, strings.NewReader(form.Encode())))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Edri-Console-Ticket", u.ticket)
	response := must[*http.Response](t)(u.web.Do(r))
	defer response.Body.Close()
	return response.Request.URL, string(must[[]byte](t)(io.ReadAll(response.Body)))
}

// authorize fills in the provider's forms, and returns the code and its verifier.
func (g *gate) authorize(account string) (*consoleUser, url.Values) {
	g.Helper()
	u := &consoleUser{gate: g, web: http.Client{Jar: must[*cookiejar.Jar](g.T)(cookiejar.New(nil))}}
	_, answer := u.request(http.MethodPost, g.URL()+"/console/openid", nil)
	flow, _ := url.ParseQuery(answer)
	if !flow.Has("address") {
		g.Fatalf("the login does not begin: %s", answer)
	}
	at, _ := u.request(http.MethodGet, flow.Get("address"), nil)
	at, _ = u.request(http.MethodPost, at.String(), url.Values{"prompt": {"login"}, "login": {account}})
	at, page := u.request(http.MethodPost, at.String(), url.Values{"prompt": {"consent"}})
	if !at.Query().Has("code") {
		g.Fatalf("the login ends at %s: %s", at, page)
	}
	return u, url.Values{"code": {at.Query().Get("code")}, "verifier": {flow.Get("verifier")}}
}

func (u *consoleUser) sees(path string, texts ...string) {
	u.gate.Helper()
	_, page := u.request(http.MethodGet, u.gate.URL()+"/console/"+path, nil)
	for _, text := range texts {
		if !strings.Contains(html.UnescapeString(page), text) {
			u.gate.Errorf("the page %s lacks %q:\n%s", path, text, page)
		}
	}
}

func TestGroupsOfARealProviderGiveRolesUntilAPersonIsLockedOut(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cfg := single(t)
	cfg.Listen = freeAddress(t)
	callback := "http://" + cfg.Listen + "/console/callback"
	cfg.Login = config.Login{Issuer: startProvider(t, callback), Audience: "edri", Claim: "sub", GroupsClaim: "groups", Scopes: "profile,groups"}
	g := newGateOf(t, cfg)
	g.fine(g.admin.BindRole(g.ctx, "group/support", access.Admin), g.admin.BindRole(g.ctx, "oidc/1001", access.Writer))

	ann, code := g.authorize("1001")
	_, ann.ticket = ann.request(http.MethodPost, g.URL()+"/console/login", code)
	for _, account := range []string{"1002", "support"} {
		_, code := g.authorize(account)
		g.tokens[account] = must[string](t)(g.rights.login.Exchange(g.ctx, callback, code.Get("code"), code.Get("verifier")))
	}
	appendAs := func(account string) error {
		_, err := g.as(account).Append(g.ctx, "orders", event.ExpectAny, event.Event{Type: "placed", Source: "/shop"})
		return err
	}
	g.fine(appendAs("1002"), appendAs("1002"))
	ann.sees("access", `oidc/1001 "Ann Example"`, "Bob Example", "the roles of group/support")
	codeIs(t, "an account with borrowed names", appendAs("support"), event.CodeDenied)
	if id, err := g.as("support").Identity(g.ctx); err != nil || id.Person.Name != "1001" || len(id.Person.Groups) != 1 {
		t.Errorf("a person without a role is %+v, %v", id, err)
	}

	g.fine(g.admin.LockPerson(g.ctx, "oidc/1002"))
	if err := appendAs("1002"); event.CodeOf(err) != event.CodeDenied || !strings.Contains(err.Error(), "is locked out") {
		t.Errorf("a locked person appends: %v", err)
	}
	ann.sees("access", "oidc/1002", "locked out")
	g.fine(g.admin.UnlockPerson(g.ctx, "oidc/1002"), appendAs("1002"))
	g.fine(g.admin.UnbindRole(g.ctx, "group/support", access.Admin))
	codeIs(t, "after the group has lost its role", appendAs("1002"), event.CodeDenied)

	g.wantAudit("oidc/1001", `edri.token.login {"via":"oidc","groups":["staff","support"]}`, `edri.token.login {"via":"console"}`)
	g.wantAudit("oidc/1002", `edri.token.login {"via":"oidc","groups":["support"]}`)
	g.wantAudit("oidc/support")
}
