package links

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/console/internal/health"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/console/templates"
)

func TestAStalledLinkHasACard(t *testing.T) {
	t.Parallel()
	for reason, want := range map[string]bool{"": false, "events wait": true} {
		row := newLinkRow(client.Link{State: client.LinkConnected, Reason: reason})
		shared := ui.Shared{Catalog: ui.NewCatalog()}
		Add(shared.Catalog)
		v := shared.NewVisit(t.Context(), httptest.NewRequest("GET", "/console/link", nil))
		v.KnownHealth, v.Data = &health.Report{}, linkPage{linkRow: row}
		page, err := templates.Execute("link.html", v)
		if got := strings.Contains(page, "The link is stalled."); got != want || err != nil {
			t.Errorf("reason %q: got a card: %t, want %t; error: %v", reason, got, want, err)
		}
	}
}
