package gateway_test

import (
	"context"
	"encoding/json"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/managers"
)

// siteWith writes a site with the page a.html, and returns its folder.
func siteWith(t *testing.T, site, page string) string {
	t.Helper()
	dir := t.TempDir()
	write(t, filepath.Join(dir, "site.yaml"), site)
	write(t, filepath.Join(dir, "pages/a.html"), page)
	write(t, filepath.Join(dir, "types.yaml"), `set: s
types:
  session.check: {kind: request, recorded: false}
  notes: {kind: tunnel, kept: true}
  posted: {data: {required: [public], properties: {public: {type: boolean}}}}`)
	return dir
}

func TestAGuardAdmitsOnlyWithAnObject(t *testing.T) {
	t.Parallel()
	s := newTalk(t)
	s.run(t, "guard", func(m *managers.Manager) {
		managers.Handle(m, "session.check", func(_ context.Context, d managers.Delivery) (e managers.Effects, _ error) {
			var q struct {
				Query   string
				Headers map[string]string
			}
			err := json.Unmarshal(d.Data, &q)
			e.Respond(map[string]any{"null": json.RawMessage("null"), "object": map[string]any{"user": 42, "host": q.Headers["host"]}}[q.Query])
			return e, err
		})
	})
	g := s.another(t, siteWith(t, `guard: session.check
routes:
  GET /guard: {page: a.html, from: {host: header Host}}
  GET /allow: {page: a.html, open: true, allow: session.check}`, "{{.User}} at {{.User.host}} for {{.Values.host}}"), gateway.Options{})
	g.do(t, "GET", "/guard?object", "").want(t, 200, "42 at 127.0.0.1", "for 127.0.0.1")
	for path, status := range map[string]int{"/guard?null": 403, "/guard": 403, "/allow?null": 403, "/allow": 403, "/allow?object": 200} {
		g.do(t, "GET", path, "").want(t, status)
	}
}

func TestARepeatedWriteIsRefusedAfterALogout(t *testing.T) {
	t.Parallel()
	s := newTalk(t)
	var loggedOut atomic.Bool
	s.run(t, "guard", func(m *managers.Manager) {
		managers.Handle(m, "session.check", func(context.Context, managers.Delivery) (e managers.Effects, _ error) {
			if loggedOut.Load() {
				e.Respond(json.RawMessage("null"))
			} else {
				e.Respond(map[string]string{"user": "ann"})
			}
			return e, nil
		})
	})
	g := s.another(t, siteWith(t, `guard: session.check
routes:
  GET /read: {page: a.html}
  GET /notes: {tunnel: notes}
  POST /guard: {notify: posted, stream: posts}
  POST /allow: {notify: posted, stream: posts, open: true, allow: session.check}`, "{{.User}}"), gateway.Options{})
	for _, status := range []struct{ post, tunnel int }{{202, 200}, {403, 403}} {
		for _, path := range []string{"/guard", "/allow"} {
			g.do(t, "POST", path, `{"public":true}`, "Content-Type", "application/json").want(t, status.post)
		}
		g.do(t, "HEAD", "/notes", "", "Idempotency-Key", "k").want(t, status.tunnel)
		g.do(t, "GET", "/read", "").want(t, 200, "ann") // the second time from the cache
		loggedOut.Store(true)
	}
}
