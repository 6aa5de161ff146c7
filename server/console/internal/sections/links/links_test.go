package links

import (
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
		page, err := templates.Execute("link.html", &ui.Visit{KnownHealth: &health.Report{}, Data: linkPage{linkRow: row}})
		if got := strings.Contains(page, "The link is stalled."); got != want || err != nil {
			t.Errorf("reason %q: got a card: %t, want %t; error: %v", reason, got, want, err)
		}
	}
}
