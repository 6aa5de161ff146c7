package console_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/workflows"
)

func TestAddressesFollowTheBrowsersPath(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	const data = `a href="/console/x"`
	h.append(data, "t", "{}")
	h.must(h.client.Define(t.Context(), workflows.Definition{Name: "w", Version: 1}))
	for _, c := range []struct{ header, value, want string }{
		{"Edri-Console-Base", "/ops/eu/", "/ops/eu/"},
		{"X-Forwarded-Prefix", "/edri/", "/edri/console/"},
		{"Edri-Console-Base", "//elsewhere.example/", show.Base},
		{"X-Forwarded-Prefix", `/"><b>`, show.Base},
	} {
		h.header = http.Header{c.header: {c.value}}
		page := h.get("events")
		h.expect(page, http.StatusOK, data)
		addresses := []string{h.get("find").Header.Get("Location"), h.do("runs.start", "type", "w").Header.Get("Edri-Go")}
		for _, m := range regexp.MustCompile(`(?:href|src|action)="(/[^"]*)`).FindAllStringSubmatch(page.Body, -1) {
			addresses = append(addresses, m[1])
		}
		for _, address := range addresses {
			if !strings.HasPrefix(address, c.want) {
				t.Errorf("with %s, the address %q is not under %s", c.value, address, c.want)
			}
		}
	}
	h.header = http.Header{"Accept": {"text/html"}}
	if got := h.get("find?q=1,").Header.Get("Location"); got != "./event?position=1" {
		t.Errorf("a first request is sent to %q", got)
	}
	h.attribute(h.get("no/page"), `src="(\./\.\./static/)`)
}
