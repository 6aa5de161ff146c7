package gateway_test

import (
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/server/servertest"
)

func TestASiteCanSilenceTheDeletedEventsOfItsLists(t *testing.T) {
	t.Parallel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	file, err := os.Create(filepath.Join(t.TempDir(), "log"))
	check(err)
	defer file.Close()
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, nil)}, Logger: slog.New(slog.NewTextHandler(file, nil))})
	check(err)
	defer c.Close()
	_, err = c.Append(t.Context(), "notes", event.ExpectAny, event.Event{Source: "/test", Type: "noted"})
	check(err)
	check(c.PurgeStream(t.Context(), "notes", 2))

	const routes = "routes: {GET /: {with: {notes: events notes}}}\n"
	for want, site := range []string{routes + "silence: [deleted-events]", routes} {
		dir := t.TempDir()
		check(os.WriteFile(filepath.Join(dir, "site.yaml"), []byte(site), 0o600))
		h, err := gateway.Open(c, dir, gateway.Options{})
		check(err)
		response := httptest.NewRecorder()
		h.ServeHTTP(response, httptest.NewRequest("GET", "http://127.0.0.1/", nil))
		h.Close()
		logged, err := os.ReadFile(file.Name())
		check(err)
		if response.Code != 200 || strings.Count(string(logged), "code=deleted-events") != want {
			t.Errorf("%s: got status %d and the log %q, want 200 and %d warnings", site, response.Code, logged, want)
		}
	}
}
