package links_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// The deduplication window has one event, so only the link can tell that Rome has an order already.
func TestARestoredSwitchForwardsNoEventTwice(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	hub, berlin, rome := newLinked(t, "hub", 1), newLinked(t, "berlin", 1), newLinked(t, "rome", 1)
	berlin.link("hub", hub.address(), "--send order.*")
	rome.link("hub", hub.address(), "--receive order.*")
	backup := filepath.Join(t.TempDir(), "backup.edri")
	hub.do("backup --quiet " + backup)
	berlin.order(100)
	rome.hasOrders(berlin)

	harness.Must(t, hub.KillAll())
	harness.Must(t, os.RemoveAll(hub.Nodes()[0].DataDir))
	restoreInto(t, hub.Cluster, backup)
	berlin.order(100)
	for _, site := range []*linked{berlin, rome} {
		site.awaitLink("hub", client.LinkStopped, "restored")
		site.do("links resume hub")
	}
	rome.hasOrders(berlin)
}
