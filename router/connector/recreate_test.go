package connector

import (
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
)

func TestTheAdviceOfAStoppedLinkKeepsItsBacklog(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"replaced", "hub put back", "site put back"} {
		for _, receive := range [][]string{nil, orders} {
			if fault == "hub put back" && receive == nil {
				continue // a mere destination gets its copies again by itself
			}
			inWorld(t, func(t *testing.T, w *world) {
				t.Log(fault, receive)
				site, hub := w.open("site", nil), w.open("hub", nil)
				site.link("hub", &edriv1.LinkConfig{Send: orders, Receive: receive}, nil)
				ofSite, ofHub := site.backup(), hub.backup()
				sent, received := site.send("order", 2), hub.send("order", 2)
				time.Sleep(2 * greetEvery)
				switch fault {
				case "replaced":
					hub.leads().stop()
					hub = w.open("hub", nil)
				case "hub put back":
					hub.leads().stop()
					hub = w.start(w.load("hub", ofHub))
				case "site put back":
					site.leads().stop()
					site = w.start(w.load("site", ofSite))
				}
				time.Sleep(2 * greetEvery)
				owed, awaited := site.send("order", 3), hub.send("order", 3)
				time.Sleep(2 * greetEvery)
				from := advisedStart(t, site.status("hub").Reason)
				for name, c := range map[string]*cluster{"hub": site, "site": hub} {
					_ = c.leads().Delete(t.Context(), consensus.Caller{}, name) // the hub may have none
				}
				site.link("hub", &edriv1.LinkConfig{Send: orders, Receive: receive}, from)
				time.Sleep(greetEvery)
				if fault == "replaced" {
					sent = nil // the old hub had them, so they are no backlog
					if receive != nil {
						sent = received // the start is their second, and the new hub has not made them
					}
				}
				hub.has("order", sent, owed)
				if receive != nil {
					site.has("order", received, awaited)
				}
			})
		}
	}
}

func advisedStart(t *testing.T, reason string) *edriv1.Start {
	t.Helper()
	found := regexp.MustCompile(`--from (\S+)`).FindStringSubmatch(reason)
	if found == nil {
		t.Fatalf("the reason names no start: %q", reason)
	}
	if found[1] == "first" {
		return fromFirst
	}
	if at, err := time.Parse(time.RFC3339, found[1]); err == nil {
		return &edriv1.Start{Start: &edriv1.Start_Time{Time: at.UnixNano()}}
	}
	return &edriv1.Start{Start: &edriv1.Start_Position{Position: must(strconv.ParseUint(found[1], 10, 64))}}
}
