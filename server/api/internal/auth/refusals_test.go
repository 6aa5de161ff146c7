package auth

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/event"
)

func newTestRefusals(t *testing.T) (*Refusals, *bytes.Buffer) {
	t.Helper()
	log := &bytes.Buffer{}
	r, err := NewRefusals(prometheus.NewRegistry(), slog.New(slog.NewTextHandler(log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	return r, log
}

func TestRefusalsAreLoggedOnceASecond(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		refusals, log := newTestRefusals(t)
		for range 25 { // in 2.5 seconds
			refusals.saw("ann", "/", event.Errorf(event.CodeDenied, "no"))
			refusals.saw("bob", "/", event.Errorf(event.CodeInvalid, "not a refusal"))
			time.Sleep(refusalInterval / 10)
		}
		if got := strings.Count(log.String(), "\n"); got != 3 {
			t.Errorf("%d lines:\n%s", got, log)
		}
		for i := range 2 * maxRefused {
			refusals.saw(strings.Repeat("x", i), "/", event.Errorf(event.CodeDenied, "no"))
		}
		if len(refusals.logged) > maxRefused {
			t.Errorf("%d principals are remembered", len(refusals.logged))
		}
	})
}
