package server

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestAnUpgradedProgramCanRepeatADelayedEventWithAPlainID(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, isHeld := range []bool{true, false} {
		cfg := single(t)
		cfg.HoldFeatureLevel = isHeld
		g := newGateOf(t, cfg)
		due, reminders := time.Now().Add(-time.Hour), client.Query{Stream: "reminders"}
		g.must(access.Admin, "Schedules/AppendLater",
			fmt.Sprintf(`{"stream":"reminders","at":"%d","event":{"specVersion":"1.0","id":"r","source":"/shop","type":"due"}}`, due.UnixNano()))
		g.awaitCount(1, reminders)

		e := event.Event{ID: "r", Source: "/shop", Type: "due"}
		must[bool](t)(g.admin.AppendLater(g.ctx, "reminders", e, due))
		// A time after the first event makes another event, even if that time has passed too.
		later := g.read(access.Admin, reminders)[0].Stamp.Add(time.Nanosecond).UTC()
		must[bool](t)(g.admin.AppendLater(g.ctx, "reminders", e, later))
		want := []string{"r", "r@" + later.Format(time.RFC3339Nano)}
		var got []string
		await(g.ctx, t, "the later event", func() bool {
			got = nil
			for _, e := range g.read(access.Admin, reminders) {
				got = append(got, e.ID)
			}
			return slices.Contains(got, want[1])
		})
		if !slices.Equal(got, want) {
			t.Errorf("held level %t: got the events %q, want %q", isHeld, got, want)
		}
	}
}
