package meetings

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"time"

	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/format/webhook"
)

// In webhooks, each piece comes as a signed webhook. With each new piece, the sender repeats all
// webhooks that the site has accepted in the last six days.
func webhooks() row {
	const secret = "whsec_a2V5"
	r := deliveries("webhooks")
	r.order = func(s *site, p *piece) {
		dir := s.TempDir()
		routes := fmt.Sprintf("name: shop\nroutes: {POST /: {webhook: standard, secret: key, type: %s, stream: %s}}", ordered, orders)
		check(os.WriteFile(filepath.Join(dir, "site.yaml"), []byte(routes), 0o600))
		check(os.WriteFile(filepath.Join(dir, "key"), []byte(secret), 0o600))
		h := must(gateway.Open(s.Client, dir, gateway.Options{Secrets: dir}))
		defer h.Close()
		s.received = append(s.received, p)
		for _, p := range s.received {
			if s.now().Sub(p.made) > 6*day {
				continue
			}
			now := fmt.Sprint(time.Now().Unix())
			request, answer := httptest.NewRequest(http.MethodPost, "/", bytes.NewReader(p.json())), httptest.NewRecorder()
			request.Header = http.Header{
				"Webhook-Id": {p.name}, "Webhook-Timestamp": {now}, "Webhook-Signature": {must(webhook.StandardKeys(secret)).Sign(p.name, now, p.json())},
			}
			h.ServeHTTP(answer, request)
			if answer.Code != http.StatusAccepted {
				s.Fatalf("the webhook of %s got %d %s", p.name, answer.Code, answer.Body)
			}
		}
	}
	return r
}
