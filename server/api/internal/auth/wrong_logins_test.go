package auth

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/consensus"
)

// oneToken knows only the token "right".
type oneToken struct{ Rights }

func (oneToken) HolderOf(token string) (string, bool) { return token, token == "right" }

func (oneToken) GrantsOf(string) (consensus.Grants, uint64) { return NoGrants{}, 0 }

func (oneToken) Outdated() bool { return false }

// Whoever tries many tokens is slowed down, and nobody else: not those with a right one, even
// at the same address.
func TestWrongTokensSlowDownTheirAddressAlone(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		refusals, _ := newTestRefusals(t)
		handler := Identify(oneToken{}, refusals, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		ask := func(from, token string) (status int, after time.Duration, retry string) {
			request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/events", nil)
			request.RemoteAddr = from
			request.Header.Set("Authorization", "Bearer "+token)
			w, began := httptest.NewRecorder(), time.Now()
			handler.ServeHTTP(w, request)
			return w.Code, time.Since(began), w.Header().Get("Retry-After")
		}
		for range quickFailures {
			if status, after, _ := ask("127.0.0.1:1", "wrong"); status != http.StatusUnauthorized || after != 0 {
				t.Fatalf("a wrong token: %d after %v", status, after)
			}
		}
		var slow sync.WaitGroup
		for range slowFailures {
			slow.Go(func() {
				if status, after, _ := ask("127.0.0.1:2", "wrong"); status != http.StatusUnauthorized || after != failureDelay {
					t.Errorf("one of many wrong tokens: %d after %v", status, after)
				}
			})
		}
		synctest.Wait()
		if status, after, retry := ask("127.0.0.1:3", "wrong"); status != http.StatusServiceUnavailable || after != 0 || retry != "1" {
			t.Errorf("too many wrong tokens: %d after %v, to be repeated after %q s", status, after, retry)
		}
		if status, after, _ := ask("127.0.0.1:4", "right"); status != http.StatusOK || after != 0 {
			t.Errorf("the right token from the same address: %d after %v", status, after)
		}
		if status, after, _ := ask("10.0.0.1:1", "wrong"); status != http.StatusUnauthorized || after != 0 {
			t.Errorf("a wrong token from another address: %d after %v", status, after)
		}
		slow.Wait()
		if status, _, _ := ask("127.0.0.1:5", "wrong"); status != http.StatusUnauthorized {
			t.Errorf("a wrong token after the time to wait: %d", status)
		}
		time.Sleep((quickFailures + slowFailures) * forgetFailure)
		if status, after, _ := ask("127.0.0.1:6", "wrong"); status != http.StatusUnauthorized || after != 0 {
			t.Errorf("a wrong token after a pause: %d after %v", status, after)
		}
	})
}

func TestFewAddressesOfWrongTokensAreRemembered(t *testing.T) {
	t.Parallel()
	var l wrongLogins
	now := time.Now()
	address := netip.MustParseAddr("10.0.0.0")
	for range 3 * maxFailing {
		l.note(address, now)
		address = address.Next()
	}
	if len(l.from) != maxFailing {
		t.Errorf("%d addresses are remembered, want %d", len(l.from), maxFailing)
	}
}

func TestWrongCertificatesCountAsWrongTokens(t *testing.T) {
	t.Parallel()
	refusals, _ := newTestRefusals(t)
	for i := range quickFailures {
		refusals.WrongCertificate(fmt.Sprintf("10.0.0.1:%d", i+1), errors.New("unknown authority"))
	}
	if wait, _ := refusals.wrong.note(netip.MustParseAddr("10.0.0.1"), time.Now()); wait != failureDelay {
		t.Errorf("after wrong certificates a wrong token is answered after %v", wait)
	}
}
