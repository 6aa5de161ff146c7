package gateway_test

import (
	"testing"

	"github.com/edri-io/edri/gateway"
)

func TestThePagesQueryReachesLiveBlocksButChecksNoBox(t *testing.T) {
	t.Parallel()
	g := newTalk(t).another(t, siteWith(t, `routes:
  GET /{id}: {page: a.html, with: {posts: "events wall/{id}"}}
  POST /{id}: {notify: posted, stream: "wall/{id}"}`, `<input type="checkbox" name="public">
<p data-live="n">{{block "n" .}}{{.Values.last}}:{{range .posts}}{{printf "%s" .Event.Data}}{{end}}{{end}}</p>{{edri}}`), gateway.Options{})
	g.do(t, "POST", "/inherited?public=true", "&", "Referer", g.url+"/inherited?public=true").want(t, 202)
	g.do(t, "GET", "/inherited", "").want(t, 200, ":false}")
	g.do(t, "POST", "/action?public=true", "&", "Referer", g.url+"/action").want(t, 202)
	g.do(t, "GET", "/action", "").want(t, 200, ":true}")
	g.listen(t, "/action?last=&last=Smith")(`"Smith:`)
}
