package console

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
)

func TestAStalledLinkHasACard(t *testing.T) {
	t.Parallel()
	for reason, want := range map[string]bool{"": false, "events wait": true} {
		row := newLinkRow(client.Link{State: client.LinkConnected, Reason: reason})
		page, err := execute("link.html", &visit{knownHealth: &health{}, Data: linkPage{linkRow: row}})
		if got := strings.Contains(page, "The link is stalled."); got != want || err != nil {
			t.Errorf("reason %q: got a card: %t, want %t; error: %v", reason, got, want, err)
		}
	}
}
