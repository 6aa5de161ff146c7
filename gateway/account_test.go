package gateway_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
)

// cheapHash is the hash of "lètmein now", with few iterations.
const cheapHash = "pbkdf2_sha256$1000$seasalt$5YiHwF1rNiJ4xu4PaMv7Ug593iwwyqua8DKgA0GELbE="

const accountSite = `
accounts: {bucket: people, session: 2d}
docs: true
error_pages: {404: who.html, 405: who.html}
routes:
  GET /: {page: who.html, with: {all: keys people/users/}}
  GET /open: {page: who.html, with: {all: keys people/users/}, open: true}
  GET /files/{path...}: {page: who.html}
  GET /api: {with: {all: keys people/users/}}
  GET /login: {page: form.html, open: true}
  POST /login: {account: login, then: /, message: "Hello {name}{password}", open: true}
  POST /signup: {account: signup, form: /login, then: /, open: true}
  POST /invite: {account: signup}
  POST /password: {account: password}
  POST /logout: {account: logout, then: /login}
  POST /notes: {notify: noted, stream: "notes/{by}", from: {by: user}}
`

func TestAccounts(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	files := map[string]string{
		"site.yaml":       accountSite,
		"pages/who.html":  `<{{.User}} {{.User.role}}>{{.Message}}`,
		"pages/form.html": `{{.Values}} {{.Errors}} {{.Problem}}`,
	}
	s := openSite(t, gateway.Options{TrustedProxies: "127.0.0.1"}, files)
	s.dir = siteOf(t, files)
	s.do(t, "GET", "/", "", "Cookie", "edri-session-people=ann:A").want(t, 401) // without a bucket
	s.do(t, "POST", "/login", "name=no+name&password=x").want(t, 422)           // which creates it
	for name, test := range map[string]func(*testing.T, *shop){
		"from sign-up to a new password": signUpAndChange,
		"wrong forms":                    wrongAccountForms,
		"strangers":                      strangers,
		"sessions end":                   sessionsEnd,
		"sessions expire":                sessionsExpire,
		"cookies":                        sessionCookies,
		"the next page":                  nextPage,
		"guesses":                        guesses,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, s)
		})
	}
}

// addUser imports an account, as an operator would.
func (s *shop) addUser(t *testing.T, name, fields string) {
	t.Helper()
	for key, value := range map[string]string{"users/" + name: fields, "passwords/" + name: cheapHash + "\n"} {
		if _, err := s.cluster.Bucket("people").Put(t.Context(), key, []byte(value), client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
	}
}

func loginOf(name string) string {
	return url.Values{"name": {name}, "password": {"lètmein now"}}.Encode()
}

// logIn returns the headers of a browser with a new session.
func (s *shop) logIn(t *testing.T, name string, headers ...string) []string {
	t.Helper()
	a := s.do(t, "POST", "/login", loginOf(name), headers...)
	a.want(t, 303)
	return a.withCookies()
}

func (s *shop) wantUser(t *testing.T, headers []string, want string) {
	t.Helper()
	s.do(t, "GET", "/open", "", headers...).want(t, 200, "&lt;"+want+" ")
}

func signUpAndChange(t *testing.T, s *shop) {
	const form = "name=+Eve@Example.com&password=first+secret&confirm=first+secret&Idempotency-Key=0123456789abcdef"
	first, second := s.do(t, "POST", "/signup", form, browser...), s.do(t, "POST", "/signup", form, browser...) // a double click
	s.wantUser(t, first.withCookies(), "eve@example.com")
	s.wantUser(t, second.withCookies(), "eve@example.com")
	s.do(t, "POST", "/password", "old=wrong&password=other+secret", first.withCookies()[:2]...).want(t, 422, `"/old is wrong"`)
	changed := s.do(t, "POST", "/password", `{"old":"first secret","password":"other secret"}`, first.withCookies()...)
	changed.want(t, 204)
	s.wantUser(t, first.withCookies(), "")
	s.wantUser(t, second.withCookies(), "")
	s.wantUser(t, changed.withCookies(), "eve@example.com")
	s.do(t, "POST", "/login", "name=eve@example.com&password=other+secret").want(t, 303)
	invited := s.do(t, "POST", "/invite", "name=guest&password=guest+secret", changed.withCookies()...)
	if invited.want(t, 204); invited.withCookies()[1] != "" {
		t.Errorf("an invitation set the cookies %s", invited.withCookies()[1])
	}
	s.wantUser(t, changed.withCookies(), "eve@example.com")

	_, token, _ := strings.Cut(changed.withCookies()[1], ":")
	hashes := 0
	for e, err := range s.cluster.Read(t.Context(), client.Query{Consistency: client.Linearizable}) {
		if text := fmt.Sprintf("%s %s %v", e.Subject, e.Data, e.Extensions); err != nil || strings.Contains(text, " secret") || strings.Contains(text, token) {
			t.Errorf("the history has %s, %v", text, err)
		}
		hashes += strings.Count(string(e.Data), "pbkdf2_sha256$600000$")
	}
	if hashes != 3 {
		t.Errorf("the history has %d new hashes, want 3", hashes)
	}
}

func wrongAccountForms(t *testing.T, s *shop) {
	s.addUser(t, "taken", "{}")
	for request, want := range map[string]string{
		"/signup name=a/b&password=hidden&confirm=hidden2":  "map[confirm:must be the same as the password name:must look like",
		"/signup name=%D0%B0nn&password=hidden+too":         "name:must look like",
		"/signup name=&password=hidden":                     "map[name:must not be empty password:must have at least 8 characters]",
		"/signup name=new&password=hidden+too&role=admin":   "role:is unknown",
		"/signup name=Taken&password=hidden+too":            "map[name:Taken] map[name:is taken]",
		"/login name=taken&password=hidden":                 "map[name:taken] map[password:does not belong to this name]",
		"/login name=nobody&password=hidden":                "map[name:nobody] map[password:does not belong to this name]",
		"/login name=taken&password=":                       "password:must not be empty",
		"/login name=taken&password=hidden&password=hidden": "password:is given twice",
		"/login?password=l%C3%A8tmein+now name=taken":       "map[name:taken] map[password:is missing]",
	} {
		path, form, _ := strings.Cut(request, " ")
		a := s.do(t, "POST", path, form, browser...)
		if a.want(t, 422, want); strings.Contains(a.text, "hidden") || len(a.Cookies()) > 0 {
			t.Errorf("%s: got the cookies %v and %s", request, a.Cookies(), a.text)
		}
	}
	s.do(t, "POST", "/login", `{"name":["taken"],"password":7}`).want(t, 422)
	s.logIn(t, "taken") // the sign-up has not replaced the password
}

func strangers(t *testing.T, s *shop) {
	s.addUser(t, "ann", `{"role":"staff","user":"bob"}`)
	s.addUser(t, "bob", "{}")
	ann, bob := s.logIn(t, "ann"), s.logIn(t, "bob")
	for range 2 { // and from the cache
		s.do(t, "GET", "/", "", ann...).want(t, 200, "ann staff>")
		s.do(t, "GET", "/", "", bob...).want(t, 200, "bob >")
		s.wantUser(t, ann, "ann")
		s.wantUser(t, browser, "")
	}
	s.do(t, "GET", "/", "", ann...).wantHeader(t, "Cache-Control", "no-store")
	s.do(t, "GET", "/api", "", ann...).wantHeader(t, "Cache-Control", "no-store")
	s.do(t, "GET", "/none", "", ann...).want(t, 404, "ann staff>")
	s.do(t, "GET", "/notes", "", ann...).want(t, 405, "ann staff>")
	s.do(t, "GET", "/_edri/openapi.json", "", ann...).want(t, 200, `"summary":"account.login"`, `"in":"cookie"`)
	s.do(t, "GET", "/files/a?b=c", "", browser...).wantHeader(t, "Location", "/login?next=%2Ffiles%2Fa%3Fb%3Dc")
	s.do(t, "POST", "/notes", "a=b").want(t, 401)
	for _, token := range []string{strings.Replace(bob[1], "=bob:", "=ann:", 1), "edri-session-people=ann:", "edri-session-people=ann", "edri-session-people=../ann:x"} {
		s.do(t, "GET", "/", "", "Cookie", token).want(t, 401)
	}
	s.do(t, "POST", "/notes", "by=ann", bob...).want(t, 422)
	for _, path := range []string{"/notes", "/logout", "/login", "/signup", "/password"} {
		s.do(t, "POST", path, loginOf("bob"), append(ann, "Sec-Fetch-Site", "same-site")...).want(t, 403)
		s.do(t, "POST", path, loginOf("bob"), append(ann, "Origin", "http://other.example")...).want(t, 403)
	}
	s.wantUser(t, ann, "ann")
}

func sessionsEnd(t *testing.T, s *shop) {
	s.addUser(t, "cat", "{}")
	twin := s.twin(t)
	home, office := s.logIn(t, "cat"), s.logIn(t, "cat")
	twin.wantUser(t, home, "cat")
	out := s.do(t, "POST", "/logout", "", home...)
	out.wantHeader(t, "Set-Cookie", "edri-session-people=; Path=/; Max-Age=0")
	twin.wantUser(t, home, "")
	twin.wantUser(t, office, "cat")

	// A login never adopts the token that the browser brings, and ends its session.
	again := s.logIn(t, "cat", office[:2]...)
	s.wantUser(t, office, "")
	planted := []string{"Cookie", "edri-session-people=cat:PLANTED"}
	s.logIn(t, "cat", planted...)
	s.wantUser(t, planted, "")

	for _, key := range []string{"passwords/cat", "users/cat"} {
		s.wantUser(t, again, "cat")
		if _, err := s.cluster.Bucket("people").Delete(t.Context(), key, client.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
		s.wantUser(t, again, "")
		s.do(t, "POST", "/login", loginOf("cat")).want(t, 422)
		s.addUser(t, "cat", "{}")
	}
}

func TestTheNameOfADeletedAccountStaysTaken(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := openSite(t, gateway.Options{}, map[string]string{"site.yaml": accountSite, "pages/who.html": "who", "pages/form.html": "form"})
	s.do(t, "POST", "/signup", loginOf("left")).want(t, 303)
	s.addUser(t, "imported", "{}")
	s.logIn(t, "imported")
	s.addUser(t, "idle", "{}")
	remove := func(keys ...string) {
		for _, key := range keys {
			if _, err := s.cluster.Bucket("people").Delete(t.Context(), key, client.DeleteOptions{}); err != nil {
				t.Fatal(err)
			}
		}
	}
	remove("users/left", "passwords/left", "users/imported", "passwords/imported", "users/idle")
	for _, name := range []string{"left", "imported", "idle"} {
		s.do(t, "POST", "/signup", "name="+name+"&password=a+stranger").want(t, 422, "is taken")
	}
	remove("names/left")
	s.do(t, "POST", "/signup", "name=left&password=a+stranger").want(t, 303)
}

func sessionsExpire(t *testing.T, s *shop) {
	s.addUser(t, "dan", "{}")
	s.logIn(t, "dan")
	page, err := s.cluster.Bucket("people").Page(t.Context(), "sessions/dan/", "", 0, client.KeyReadOptions{})
	if err != nil || len(page.Keys) != 1 || page.Keys[0].Expires.Sub(page.Keys[0].Stamp).Round(time.Hour) != 48*time.Hour {
		t.Errorf("the sessions are %+v, %v", page.Keys, err)
	}
	brief := s.beside(t, "accounts: {bucket: people, session: 50ms}\nroutes: {POST /login: {account: login, then: /, open: true}}").logIn(t, "dan")
	for deadline := time.Now().Add(3 * time.Minute); s.do(t, "GET", "/", "", brief...).StatusCode != 303; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the session has not expired")
		}
	}
}

func sessionCookies(t *testing.T, s *shop) {
	s.addUser(t, "fay", "{}")
	plain := s.do(t, "POST", "/login", loginOf("FAY"), browser...)
	plain.wantHeader(t, "Set-Cookie", "; Path=/; Max-Age=172800; HttpOnly; SameSite=Lax")
	plain.wantHeader(t, "Cache-Control", "no-store")
	if a := s.do(t, "GET", "/", "", plain.withCookies()...); !strings.HasSuffix(a.text, ">Hello fay") {
		t.Errorf("the page after the login is %s", a.text)
	}
	for _, https := range [][]string{{"X-Forwarded-Proto", "https"}, {"Origin", "https://site.example", "Sec-Fetch-Site", "same-origin"}} {
		a := s.do(t, "POST", "/login", loginOf("fay"), https...)
		a.wantHeader(t, "Set-Cookie", "__Host-edri-session-people=fay:")
		a.wantHeader(t, "Set-Cookie", "; HttpOnly; Secure; SameSite=Lax")
		s.wantUser(t, a.withCookies(), "fay")
		s.wantUser(t, append(plain.withCookies(), https...), "") // a subdomain could have set that cookie
	}
}

func nextPage(t *testing.T, s *shop) {
	s.addUser(t, "gus", "{}")
	for next, want := range map[string]string{
		"/files/a%20b?c=//d": "/desk/files/a%20b?c=//d", "/none": "/desk/", "": "/desk/", "files/a": "/desk/",
		"https://other.example/": "/desk/", "//other.example/": "/desk/", `/\other.example`: "/desk/", "///files/a": "/desk/",
		"/%5Cother.example": "/desk/", "////other.example": "/desk/",
		"/\t/other.example": "/desk/", "/files/../../other": "/desk/", "/%2Ffiles/a": "/desk/", "javascript:alert(1)": "/desk/",
	} {
		a := s.do(t, "POST", "/login?next="+url.QueryEscape(next), loginOf("gus"), "X-Forwarded-Prefix", "/desk")
		if got := a.Header.Get("Location"); got != want {
			t.Errorf("next %q leads to %q, want %q", next, got, want)
		}
	}
}

func guesses(t *testing.T, s *shop) {
	s.addUser(t, "hal", "{}")
	for range 10 {
		s.do(t, "POST", "/login", "name=hal&password=guess", "X-Forwarded-For", "192.0.2.1").want(t, 422)
	}
	a := s.do(t, "POST", "/login", loginOf("hal"), "X-Forwarded-For", "192.0.2.1")
	a.want(t, 429, "too many wrong passwords")
	a.wantHeader(t, "Retry-After", "300")
	s.logIn(t, "hal", "X-Forwarded-For", "192.0.2.2")
}

func TestASiteCannotShowTheSecretsOfItsAccounts(t *testing.T) {
	t.Parallel()
	for routes, want := range map[string]string{
		`GET /: {with: {a: keys people/}}`:                                 "could show passwords",
		`"GET /{a}/{b}": {with: {a: "key people/{a}/{b}"}}`:                "could show passwords",
		`GET /: {with: {a: {keys: people/sessions/}}}`:                     "could show passwords",
		`"GET /{a}": {with: {a: "events kv/{a}"}}`:                         "could show passwords",
		`"GET /{a}/{b}": {events: "{a}/{b}"}`:                              "could show passwords",
		`POST /: {notify: a, from: {a: cookie edri-session-people}}`:       "cookie is secret",
		`GET /: {account: logout}`:                                         "needs a method such as POST",
		`POST /: {account: login}`:                                         "a login needs open",
		`POST /: {account: password, open: true}`:                          "must not be open",
		`POST /: {account: login, open: true}, GET /: {page: a.html}`:      "the page of a login needs open",
		`}` + "\nguard: a\nbuckets: {":                                     "accounts and a guard",
		`"GET /{a}": {with: {a: "key people/users/{a}", b: "events {a}"}}`: "",
	} {
		_, err := gateway.Load(siteOf(t, map[string]string{"site.yaml": "accounts: {bucket: people}\nroutes: {" + routes + "}", "pages/a.html": ""}))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", routes, err, want)
		}
	}
}
