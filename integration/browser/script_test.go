package browser

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// The form orders once, and the order's page is current whenever it is loaded.
func TestWithoutJavaScript(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	tab := openBrowser(t, chromedp.Flag("blink-settings", "scriptEnabled=false"))
	order(t, s, tab, chromedp.DoubleClick)
	page := awaitOrder(t, tab)
	const status = `document.querySelector("b")?.innerText ?? ""`
	await(t, "the page is shown", func() bool { return ask(t, tab, status) != "" })
	before := ask(t, tab, status)
	await(t, "the order is packed", func() bool { return count(t, page, `class="packed"`) == 1 })
	if now := ask(t, tab, status); now != before {
		t.Errorf("a script has changed the page from %s to %s", before, now)
	}
	await(t, "a reload shows it", func() bool {
		do(t, tab, chromedp.Reload())
		return ask(t, tab, status) == "packed"
	})
	if n := count(t, s.url, "for Ann"); n != 1 {
		t.Errorf("Ann has %d orders, want 1", n)
	}
}

func TestDocumentationWorksOffline(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	tab := openBrowser(t)
	do(t, tab, chromedp.Navigate(s.url+"/_edri/"))
	await(t, "the routes are listed", func() bool { return strings.Contains(ask(t, tab, "document.body.innerText"), "order.place") })
	ask(t, tab, `var body = document.querySelector("textarea");
		body.value = '{"name":"Ann","item":"tea"}'; body.form.requestSubmit(); ""`)
	await(t, "the answer is shown", func() bool {
		return strings.Contains(ask(t, tab, `body.form.querySelector("pre").textContent`), "tea for Ann")
	})
	if others := ask(t, tab, `performance.getEntriesByType("resource").map((r) => r.name).filter((url) => !url.startsWith(origin)).join()`); others != "" {
		t.Errorf("the page has loaded %s", others)
	}
}

func TestOnlyListedOriginsMayOrder(t *testing.T) {
	t.Parallel()
	page := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<!doctype html><title></title>") })
	listed, other := httptest.NewServer(page), httptest.NewServer(page)
	t.Cleanup(listed.Close)
	t.Cleanup(other.Close)
	s := openShop(t, "cors: ["+listed.URL+"]")
	tab := openBrowser(t)
	for _, c := range []struct{ origin, options, want string }{
		{listed.URL, `headers: {"Idempotency-Key": crypto.randomUUID()}`, "200 true"},
		{other.URL, `headers: {"Idempotency-Key": crypto.randomUUID()}`, "refused"},
		{other.URL, `mode: "no-cors"`, "0 false"}, // sent without a preflight, like a form
	} {
		do(t, tab, chromedp.Navigate(c.origin))
		ask(t, tab, fmt.Sprintf(`fetch(%q, {method: "POST", credentials: "include", body: new URLSearchParams("name=Ann&item=tea"), %s})
			.then((a) => a.status + " " + a.headers.has("Edri-Request-Id"), () => "refused").then((text) => document.title = text), ""`, s.url, c.options))
		await(t, "the script gets "+c.want, func() bool { return ask(t, tab, "document.title") == c.want })
	}
	if n := count(t, s.url, "for Ann"); n != 1 {
		t.Errorf("Ann has %d orders, want 1", n)
	}
}
