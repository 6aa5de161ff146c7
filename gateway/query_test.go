package gateway_test

import (
	"path/filepath"
	"strconv"
	"testing"

	"github.com/edri-io/edri/gateway"
)

func TestThePagesQueryReachesLiveBlocksButChecksNoBox(t *testing.T) {
	t.Parallel()
	g := newTalk(t).another(t, siteWith(t, `routes:
  GET /{id}: {page: a.html, with: {posts: "events wall/{id}"}}
  POST /{id}: {notify: posted, stream: "wall/{id}"}`, `<form method="post"><input type="checkbox" name="public"></form>
<p data-live="n">{{block "n" .}}{{.Values.last}}:{{range .posts}}{{printf "%s" .Event.Data}}{{end}}{{end}}</p>{{edri}}`), gateway.Options{})
	g.do(t, "POST", "/inherited?public=true", "&", "Referer", g.url+"/inherited?public=true").want(t, 202)
	g.do(t, "GET", "/inherited", "").want(t, 200, ":false}")
	g.do(t, "POST", "/action?public=true", "&", "Referer", g.url+"/action").want(t, 202)
	g.do(t, "GET", "/action", "").want(t, 200, ":true}")
	g.listen(t, "/action?last=&last=Smith")(`"Smith:`)
}

func TestOnlyACheckboxOfThePostedFormHidesAQueryParameter(t *testing.T) {
	t.Parallel()
	s := newTalk(t)
	const box, form = `{{template "_box.html"}}`, `<form method=post>`
	const refused = "may set a checkbox"
	for i, c := range []struct{ name, page, want string }{
		{"in the form", `{{if true}}` + form + box + `</form>{{end}}<form method=post action="{{prefix}}/out"></form>`, ":false}"},
		{"on another page", form + `</form>`, ":true}"},
		{"in a filter", `<form class=filter>` + box + `</form>` + form + `</form>`, ":true}"},
		{"in one of two forms", form + box + `</form>` + form + `</form>`, refused},
		{"not shown", form + `{{if not .Values.public}}` + box + `{{end}}</form>`, refused},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := siteWith(t, `routes:
  GET /{id}: {page: a.html, with: {posts: "events wall/{id}"}}
  POST /{id}: {notify: posted, stream: "wall/{id}"}`, c.page+`{{range .posts}}{{printf "%s" .Event.Data}}{{end}}`)
			write(t, filepath.Join(dir, "pages/_box.html"), `<input type=checkbox name=public>`)
			write(t, filepath.Join(dir, "pages/b.html"), form+box+`</form>`)
			g := s.another(t, dir, gateway.Options{})
			path := "/" + strconv.Itoa(i) + "?public=true"
			posted := g.do(t, "POST", path, "&", "Referer", g.url+path)
			if c.want == refused {
				posted.want(t, 400, refused)
				return
			}
			posted.want(t, 202)
			g.do(t, "GET", path, "").want(t, 200, c.want)
		})
	}
}
