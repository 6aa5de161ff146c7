package gateway_test

import (
	"encoding/base64"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/webhook"
	"github.com/edri-io/edri/server/servertest"
)

// No handler answers the guard of this site.
var webhookSite = map[string]string{
	"site.yaml": `
guard: session.check
routes:
  POST /a: {webhook: standard, secret: a.key}
  POST /b: {webhook: standard, secret: a.key, type: "b.{type}", stream: "b/{id}", raw: true, remember: 1h}
`,
	"types.yaml": "set: shop\ntypes: {session.check: {kind: request, recorded: false}, standard.strict: {data: {required: [total]}}}",
}

// openWebhooks returns two gateways of webhookSite. Their dir has the secrets.
func openWebhooks(t *testing.T, settings map[string]string) (gateways [2]*shop) {
	t.Helper()
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, settings)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	secrets := t.TempDir()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = log.Close() })
	for i := range gateways {
		h, err := gateway.Open(c, siteOf(t, webhookSite), gateway.Options{Secrets: secrets, Logger: slog.New(slog.NewTextHandler(log, nil))})
		if err != nil {
			t.Fatal(err)
		}
		server := httptest.NewServer(h)
		t.Cleanup(func() { h.Close(); server.Close() })
		gateways[i] = &shop{url: server.URL, cluster: c, dir: secrets, log: log.Name()}
	}
	return gateways
}

func (s *shop) setWebhookKeys(t *testing.T, keys ...string) {
	t.Helper()
	text := ""
	for _, key := range keys {
		text += "whsec_" + base64.StdEncoding.EncodeToString([]byte(key)) + "\r\n"
	}
	write(t, filepath.Join(s.dir, "a.key"), text)
}

func (s *shop) sendWebhook(t *testing.T, path, key, id, body string) answer {
	t.Helper()
	now := fmt.Sprint(time.Now().Unix())
	return s.do(t, "POST", path, body, "Webhook-Id", id, "Webhook-Timestamp", now, "Webhook-Signature", webhook.Keys{[]byte(key)}.Sign(id, now, []byte(body)))
}

func (s *shop) wantWebhooks(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for e, err := range s.cluster.Read(t.Context(), client.Query{Consistency: client.Linearizable}) {
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(e.Type, event.OwnTypePrefix) {
			got = append(got, strings.Join([]string{e.Source, e.ID, e.Stream, e.Type, e.DataContentType, string(e.Data)}, " "))
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("got the events %.200q, want %.200q", got, want)
	}
}

func TestAWebhookIsStoredOnceWithItsBytes(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const body = "{\r\n  \"z\": \"<\\u00e4>\", \"z\": 1.0,\t\"type\": \"paid\"\n}\n"
	largest := `"` + strings.Repeat("x", event.MaxDataBytes-2) + `"`
	gateways := openWebhooks(t, map[string]string{"dedup-window": "1"})
	g := gateways[0]
	g.setWebhookKeys(t, "key")
	var copies sync.WaitGroup
	for i := range 8 {
		copies.Go(func() { gateways[i%2].sendWebhook(t, "/a?z=2", "key", "m/1", body).want(t, 202) })
	}
	copies.Wait()
	g.sendWebhook(t, "/b", "key", "m/1", body).want(t, 202)
	g.sendWebhook(t, "/a", "key", "2", "{\xff").want(t, 202)
	g.sendWebhook(t, "/a", "key", "3", "z=1&a=%41").want(t, 202)
	g.sendWebhook(t, "/a", "key", "4", largest).want(t, 202)
	g.sendWebhook(t, "/a", "key", "5", "").want(t, 202)
	repeat := gateways[1].sendWebhook(t, "/a", "key", "m/1", `{"attempt": 2}`)
	repeat.want(t, 202)
	repeat.wantHeader(t, "Idempotency-Replayed", "true")
	g.wantWebhooks(t,
		"/shop/a m/1 standard standard.paid application/json "+body,
		"/shop/b m/1 b/m%2F1 b.paid application/octet-stream "+body,
		"/shop/a 2 standard standard.event application/octet-stream {\xff",
		"/shop/a 3 standard standard.event application/x-www-form-urlencoded z=1&a=%41",
		"/shop/a 4 standard standard.event application/json "+largest,
		"/shop/a 5 standard standard.event application/octet-stream ")
}

func TestAWebhookWhoseKeyIsGoneIsStillKnownByItsEvent(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := openWebhooks(t, nil)[0]
	g.setWebhookKeys(t, "key")
	stored := event.Event{Source: "/shop/a", ID: "1", Type: "standard.event", DataContentType: "application/json", Data: []byte("{}")}
	if _, err := g.cluster.Append(t.Context(), "standard", event.ExpectAny, stored); err != nil {
		t.Fatal(err)
	}
	for _, body := range []string{`{"attempt": 2}`, "{}", "{}"} {
		g.sendWebhook(t, "/a", "key", "1", body).want(t, 202)
	}
	g.wantWebhooks(t, "/shop/a 1 standard standard.event application/json {}")
}

func TestARefusedWebhookIsLoggedAndLeavesNothing(t *testing.T) {
	t.Parallel()
	g := openWebhooks(t, nil)[0]
	if a := g.sendWebhook(t, "/a", "", "1", "{}"); a.StatusCode != 503 || strings.Contains(a.text, "a.key") {
		t.Errorf("without the secret: got %d %s", a.StatusCode, a.text)
	}
	g.setWebhookKeys(t, "old")
	g.do(t, "POST", "/a", "{}").want(t, 401, "Webhook-Signature is missing")
	g.sendWebhook(t, "/a", "new", "1", "{}").want(t, 401, "does not match")
	g.sendWebhook(t, "/a", "old", "", "{}").want(t, 400, "no id")
	g.sendWebhook(t, "/a", "old", "1", `{"type": "strict"}`).want(t, 422, "total")
	g.sendWebhook(t, "/a", "old", "1", strings.Repeat("x", event.MaxDataBytes+1)).want(t, 413)
	g.wantWebhooks(t)
	log, err := os.ReadFile(g.log)
	for text, want := range map[string]int{"refuses all webhooks": 4, "status=503": 1, "status=401": 1, "status=413": 1, "status=422": 1} {
		if got := strings.Count(string(log), text); err != nil || got != want {
			t.Errorf("the log has %q %d times, want %d: %v\n%s", text, got, want, err, log)
		}
	}

	g.setWebhookKeys(t, "old", "new")
	g.sendWebhook(t, "/a", "new", "1", "{}").want(t, 202)
	g.sendWebhook(t, "/a", "old", "1", "{}").want(t, 202)
	g.wantWebhooks(t, "/shop/a 1 standard standard.event application/json {}")
}

func TestMistakesInAWebhooksRouteAreFaults(t *testing.T) {
	t.Parallel()
	for route, want := range map[string]string{
		"POST /a: {webhook: github, secret: k}":                "a site with a name",
		"POST /a: {webhook: gitlab, secret: k}":                "one of github, standard, stripe",
		"POST /a: {webhook: github}":                           "needs a secret",
		"POST /a: {webhook: github, secret: ../k}":             "without a path",
		"POST /a: {webhook: stripe, secret: whsec_abc}":        "is a secret itself",
		"GET /a: {webhook: github, secret: k}":                 "the method POST",
		"POST /{a}: {webhook: github, secret: k}":              "without placeholders",
		"POST /a: {webhook: github, secret: k, allow: a.b}":    "allow is unknown",
		"POST /a: {webhook: github, secret: k, stream: '{a}'}": "{a} is unknown",
		"POST /a: {webhook: github, secret: k, type: edri.a}":  "edri makes itself",
		"POST /a: {webhook: github, secret: k, remember: 8d}":  "at most 7d",
		"POST /a: {notify: a.b, secret: k}":                    "secret is unknown",
		"POST /a: {notify: a.b, raw: true}":                    "raw needs max_body",
	} {
		if _, err := gateway.Load(siteOf(t, map[string]string{"site.yaml": "routes:\n  " + route})); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", route, err, want)
		}
	}
}
