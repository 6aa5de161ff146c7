package browser

import (
	"bufio"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/nginx"
)

// issuer is an OpenID issuer that lets Ann in without a question. It checks PKCE and the client's secret.
type issuer struct {
	*httptest.Server
	key     *ecdsa.PrivateKey
	flows   sync.Map // by code: the parameters of its login
	logins  atomic.Int64
	refuses atomic.Bool
}

func startIssuer(t *testing.T) *issuer {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	i := &issuer{key: key}
	i.Server = httptest.NewServer(i)
	t.Cleanup(i.Close)
	return i
}

func (i *issuer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	encode, self := base64.RawURLEncoding.EncodeToString, "http://"+r.Host
	w.Header().Set("Content-Type", "application/json")
	switch r.URL.Path {
	case "/.well-known/openid-configuration":
		fmt.Fprintf(w, `{"issuer":%q,"jwks_uri":"%[1]s/keys","authorization_endpoint":"%[1]s/ask","token_endpoint":"%[1]s/token"}`, self)
	case "/keys":
		point, _ := i.key.PublicKey.Bytes() // the key is valid
		fmt.Fprintf(w, `{"keys":[{"kty":"EC","crv":"P-256","kid":"1","x":%q,"y":%q}]}`, encode(point[1:33]), encode(point[33:]))
	case "/ask":
		flow, code := r.URL.Query(), rand.Text()
		answer := url.Values{"state": flow["state"], "code": {code}}
		if i.flows.Store(code, flow); i.refuses.Load() {
			answer = url.Values{"state": flow["state"], "error": {"access_denied"}, "error_description": {hostileName}}
		}
		http.Redirect(w, r, flow.Get("redirect_uri")+"?"+answer.Encode(), http.StatusFound)
	case "/token":
		stored, _ := i.flows.LoadAndDelete(r.FormValue("code"))
		flow, _ := stored.(url.Values)
		challenge := sha256.Sum256([]byte(r.FormValue("code_verifier")))
		id, secret, _ := r.BasicAuth()
		if flow.Get("code_challenge") != encode(challenge[:]) || flow.Get("redirect_uri") != r.FormValue("redirect_uri") ||
			flow.Get("scope") != "openid" || flow.Get("client_id") != "edri" || id != "edri" || secret != "sesame" {
			http.Error(w, `{"error":"invalid_grant"}`, http.StatusBadRequest)
			return
		}
		lifetime := time.Hour
		if i.logins.Add(1) == 1 {
			lifetime = 10 * time.Second
		}
		// The groups make the token larger than a cookie.
		claims := fmt.Sprintf(`{"iss":%q,"aud":"edri","sub":"ann","exp":%d,"groups":%q}`, self, time.Now().Add(lifetime).Unix(), strings.Repeat("g", 5000))
		text := encode([]byte(`{"alg":"ES256","kid":"1"}`)) + "." + encode([]byte(claims))
		hash := sha256.Sum256([]byte(text))
		a, b, _ := ecdsa.Sign(rand.Reader, i.key, hash[:]) // the key is valid
		fmt.Fprintf(w, `{"access_token":"unused","token_type":"Bearer","id_token":"%s.%s"}`, text, encode(append(a.FillBytes(make([]byte, 32)), b.FillBytes(make([]byte, 32))...)))
	}
}

// securedCluster is a node with TLS, which serves nobody without credentials.
type securedCluster struct {
	consoleCluster
	url, admin string // admin is a folder of certificates
	issuer     *issuer
}

func startSecuredCluster(t *testing.T) *securedCluster {
	t.Helper()
	dir := t.TempDir()
	c := &securedCluster{admin: filepath.Join(dir, "certs/admin"), issuer: startIssuer(t)}
	must(t, program("edri", "certs", "create", "--out", filepath.Join(dir, "certs"), "n1=127.0.0.1").Run())
	must(t, os.Mkdir(filepath.Join(dir, "secrets"), 0o700))
	must(t, os.WriteFile(filepath.Join(dir, "secrets/console"), []byte("sesame\n"), 0o600))
	certs, err := client.TLSFolder(c.admin)
	must(t, err)
	c.nodes, err = cluster.Start(t.Context(), cluster.Config{Dir: dir, Binaries: programs, Nodes: 1, Args: []string{
		"--tls", filepath.Join(dir, "certs/n1"), "--secrets", filepath.Join(dir, "secrets"),
		"--oidc-issuer", c.issuer.URL, "--oidc-audience", "edri", "--oidc-secret", "console",
	}})
	must(t, err)
	t.Cleanup(func() { _ = c.nodes.Close() })
	c.nodes.Nodes()[0].TLS = certs
	must(t, c.nodes.WaitReady(t.Context()))
	c.url = c.nodes.URLs()[0]
	c.client, err = client.New(client.Config{Servers: c.nodes.URLs(), TLS: certs, GiveUpAfter: time.Minute})
	must(t, err)
	t.Cleanup(func() { _ = c.client.Close() })
	return c
}

func (c *securedCluster) newToken(t *testing.T, name, role string) string {
	t.Helper()
	token, err := c.client.CreateToken(t.Context(), name, time.Time{})
	must(t, err)
	must(t, c.client.BindRole(t.Context(), "token/"+name, role))
	return token
}

func (tab *consoleTab) login(token string) {
	tab.t.Helper()
	tab.fill("[data-token]", "token", token)
	tab.click("[data-token] button")
}

func TestConsoleKeepsOthersOut(t *testing.T) {
	t.Parallel()
	tab := openConsole(t, "")
	c := startSecuredCluster(t)
	c.append(t, "order/1", "secret.type", "{}")
	for _, part := range []struct {
		name string
		run  func(*testing.T, *securedCluster, *consoleTab)
	}{{"token", useToken}, {"OpenID", useOpenID}, {"edri console", useCommand}, {"behind nginx", useProxy}} {
		t.Run(part.name, func(t *testing.T) {
			defer tab.in(t)()
			part.run(t, c, tab)
			tab.checkFaults()
		})
	}
}

func useToken(t *testing.T, c *securedCluster, tab *consoleTab) {
	tab.serve(c.url)
	tab.open("events?stream=order/1")
	tab.login("edri_wrong")
	tab.awaitText(".problem", "unknown or has expired")
	tab.checkClean("login")
	tab.login(c.newToken(t, "bob", "writer"))
	tab.awaitText(".events tbody", "secret.type") // the address that a colleague has sent
	tab.open("events")
	tab.awaitText(".user", "token/bob")
	if got := tab.download(); !strings.Contains(got, "secret.type") {
		t.Errorf("the download has %q", got)
	}
	if got := tab.act("events.append", "stream", "notes", "type", "noted"); c.read(t, client.Query{Stream: "notes"})[0].Actor != "token/bob" {
		t.Errorf("the event is not Bob's: %s", got)
	}
	if got := tab.ask(`fetch("/console/../v1/events").then(r => r.status + document.cookie)`); got != "401" {
		t.Errorf("the API and the script's cookies give %q, want 401 and nothing", got)
	}
	visitNeighbour(t, c, tab, httptest.NewTLSServer)

	tab.open("events")
	tab.click("[data-action='events.append']")
	tab.fill("#dialog", "stream", "late", "type", "too.late")
	list, err := c.client.Access(t.Context())
	must(t, err)
	must(t, c.client.DeleteToken(t.Context(), list.Tokens[slices.IndexFunc(list.Tokens, func(t client.TokenInfo) bool { return t.Name == "bob" })]))
	if got := tab.confirm(); !strings.Contains(got, "Nothing was changed") || len(c.read(t, client.Query{Stream: "late"})) != 0 {
		t.Errorf("after the session's end, the dialog says %q", got)
	}
	tab.awaitText("h1", "Your session has ended")
	tab.click("#dialog [data-close]")
	tab.checkClean("session-ended")

	tab.login(c.newToken(t, "olga", "operator"))
	tab.awaitText(".user", "token/olga")
	tab.visit("")
	tab.checkClean("operator")
	tab.visit("event?position=1")
	tab.checkClean("no-right")
	works := saveSession(t, tab)
	if !works() {
		t.Error("the saved session does not work before the logout")
	}
	tab.click("[data-logout]")
	tab.awaitText("h1", "Log in")
	if works() {
		t.Error("the saved session works after the logout")
	}
}

// saveSession copies both halves of a tab's session. The result reports whether the copy shows a page.
func saveSession(t *testing.T, tab *consoleTab) (works func() bool) {
	cookies := make(chan string, 1)
	neighbour := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/console/" {
			cookies <- r.Header.Get("Cookie")
		}
	}))
	defer neighbour.Close()
	other := openConsole(t, neighbour.URL, tab)
	other.do(chromedp.Navigate(other.base))
	header := http.Header{"Cookie": {<-cookies}, "Edri-Console-Ticket": {tab.ask(`localStorage["edri-ticket"]`)}}
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	return func() bool {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, tab.base, nil)
		must(t, err)
		r.Header = header
		answer, err := web.Do(r)
		must(t, err)
		must(t, answer.Body.Close())
		return answer.StatusCode == http.StatusOK
	}
}

// visitNeighbour opens a page of another program on the console's host. The page and its program try to use the session.
func visitNeighbour(t *testing.T, c *securedCluster, tab *consoleTab, start func(http.Handler) *httptest.Server) {
	var stolen atomic.Value
	neighbour := start(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/console/" {
			stolen.Store(r.Header.Get("Cookie"))
		}
		fmt.Fprintf(w, `<!doctype html><iframe src="%sevents" onload="window.framed = true"></iframe>`, tab.base)
	}))
	defer neighbour.Close()
	other := openConsole(t, neighbour.URL, tab)
	other.do(chromedp.Navigate(other.base))
	other.await("window.framed")
	form := url.Values{"stream": {"forged"}, "type": {"forged"}, "once": {"1"}}.Encode()
	if got := other.ask(`Promise.all([
		fetch(` + quoted(tab.base+"events") + `, {credentials: "include"}).then(r => r.text(), () => "refused"),
		fetch(` + quoted(tab.base+"do/events.append") + `, {method: "POST", mode: "no-cors", credentials: "include", body: new URLSearchParams(` + quoted(form) + `)}).then(() => "", () => ""),
		localStorage.length])`); got != "refused,,0" {
		t.Errorf("the other page gets %.300q", got)
	}
	other.mu.Lock()
	if !slices.ContainsFunc(other.faults, func(f string) bool { return strings.Contains(f, "frame-ancestors") }) {
		t.Errorf("the browser did not refuse the frame: %q", other.faults)
	}
	other.mu.Unlock()

	cookie, _ := stolen.Load().(string)
	if !strings.Contains(cookie, "edri-console-") {
		t.Fatalf("the browser gave the other port no cookie, so this test shows nothing: %q", cookie)
	}
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	for _, request := range [][2]string{{"GET", "events"}, {"GET", "download/events"}, {"GET", "../v1/events"}, {"POST", "do/events.append"}} {
		r, err := http.NewRequestWithContext(t.Context(), request[0], tab.base+request[1], strings.NewReader(form))
		must(t, err)
		r.Header.Set("Cookie", cookie)
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		answer, err := web.Do(r)
		must(t, err)
		body, err := io.ReadAll(answer.Body)
		if must(t, errors.Join(err, answer.Body.Close())); strings.Contains(string(body), "secret.type") {
			t.Errorf("the cookie alone reads %s", request[1])
		}
	}
	if forged := c.read(t, client.Query{Stream: "forged"}); len(forged) > 0 {
		t.Errorf("the other program has appended %+v", forged)
	}
}

func useOpenID(t *testing.T, c *securedCluster, tab *consoleTab) {
	tab.serve(c.url)
	tab.allow(c.issuer.URL)
	tab.open("callback?code=planted&state=guessed")
	tab.awaitText(".problem", "did not begin in this tab")
	c.issuer.refuses.Store(true)
	tab.open("events?stream=order/1")
	tab.click("[data-openid]")
	tab.awaitText(".problem", "The issuer says: \"'><img")
	c.issuer.refuses.Store(false)
	tab.click("[data-openid]")
	tab.awaitText(".problem", "edri roles bind oidc/ann")
	must(t, c.client.BindRole(t.Context(), "oidc/ann", "reader"))
	tab.awaitText(".events tbody", "secret.type")
	awaitWithin(t, time.Minute, "the page logs in again when its token has expired", func() bool { return c.issuer.logins.Load() == 2 })
	c.append(t, "order/1", "after.renewal", "{}")
	tab.awaitText(".events tbody", "after.renewal")
	tab.awaitText(".user", "oidc/ann")
	tab.await(`location.search === "?stream=order/1" && !` + find("[data-action]"))
	tab.click("[data-logout]")
	tab.awaitText("h1", "Log in")
}

// useCommand runs 'edri console' with a browser program that only notes its address.
func useCommand(t *testing.T, c *securedCluster, tab *consoleTab) {
	dir := t.TempDir()
	syscall.ForkLock.RLock() // a file cannot be run while a child has it open for writing
	err := os.WriteFile(dir+"/browser", []byte("#!/bin/sh\necho \"$1\" >"+dir+"/opened\n"), 0o700)
	syscall.ForkLock.RUnlock()
	must(t, err)
	command := program("edri", "console", "--server", c.url, "--tls", c.admin)
	command.Env = append(os.Environ(), "BROWSER="+dir+"/browser")
	output, err := command.StdoutPipe()
	must(t, err)
	run(t, command)
	line, err := bufio.NewReader(output).ReadString('\n')
	must(t, err)
	await(t, "the browser is started", func() bool {
		opened, _ := os.ReadFile(dir + "/opened")
		return "console is at "+string(opened) == line
	})
	server, path, _ := strings.Cut(strings.TrimSpace(strings.TrimPrefix(line, "console is at ")), "/console/")
	tab.serve(server)
	tab.open(path)
	tab.awaitText(".user", "client/admin")
	tab.await(`location.hash === ""`)
	tab.open("events")
	tab.awaitText(".events tbody", "secret.type")
	visitNeighbour(t, c, tab, httptest.NewServer)

	second := openConsole(t, server)
	second.open(path)
	second.awaitText(".problem", "only the browser that opened")
	second.checkClean("second-browser")

	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, tab.base, nil)
	must(t, err)
	r.Host, r.Header = "rebound.example", http.Header{"Sec-Fetch-Site": {"same-origin"}}
	answer, err := http.DefaultClient.Do(r)
	must(t, err)
	if must(t, answer.Body.Close()); answer.StatusCode != http.StatusForbidden {
		t.Errorf("another site's name gets %s", answer.Status)
	}
}

func useProxy(t *testing.T, c *securedCluster, tab *consoleTab) {
	tab.serve(nginx.Proxy(t, c.url))
	tab.do(chromedp.Navigate(strings.TrimSuffix(tab.base, "console/")))
	tab.login(c.newToken(t, "paul", "writer"))
	tab.awaitText("h1", "The cluster takes writes.")
	tab.visit("events")
	if got := tab.act("events.append", "stream", "notes", "type", "proxied"); !strings.Contains(got, "Appended") {
		t.Errorf("the action says %q", got)
	}
	must(t, c.nodes.KillAll())
	tab.awaitText("#connection", "The connection is lost") // nginx answers 502
	must(t, c.nodes.StartAll(t.Context()))
	c.append(t, "notes", "after.restart", "{}")
	tab.awaitText(".events tbody", "after.restart") // in the same session
}
