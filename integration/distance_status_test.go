package integration

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/base/timing"
)

func TestClusterStatusShowsRoundTripsAndWarnsOfShortTimeouts(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := prepareApart(t, 3, 70*time.Millisecond)
	ctx := within(t, time.Minute)
	must(t, c.StartAll(ctx))
	must(t, c.WaitReady(ctx))
	trip := regexp.MustCompile(` \d{2,}\.\dms to n\d`)
	for {
		status := edri(t, c.URLs()[0], nil, "cluster", "status")
		if len(trip.FindAllString(status.stdout, -1)) == 6 && strings.Contains(status.stderr, "a timeout of 350ms is too short") {
			return
		}
		if timing.Sleep(ctx, 200*time.Millisecond) != nil {
			t.Fatalf("cluster status prints:\n%s%s", status.stdout, status.stderr)
		}
	}
}
