package delivery_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/nginx"
	"github.com/edri-io/edri/internal/base/slow"
)

// The site of 'edri gateway new' works behind nginx with its defaults, and under a path with the
// directives of docs/web/deploy.md.
func TestASiteWorksBehindNginx(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	nginx.Find(t)
	c := harness.Start(t, 1)
	dir := filepath.Join(t.TempDir(), "book")
	harness.Edri(t, c.URLs()[0], nil, "gateway", "new", dir)
	site, err := os.ReadFile(filepath.Join(dir, "site.yaml"))
	harness.Must(t, err)
	site = []byte(strings.Replace(string(site), "routes:\n", "routes:\n  GET /feed: {events: guestbook}\n", 1))
	harness.Must(t, os.WriteFile(filepath.Join(dir, "site.yaml"), site, 0o600))
	url := harness.RunGateway(t, c, dir)

	t.Run("defaults", func(t *testing.T) { signBook(t, nginx.Proxy(t, url)+"/", "Sec-Fetch-Site", "same-origin") })
	t.Run("under a path", func(t *testing.T) {
		home := underPath(t, url)
		signBook(t, home, "Origin", strings.TrimSuffix(home, "/book/")) // as over plain HTTP
	})
	t.Run("rate", func(t *testing.T) {
		home := underPath(t, harness.RunGateway(t, c, dir, "--rate", "2", "--trusted-proxies", "127.0.0.1"))
		if runtime.GOOS != "linux" {
			t.Skip("the visitors need other loopback addresses than the proxy")
		}
		limited := func(from, claims string) bool {
			dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
			v := &visitor{t, harness.Within(t, 30*time.Second), &http.Client{Transport: &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}}}
			response, _ := v.load(http.MethodGet, home, "", "X-Forwarded-For", claims)
			return response.StatusCode == http.StatusTooManyRequests
		}
		for i := 1; !limited("127.0.0.2", fmt.Sprintf("192.0.2.%d", i)); i++ {
			if i == 100 {
				t.Fatal("a visitor who claims a new address each time is not limited")
			}
		}
		if limited("127.0.0.3", "127.0.0.2") {
			t.Error("another visitor is limited too")
		}
	})
}

// The site of 'edri gateway new --login' works under a path with the directives of docs/web/deploy.md.
func TestALoginWorksBehindNginx(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	nginx.Find(t)
	c := harness.Start(t, 1)
	dir := filepath.Join(t.TempDir(), "book")
	harness.Edri(t, c.URLs()[0], nil, "gateway", "new", dir, "--login")
	home := underPath(t, harness.RunGateway(t, c, dir, "--trusted-proxies", "127.0.0.1"))
	jar, err := cookiejar.New(nil)
	harness.Must(t, err)
	v := &visitor{t, harness.Within(t, 50*time.Second), &http.Client{Jar: jar}} // less than the minute that a stream lasts
	visit := func(method, path, form, wantPath, wantText string) {
		t.Helper()
		got, page := v.load(method, home+path, form, "Origin", strings.TrimSuffix(home, "/book/"))
		if got.Request.URL.String() != home+wantPath || !strings.Contains(page, wantText) {
			t.Fatalf("%s /%s led to %s with %s, want /%s with %q:\n%s", method, path, got.Request.URL, got.Status, wantPath, wantText, page)
		}
	}
	const login, ann = "login?next=%2Faccount", "name=ann&password=correct-horse"
	visit(http.MethodPost, "signup", ann, "", "Welcome, ann.")
	blocks := v.send(http.MethodGet, home, "", "Accept", "text/event-stream")
	visit(http.MethodPost, "logout", "", "", "You are logged out.")
	if _, err := io.ReadAll(blocks.Body); err != nil || blocks.StatusCode != http.StatusOK {
		t.Errorf("the live blocks have not ended with the logout: %s, %v", blocks.Status, err)
	}
	v.ctx = harness.Within(t, time.Minute)
	visit(http.MethodGet, "account", "", login, `name="password"`)
	visit(http.MethodPost, login, "name=ann&password=wrong", login, "The name or the password is wrong.")
	visit(http.MethodPost, login, ann, "account", ">ann<")
}

// underPath starts nginx with the directives of docs/web/deploy.md, and returns the site's URL there.
func underPath(t *testing.T, url string) string {
	t.Helper()
	manual, err := guide.Text("../docs/web/deploy.md")
	harness.Must(t, err)
	directives := regexp.MustCompile("(?s)```nginx\n(.*?)```").FindSubmatch(manual)
	if directives == nil {
		t.Fatal("the guide has no directives for nginx")
	}
	return nginx.Start(t, strings.ReplaceAll(string(directives[1]), "http://127.0.0.1:8080", url)) + "/book/"
}

// signBook uses the guestbook at a URL as a browser does. origin is the header that the browser adds to a form.
func signBook(t *testing.T, home string, origin ...string) {
	jar, err := cookiejar.New(nil)
	harness.Must(t, err)
	v := &visitor{t, harness.Within(t, 30*time.Second), &http.Client{Jar: jar}}
	link, name := home+"?utm_source=newsletter", strings.NewReplacer("/", "-", " ", "-").Replace(t.Name())
	response, page := v.load(http.MethodGet, link, "")
	find := func(pattern string) string {
		found := regexp.MustCompile(pattern).FindStringSubmatch(page)
		if found == nil {
			t.Fatalf("%s is not in %s", pattern, page)
		}
		return found[1]
	}
	for _, path := range []string{find(`href="([^"]+)"`), find(`src="([^"]+)"`)} {
		at, err := response.Request.URL.Parse(path)
		harness.Must(t, err)
		if got, _ := v.load(http.MethodGet, at.String(), ""); got.StatusCode != http.StatusOK {
			t.Errorf("%s: got %s", at, got.Status)
		}
	}
	blocks, events := v.listen(link+"&last="+find(`data-last="([^"]+)"`)), v.listen(home+"feed")
	greeting := events("id: ")
	form := "Idempotency-Key=" + find(`name="Idempotency-Key" value="(\w+)"`) + "&name=" + name

	if got, page := v.load(http.MethodPost, link, form+"&text=", origin...); got.StatusCode != 422 || !strings.Contains(page, "must not be empty") {
		t.Errorf("an empty text got %s: %s", got.Status, page)
	}
	got, page := v.load(http.MethodPost, link, form+"&text=Hello", origin...)
	if got.Request.URL.String() != home || !strings.Contains(page, name) {
		t.Errorf("the form led to %s, with %s: %s", got.Request.URL, got.Status, page)
	}
	blocks(name)
	events(name)
	v.listen(home+"feed", "Last-Event-ID", strings.TrimPrefix(greeting, "id: "))(name)
}

// visitor sends requests as a browser does.
type visitor struct {
	t      *testing.T
	ctx    context.Context
	client *http.Client
}

func (v *visitor) send(method, url, form string, headers ...string) *http.Response {
	v.t.Helper()
	r, err := http.NewRequestWithContext(v.ctx, method, url, strings.NewReader(form))
	harness.Must(v.t, err)
	r.Header.Set("Accept", "text/html")
	if form != "" {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	response, err := v.client.Do(r)
	harness.Must(v.t, err)
	v.t.Cleanup(func() { _ = response.Body.Close() })
	return response
}

func (v *visitor) load(method, url, form string, headers ...string) (*http.Response, string) {
	v.t.Helper()
	response := v.send(method, url, form, headers...)
	text, err := io.ReadAll(response.Body)
	harness.Must(v.t, err)
	return response, string(text)
}

// listen opens an event stream, and returns a function that waits for a line with a text.
func (v *visitor) listen(url string, headers ...string) func(text string) string {
	v.t.Helper()
	lines := bufio.NewScanner(v.send(http.MethodGet, url, "", append(headers, "Accept", "text/event-stream")...).Body)
	return func(text string) string {
		v.t.Helper()
		for lines.Scan() {
			if strings.Contains(lines.Text(), text) {
				return lines.Text()
			}
		}
		v.t.Fatalf("%s ended before %q: %v", url, text, lines.Err())
		return ""
	}
}
