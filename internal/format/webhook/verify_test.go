package webhook

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"
)

const (
	body   = `{"id": "evt_1", "ID": "other", "type": "paid", "action": "opened"}`
	signed = "1800000000"
)

var (
	key = []byte("key")
	now = time.Unix(1_800_000_000, 0)
)

// headerOf signs a body in all schemes. Package gateway checks the recipes against the senders' libraries.
func headerOf(body, timestamp string) http.Header {
	return http.Header{
		"X-Hub-Signature-256": {fmt.Sprintf("sha256=%x", sum(key, "", []byte(body)))},
		"X-Github-Delivery":   {"d1"},
		"X-Github-Event":      {"issues"},
		"Stripe-Signature":    {fmt.Sprintf("t=%s,v1=00,v1=%x,v0=00", timestamp, sum(key, timestamp+".", []byte(body)))},
		"Webhook-Signature":   {Keys{[]byte("old"), key}.Sign("m1", timestamp, []byte(body))},
		"Webhook-Id":          {"m1"},
		"Webhook-Timestamp":   {timestamp},
	}
}

// replaced returns the signed header with a text replaced in its names and values.
func replaced(old, with string) http.Header {
	header := http.Header{}
	for name, values := range headerOf(body, signed) {
		header.Set(strings.ReplaceAll(name, old, with), strings.ReplaceAll(values[0], old, with))
	}
	return header
}

func TestOnlySignedAndFreshRequestsPass(t *testing.T) {
	t.Parallel()
	const all, form = "github stripe standard", "payload=%7B%22action%22%3A+%22opened%22%7D"
	want := map[string]Message{"github": {"d1", "issues.opened"}, "stripe": {"evt_1", "paid"}, "standard": {"m1", "paid"}}
	for name, c := range map[string]struct {
		header       http.Header
		body, passes string
	}{
		"as signed":        {headerOf(body, signed), body, all},
		"names of Svix":    {replaced("Webhook", "Svix"), body, all},
		"five minutes old": {headerOf(body, "1799999700"), body, all},
		"older":            {headerOf(body, "1799999699"), body, "github"},
		"from the future":  {headerOf(body, "1800000301"), body, "github"},
		"without a time":   {headerOf(body, ""), body, "github"},
		"another time":     {replaced(signed, "1800000001"), body, "github"},
		"another version":  {replaced("v1", "v0"), body, "github"},
		"another id":       {replaced("m1", "m2"), body, "github stripe"},
		"another body":     {headerOf(body, signed), body + "\n", ""},
		"unsigned":         {http.Header{}, body, ""},
	} {
		for scheme, s := range Schemes {
			got, err := s.Verify(Keys{[]byte("next"), key}, c.header, []byte(c.body), now)
			if (err == nil) != strings.Contains(c.passes, scheme) || err == nil && got != want[scheme] {
				t.Errorf("%s, %s: got %v, %v", scheme, name, got, err)
			}
		}
	}
	if got, err := verifyGitHub(Keys{key}, headerOf(form, signed), []byte(form), now); err != nil || got != want["github"] {
		t.Errorf("a form: got %v, %v", got, err)
	}
}

func TestAStandardKeyIsReadAsSendersShowIt(t *testing.T) {
	t.Parallel()
	for _, secret := range []string{"whsec_a2V5cw==", "whsec_a2V5cw", "a2V5cw==", "v1,whsec_a2V5cw=="} {
		if keys, err := StandardKeys(secret); err != nil || string(keys[0]) != "keys" {
			t.Errorf("%s: got %q, %v", secret, keys, err)
		}
	}
}

func TestASenderIsRecognizedByItsHeaders(t *testing.T) {
	t.Parallel()
	for name, s := range Schemes {
		if !s.Recognizes(headerOf(body, signed)) || s.Recognizes(http.Header{"Accept": {"*/*"}}) {
			t.Errorf("%s takes the wrong requests for its own", name)
		}
	}
}

func FuzzNothingPassesWithoutTheKey(f *testing.F) {
	f.Add("", "")
	for _, values := range headerOf(body, signed) {
		f.Add(values[0], body)
	}
	f.Fuzz(func(t *testing.T, signature, body string) {
		header := headerOf(body, signed)
		for _, name := range []string{"X-Hub-Signature-256", "Stripe-Signature", "Webhook-Signature"} {
			header.Set(name, signature)
		}
		for name, s := range Schemes {
			if _, err := s.Verify(Keys{[]byte("unknown")}, header, []byte(body), now); err == nil {
				t.Errorf("%s accepts %q", name, signature)
			}
		}
	})
}
