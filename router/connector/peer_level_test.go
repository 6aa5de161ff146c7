package connector

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
)

func TestALinkWaitsUntilTheOtherClusterHasReachedTheFloor(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.levelsBehind.Store(1)
		hub, site := w.open("hub", nil), w.open("site", nil)
		site.link("hub", &edriv1.LinkConfig{Send: []string{"order"}}, nil)
		ids := site.put("order", 2)
		time.Sleep(time.Minute)
		hub.has("order")
		if got := site.status("hub").String(); !strings.Contains(got, "upgrade all its nodes") {
			t.Errorf("got the status %s, want the advice to upgrade", got)
		}
		w.levelsBehind.Store(0)
		time.Sleep(10 * time.Minute)
		hub.has("order", ids)
	})
}
