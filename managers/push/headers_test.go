package push

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/spans"
)

func TestHeadersComeFromASecretAndStayOutOfReasons(t *testing.T) {
	t.Parallel()
	var secret atomic.Value
	secret.Store("authorization: Bearer expired-token\r\n\r\nContent-Type: application/json")
	cfg := Config{
		Subscription: event.Subscription{Target: &event.Target{Headers: "bills.headers"}},
		Headers:      func() (string, error) { return secret.Load().(string), nil },
	}
	inBubble(t, cfg, func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); got != "Bearer valid-token" || r.Header.Get("Content-Type") != "application/json" {
			http.Error(w, "refused "+got, http.StatusUnauthorized)
		}
	}, func(h *harness) {
		h.send(order)
		if reason := h.want(0, 1)[0].Reason; !strings.Contains(reason, "refused Bearer [secret]") {
			h.Errorf("the reason is %s", reason)
		}
		secret.Store("Authorization: Bearer valid-token\nContent-Type: application/json")
		h.send(order)
		h.want(1, 1)
		secret.Store("valid-token")
		h.send(order)
		h.want(1, 1)
		if s := h.member.Status(); !s.Alarm || !strings.Contains(s.Trouble, "secret bills.headers: line 1") {
			h.Errorf("the status is %+v", s)
		}
	})
}

func TestOtherSecretsAndOwnHeadersAreRefusedWithoutAQuote(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"whsec_t0p", "ann:t0p", "A b: t0p", ": t0p", "A: ", "A: t0p\rB: 1", "host: t0p", "webhook-id: t0p", "CE-type: t0p", "A: 1\nContent-Length: t0p"} {
		if _, err := parseHeaders(text); err == nil || strings.Contains(err.Error(), "t0p") {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func TestAPushForwardsTheWholeTraceContextOfItsEvent(t *testing.T) {
	t.Parallel()
	want := spans.Context{Parent: "00-1234567890abcdef1234567890abcdef-1234567890abcdef-01", State: "ot=th:c,shop=north"}
	inBubble(t, Config{}, func(w http.ResponseWriter, r *http.Request) {
		if got := spans.OfHeader(r.Header); got != want {
			t.Errorf("the push has %+v, want %+v", got, want)
		}
	}, func(h *harness) {
		traced := order
		want.Set(&traced)
		h.send(traced)
		h.want(1, 0)
	})
}
