package gateway_test

import (
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
)

// withCookies returns the headers of a browser that has the cookies of an answer.
func (a answer) withCookies() []string {
	var pairs []string
	for _, c := range a.Cookies() {
		if c.MaxAge >= 0 && c.Name != "edri-wrote" { // without which pages come from the cache
			pairs = append(pairs, c.Name+"="+c.Value)
		}
	}
	return append([]string{"Cookie", strings.Join(pairs, "; ")}, browser...)
}

// ruleCases has a schema, a wrong value, the reason for browsers, and the rule's limit.
var ruleCases = map[string][4]string{
	"type":             {"{type: integer}", "x", "must be an integer", ""},
	"enum":             {"{enum: [a, b]}", "x", `must be one of "a", "b"`, `"a", "b"`},
	"const":            {"{const: a}", "x", `must be "a"`, `"a"`},
	"pattern":          {"{pattern: '^a+$'}", "x", "is not in the expected format", ""},
	"minLength":        {"{minLength: 2}", "x", "must have at least 2 characters", "2"},
	"maxLength":        {"{maxLength: 1}", "xx", "must have at most 1 character", "1"},
	"minimum":          {"{type: number, minimum: 2}", "1", "must be at least 2", "2"},
	"maximum":          {"{type: number, maximum: 2}", "3", "must be at most 2", "2"},
	"exclusiveMinimum": {"{type: number, exclusiveMinimum: 2}", "2", "must be more than 2", "2"},
	"exclusiveMaximum": {"{type: number, exclusiveMaximum: 2}", "2", "must be less than 2", "2"},
	"multipleOf":       {"{type: number, multipleOf: 2}", "3", "must be a multiple of 2", "2"},
	"minItems":         {"{type: array, minItems: 2}", "x", "must have at least 2 items", "2"},
	"maxItems":         {"{type: array, maxItems: 0}", "x", "must have at most 0 items", "0"},
	"default":          {"{not: {const: x}}", "x", "is not valid", ""},
}

const visitorSite = `
buckets: [shop]
error_pages: {404: missing.html, 405: broken.html, default: error.html}
errors: {order: Site, both: Site}
routes:
  GET /rules: {page: rules.html}
  POST /rules: {notify: ruled}
  POST /own: {notify: ruled, form: /rules, errors: {"*": {RULES}}}
  POST /needed: {notify: needed, form: /rules, errors: {b: {required: Needed}}}
  POST /first: {notify: ordered, form: /rules, errors: {both: Route, "*": Any}}
  GET /notes/{id}: {page: note.html, with: {note: "key shop/notes/{id}"}}
  POST /notes/{id}: {notify: note.posted, stream: "note/{id}"}
  PUT /notes/{id}: {notify: note.put, stream: "note/{id}", then: "/notes/{id}", message: "Saved {text}"}
  DELETE /notes/{id}: {notify: note.deleted, stream: "note/{id}"}
  POST /notes/{id}/count: {notify: counted, form: "/notes/{id}"}
  GET /fails: {page: broken.html}
  GET /plain: {page: 404.html}
`

func TestVisitorsGetTheSitesOwnWords(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	var properties, texts []string
	for name, c := range ruleCases {
		properties, texts = append(properties, name+": "+c[0]), append(texts, fmt.Sprintf(`%s: "<%[1]s {limit}>"`, name))
	}
	s := openSite(t, gateway.Options{}, map[string]string{
		"site.yaml": strings.Replace(visitorSite, "RULES", strings.Join(texts, ", "), 1),
		"types.yaml": "set: s\ntypes:\n  ruled: {data: {properties: {" + strings.Join(properties, ", ") + "}}}\n" +
			"  ordered: {data: {required: [order, both, other]}}\n  needed: {data: {required: [a, b], properties: {a: {minLength: 1}, b: {type: integer}}}}\n" +
			"  counted: {data: {properties: {id: {}, n: {type: integer}}}}",
		"pages/rules.html": `{{range .Errors}}[{{.}}]{{end}}`,
		"pages/note.html": `({{.Message}})<p data-live="note">{{block "note" .}}{{.note}} {{.Values.tab}}{{end}}</p>` +
			`<p data-live=form>{{block "form" .}}{{.Values.n}} {{.Errors.n}}{{end}}</p>{{edri}}`,
		"pages/missing.html": `Missing: {{.Problem}}{{.User}}{{.Values.x}} {{prefix}}/ {{key}}{{edri}}`,
		"pages/error.html":   `Error {{.Status}}: {{.Problem}}.`,
		"pages/broken.html":  `secret {{method "GET"}}`,
		"pages/404.html":     `an ordinary page`,
	})
	if _, err := s.cluster.EnsureBucket(t.Context(), "shop", client.BucketConfig{}); err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]func(*testing.T, *shop){
		"field errors": fieldErrors, "error pages": errorPages, "messages": messages, "methods": formMethods, "live blocks": refusedLivePage,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, s)
		})
	}
}

func fieldErrors(t *testing.T, s *shop) {
	for name, c := range ruleCases {
		for path, want := range map[string]string{"/rules": "[" + c[2] + "]", "/own": "[<" + name + " " + c[3] + ">]"} {
			if a := s.do(t, "POST", path, name+"="+c[1], browser...); a.StatusCode != 422 || html.UnescapeString(a.text) != want {
				t.Errorf("%s of %s: got %d %q, want %q", name, path, a.StatusCode, a.text, want)
			}
		}
	}
	s.do(t, "POST", "/needed", "a=&b=", browser...).want(t, 422, "[must not be empty][Needed]")
	s.do(t, "POST", "/first", "a=b", browser...).want(t, 422, "[Route][Site][Any]")
	s.do(t, "POST", "/own", "pattern=x").want(t, 422, "must match the pattern")
}

func errorPages(t *testing.T, s *shop) {
	for _, path := range []string{"/none", "/notes/none"} {
		a := s.do(t, "GET", path, "", append(browser, "X-Forwarded-Prefix", "/desk")...)
		a.wantHeader(t, "Cache-Control", "no-store")
		if a.want(t, 404); !regexp.MustCompile(`^Missing: there is nothing at this path /desk/ <input [^>]+ value="\w+">$`).MatchString(a.text) {
			t.Errorf("%s: got %s", path, a.text)
		}
	}
	s.do(t, "GET", "/none", "").want(t, 404, `"status":404`)
	s.do(t, "GET", "/notes/a%2Fb", "", browser...).want(t, 422, "Error 422: id must not be")
	s.do(t, "GET", "/fails", "", browser...).want(t, 500, "Error 500: .")
	s.do(t, "POST", "/rules", "a=b", append(browser, "Sec-Fetch-Site", "cross-site")...).want(t, 403, "Error 403: the request comes from another origin")
	a := s.do(t, "PUT", "/rules", "", browser...)
	if a.want(t, 405, "<h1>method not allowed</h1>"); strings.Contains(a.text, "secret") {
		t.Errorf("a part of the broken page was sent: %s", a.text)
	}
	s.do(t, "GET", "/plain", "", browser...).want(t, 200, "an ordinary page")
}

func messages(t *testing.T, s *shop) {
	s.put(t, "notes/m", `"tea"`)
	s.do(t, "GET", "/notes/m", "", browser...).want(t, 200, "()") // now it is cached
	saved := s.do(t, "PUT", "/notes/m", "text=%3Cb%3E+K%C3%B6ln%3B%0D%0A", browser...)
	saved.want(t, 303)
	s.do(t, "GET", "/plain", "", saved.withCookies()...).wantHeader(t, "Set-Cookie", "")
	s.do(t, "GET", "/notes/none", "", saved.withCookies()...).wantHeader(t, "Set-Cookie", "")
	s.do(t, "GET", "/notes/m", "", saved.withCookies()[:2]...).wantHeader(t, "Set-Cookie", "") // a script's request
	shown := s.do(t, "GET", "/notes/m", "", saved.withCookies()...)
	shown.want(t, 200, "(Saved &lt;b&gt; Köln;\r\n)")
	shown.wantHeader(t, "Cache-Control", "no-store")
	shown.wantHeader(t, "Set-Cookie", "edri-message=; Path=/; Max-Age=0")
	s.do(t, "GET", "/notes/m", "", browser...).want(t, 200, "()")
	s.do(t, "GET", "/notes/m?Message=forged", "", append(browser, "Cookie", "edri-message=%zz")...).want(t, 200, "()")

	long := s.do(t, "PUT", "/notes/m", "text="+strings.Repeat("😀", 5000), browser...)
	if size := len(long.withCookies()[1]); size > 3000 {
		t.Errorf("the cookie has %d bytes", size)
	}
	s.do(t, "GET", "/notes/m", "", long.withCookies()...).want(t, 200, "😀…)")
	if cookies := s.do(t, "PUT", "/notes/m", "text=a").withCookies()[1]; cookies != "" {
		t.Errorf("a program got the cookies %s", cookies)
	}
}

func formMethods(t *testing.T, s *shop) {
	const parts = "--b\r\nContent-Disposition: form-data; name=a\r\n\r\n4\r\n--b\r\nContent-Disposition: form-data; name=Edri-Method\r\n\r\nDELETE\r\n--b--\r\n"
	s.do(t, "POST", "/notes/f", "a=1").want(t, 202)
	s.do(t, "POST", "/notes/f", "a=2&Edri-Method=put").want(t, 303)
	s.do(t, "POST", "/notes/f?Edri-Method=DELETE", "a=3&_method=DELETE").want(t, 202)
	s.do(t, "POST", "/notes/f", parts, "Content-Type", "multipart/form-data; boundary=b").want(t, 202)

	s.do(t, "POST", "/notes/f", "Edri-Method=DELETE", "Sec-Fetch-Site", "cross-site").want(t, 403)
	s.do(t, "POST", "/notes/f", "Edri-Method=PATCH").want(t, 405)
	s.do(t, "POST", "/notes/f", "Edri-Method=GET").want(t, 400)
	s.do(t, "POST", "/notes/f", "Edri-Method=PUT&Edri-Method=DELETE").want(t, 400)
	s.do(t, "POST", "/notes/f", `{"Edri-Method":"DELETE"}`).want(t, 400)
	s.do(t, "POST", "/rules", "Edri-Method=DELETE").want(t, 400)
	s.do(t, "GET", "/notes/f?Edri-Method=DELETE", "").want(t, 404)
	var got []string
	for e, err := range s.cluster.Read(t.Context(), client.Query{Stream: "note/f", Consistency: client.Linearizable}) {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, e.Type+string(e.Data))
	}
	want := []string{
		`note.posted{"a":"1","id":"f"}`, `note.put{"a":"2","id":"f"}`,
		`note.posted{"Edri-Method":"DELETE","_method":"DELETE","a":"3","id":"f"}`, `note.deleted{"a":"4","id":"f"}`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}

func refusedLivePage(t *testing.T, s *shop) {
	s.put(t, "notes/l", `"tea"`)
	a := s.do(t, "POST", "/notes/l/count?tab=2", "n=x", browser...)
	a.want(t, 422, `<p data-live="note">tea 2</p>`, `<p data-pinned=form>x must be an integer</p>`)
	script := regexp.MustCompile(`data-events="(/notes/l\?tab=2)" data-refused data-last="([^"]+)"`).FindStringSubmatch(a.text)
	if script == nil {
		t.Fatalf("the page has no script for its own URL: %s", a.text)
	}
	s.put(t, "notes/l", `"milk"`) // before the browser listens
	s.listen(t, script[1]+"&last="+script[2])("milk 2")
}
