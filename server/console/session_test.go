package console_test

import (
	"context"
	"crypto/rand"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/console"
)

const ticketHeader = "Edri-Console-Ticket"

// login sends a login form. If it succeeds, later requests have the cookie and the ticket.
func (h *harness) login(pairs ...string) (reply, []*http.Cookie) {
	r := h.send(http.MethodPost, "login", formOf(pairs...))
	cookies := (&http.Response{Header: r.Header}).Cookies()
	if r.Status == http.StatusOK {
		cookies = slices.DeleteFunc(cookies, func(c *http.Cookie) bool { return c.MaxAge < 0 }) // of an earlier session
		h.header.Set("Cookie", cookies[0].Name+"="+cookies[0].Value)
		h.header.Set(ticketHeader, r.Body)
	}
	return r, cookies
}

// needsBothHalves tries a session's cookie without its ticket, as a program on another port could, and the reverse.
func (h *harness) needsBothHalves() {
	h.t.Helper()
	whole := h.header
	defer func() { h.header = whole }()
	h.expect(h.get("events"), http.StatusOK, "secret.type")
	h.expect(h.send(http.MethodPost, "command/streams.purge", formOf("stream", "s")), http.StatusOK, "edri streams purge s")
	for _, half := range []http.Header{
		{}, {"Cookie": whole["Cookie"]}, {"Cookie": whole["Cookie"], ticketHeader: {"none"}}, {ticketHeader: whole[ticketHeader]},
		{"Cookie": {whole.Get("Cookie") + "AAAA"}, ticketHeader: whole[ticketHeader]},
	} {
		h.header = half
		for _, path := range []string{"", "events", "event?position=1", "download/events", "do/streams.purge?stream=secret"} {
			if r := h.get(path); strings.Contains(r.Body, "secret") {
				h.t.Errorf("%v reads %s", half, path)
			}
		}
		for _, path := range []string{"do/events.append", "command/events.append"} { // refused before the form is read
			h.expect(h.send(http.MethodPost, path, formOf("data", strings.Repeat("x", 5<<20))), http.StatusUnauthorized)
		}
	}
}

func TestAPrivateConsoleAdmitsOneBrowser(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.append("secret", "secret.type", "{}")
	private := console.New(console.Config{Client: h.client, Private: true})
	h.handler = private
	_, code, _ := strings.Cut(private.Invitation(), "#code=")
	h.expect(h.get("?code="+code), http.StatusUnauthorized, "belongs to another browser")
	for _, try := range []struct {
		code   string
		status int
	}{{"", 401}, {code[1:], 401}, {code, 200}, {code, 401}} {
		r, _ := h.login("code", try.code)
		h.expect(r, try.status)
	}
	h.needsBothHalves()
}

// sessions has the secrets by id.
type sessions map[[32]byte]string

func (s sessions) Begin(_ context.Context, id [32]byte, _ string) (string, error) {
	s[id] = rand.Text()
	return s[id], nil
}

func (s sessions) Secret(_ context.Context, id [32]byte) (string, error) {
	if s[id] == "" {
		return "", event.Errorf(event.CodeUnauthenticated, "ended")
	}
	return s[id], nil
}

func (s sessions) End(_ context.Context, id [32]byte) error {
	delete(s, id)
	return nil
}

func TestASessionEndsWithItsLogoutOrItsToken(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.append("secret", "secret.type", "{}")
	token := h.token("writer")
	nodes := console.Config{Connect: h.newClient, Sessions: sessions{}}
	h.handler = console.New(nodes)
	h.expect(h.get("events"), http.StatusUnauthorized, "Log in with a token")
	for _, wrong := range []string{"edri_wrong", "two words", "ü"} {
		r, _ := h.login("token", wrong)
		h.expect(r, http.StatusUnauthorized, "does not accept")
	}
	r, cookies := h.login("token", " "+token+"\n")
	h.expect(r, http.StatusOK)
	if c := cookies[0]; !c.HttpOnly || c.Secure || c.SameSite != http.SameSiteLaxMode || c.Path != "/console/" || strings.Contains(c.Value+r.Body, token) {
		t.Errorf("got the cookie %v", c)
	}
	h.needsBothHalves()
	h.handler = console.New(nodes) // another node, or a restart
	h.expect(h.get("events"), http.StatusOK, "token/writer")
	if gone := (&http.Response{Header: h.send(http.MethodPost, "logout", nil).Header}).Cookies(); len(gone) != 1 || gone[0].Name != cookies[0].Name || gone[0].MaxAge >= 0 {
		t.Errorf("logging out sets %v", gone)
	}
	h.expect(h.get("events"), http.StatusUnauthorized, "Your session has ended")
	h.handler = console.New(console.Config{Connect: h.newClient}) // without the secret, both halves do not reveal the token
	h.expect(h.get("events"), http.StatusUnauthorized)

	h.handler = console.New(nodes)
	h.login("token", token)
	h.expect(h.get("events"), http.StatusOK, "token/writer")
	list, err := h.client.Access(t.Context())
	h.must(err)
	h.must(h.client.DeleteToken(t.Context(), list.Tokens[slices.IndexFunc(list.Tokens, func(t client.TokenInfo) bool { return t.Name == "writer" })]))
	h.expect(h.get("events"), http.StatusUnauthorized, "Your session has ended")
	h.expect(h.do("events.append", "stream", "s", "type", "t"), http.StatusUnauthorized, "Nothing was changed")
}

// longIssuer gives tokens that no cookie could hold.
type longIssuer struct{}

func (longIssuer) LoginURL(context.Context, string, string, string) (string, error) { return "", nil }

func (longIssuer) Exchange(_ context.Context, _, code, _ string) (string, error) {
	return strings.Repeat("x", len(code)*1000), nil
}

func TestOffLoopbackALoginNeedsHTTPSAndLongTokensFit(t *testing.T) {
	t.Parallel()
	h := open(t)
	var seen string
	h.handler = console.New(console.Config{Issuer: longIssuer{}, Connect: func(token string) (*client.Client, error) {
		seen = token
		return h.newClient("")
	}})
	h.header.Set("Sec-Fetch-Site", "same-origin") // behind a proxy that changes the host
	h.header.Set("Origin", "http://edri.example")
	r, _ := h.login("code", "1")
	h.expect(r, http.StatusBadRequest, "needs https")
	h.header.Set("Origin", "https://edri.example")
	r, _ = h.login("code", "1") // as from a link that ends with #code=1
	h.expect(r, http.StatusUnauthorized, "did not begin in this tab")
	r, _ = h.login("code", strings.Repeat("1", 40), "verifier", "v")
	h.expect(r, http.StatusBadRequest, "40000 is more than")
	_, cookies := h.login("code", "123456789", "verifier", "v")
	if len(cookies) != 1 || !cookies[0].Secure || len(cookies[0].String()) > 200 {
		t.Errorf("got the cookies %.200v", cookies)
	}
	seen = ""
	if h.get(""); len(seen) != 9000 {
		t.Errorf("the session's token has %d bytes, want 9000", len(seen))
	}
}

func TestOtherPagesCannotActOrFrame(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	for _, from := range []http.Header{{"Sec-Fetch-Site": {"cross-site"}}, {"Sec-Fetch-Site": {"same-site"}}, {"Origin": {"http://127.0.0.1:8080"}}} {
		h.header = from
		h.expect(h.do("events.append", "stream", "s", "type", "t"), http.StatusForbidden)
		h.expect(h.send(http.MethodPost, "login", nil), http.StatusForbidden)
	}
	page := h.get("events")
	h.expect(page, http.StatusOK, "No events yet")
	policy := page.Header.Get("Content-Security-Policy")
	if !strings.Contains(policy, "frame-ancestors 'none'") || !strings.Contains(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") ||
		page.Header.Get("Referrer-Policy") != "no-referrer" || page.Header.Get("Cache-Control") != "no-store" {
		t.Errorf("got the headers %v", page.Header)
	}
}
