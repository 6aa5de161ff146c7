package browser

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

var keyOfForm = regexp.MustCompile(`name="Idempotency-Key" value="(\w+)"`)

// For a plain HTTP client the form orders once too, and the order's page is true whenever it is loaded.
func TestWithoutABrowser(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	visitor := &http.Client{Jar: jar}
	read := func(answer *http.Response, err error) (at, html string) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil || answer.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s, %v: %s", answer.Request.URL, answer.Status, err, text)
		}
		return answer.Request.URL.String(), string(text)
	}
	_, html := read(visitor.Get(s.url))
	key := keyOfForm.FindStringSubmatch(html)
	if key == nil {
		t.Fatalf("the form has no key: %s", html)
	}
	form := url.Values{"name": {"Ann"}, "item": {"tea"}, "Idempotency-Key": {key[1]}}
	order, html := read(visitor.PostForm(s.url, form))
	if !strings.Contains(html, "tea for Ann") || !strings.Contains(html, ">placed<") {
		t.Errorf("the order's page is %s", html)
	}
	if again, _ := read(visitor.PostForm(s.url, form)); again != order {
		t.Errorf("the form led to %s, and then to %s", order, again)
	}
	await(t, "the order is packed", func() bool { return count(t, order, `class="packed"`) == 1 })
	if n := count(t, s.url, "tea for Ann"); n != 1 {
		t.Errorf("Ann has %d orders, want 1", n)
	}
}
