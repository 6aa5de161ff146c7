package browser

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chromedp/chromedp"
)

var survey = fstest.MapFS{
	"site.yaml": {Data: []byte(`docs: true
routes:
  GET /: {page: form.html, with: {answers: events answers}}
  POST /: {notify: answered, stream: answers, then: "/?thanks=1"}`)},
	"types.yaml": {Data: []byte(`set: survey
types:
  answered:
    data:
      type: object
      required: [news, topics, gift, count]
      properties:
        news: {type: boolean}
        gift: {type: boolean}
        topics: {type: array, items: {type: string}}
        count: {type: integer}
        price: {type: number}
        stars: {enum: [1, 2, 3]}
        age: {anyOf: [{type: integer}, {type: "null"}]}
        email: {type: string, pattern: "@"}
        note: {type: string, maxLength: 3}`)},
	"pages/form.html": {Data: []byte(`<!doctype html><title>Survey</title>
<pre data-live="answers">{{block "answers" .}}{{range .answers}}{{printf "%s" .Event.Data}}{{end}}{{end}}</pre>
<form method="post">{{key}}
<input type="checkbox" name="news">
<input type="hidden" name="gift" value="false"><input type="checkbox" name="gift" value="true" checked>
<select multiple name="topics"><option>tea</select>
<input type="number" name="count"><input type="number" step="any" name="price">
<select name="stars"><option value="">none<option selected>2</select>
<input type="number" name="age"><input type="email" name="email">
<textarea name="note" maxlength="3">a
b</textarea>
<button>Send</button></form>{{edri}}`)},
}

// The browser comes by a campaign's link, over plain HTTP, through a proxy that serves the site under a path.
func TestEveryKindOfFieldIsSentUnderAPath(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.CopyFS(dir, survey); err != nil {
		t.Fatal(err)
	}
	site, err := url.Parse(develop(t, dir).url)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httptest.NewServer(http.StripPrefix("/survey", &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(site)
		r.SetXForwarded()
		r.Out.Header.Set("X-Forwarded-Prefix", "/survey")
	}}))
	t.Cleanup(proxy.Close)
	// Browsers send Sec-Fetch-Site to loopback addresses, but not to names.
	home := strings.Replace(proxy.URL, "127.0.0.1", "site.test", 1) + "/survey/"
	tab := openBrowser(t, chromedp.Flag("host-resolver-rules", "MAP site.test 127.0.0.1"), chromedp.Flag("no-proxy-server", true))
	watching := openTab(t, tab)
	do(t, watching, chromedp.Navigate(home))
	hide(t, watching, false)

	do(t, tab, chromedp.Navigate(home+"?utm_source=newsletter&count=9"), chromedp.SendKeys(chromedp.CSS("[name=count]"), "1.000"), chromedp.Click(chromedp.CSS("button")))
	await(t, "the reason is shown", func() bool {
		return ask(t, tab, `document.querySelector("[role=alert]")?.innerText ?? ""`) == "count must be an integer"
	})
	do(t, tab, chromedp.SendKeys(chromedp.CSS("[name=count]"), "05"), chromedp.SendKeys(chromedp.CSS("[name=price]"), ".5"), chromedp.Click(chromedp.CSS("button")))
	await(t, "the form leads back to the site", func() bool { return ask(t, tab, "location.href") == home+"?thanks=1" })
	const answers = `document.querySelector("pre").textContent`
	await(t, "the other tab shows the answer", func() bool { return ask(t, watching, answers) != "" })
	if got, want := ask(t, watching, answers), `{"count":5,"gift":true,"news":false,"note":"a\nb","price":0.5,"stars":2,"topics":[]}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	do(t, tab, chromedp.Navigate(home+"_edri/"))
	await(t, "the routes are listed", func() bool { return strings.Contains(ask(t, tab, "document.body.innerText"), "answered") })
	ask(t, tab, `var body = document.querySelector("textarea");
		body.value = JSON.stringify({...JSON.parse(body.value), email: "a@b"}); body.form.requestSubmit(); ""`)
	await(t, "the sample is accepted", func() bool {
		return strings.HasPrefix(ask(t, tab, `body.form.querySelector("pre").textContent`), "200 "+home)
	})
}
