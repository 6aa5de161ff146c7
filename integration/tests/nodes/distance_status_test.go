package nodes_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/base/timing"
)

func TestClusterStatusShowsRoundTripsAndWarnsOfShortTimeouts(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.PrepareApart(t, 3, 70*time.Millisecond)
	ctx := harness.Within(t, time.Minute)
	harness.Must(t, c.StartAll(ctx))
	harness.Must(t, c.WaitReady(ctx))
	trip := regexp.MustCompile(` \d{2,}\.\dms to n\d`)
	for {
		status := harness.Edri(t, c.URLs()[0], nil, "cluster", "status")
		if len(trip.FindAllString(status.Stdout, -1)) == 6 && strings.Contains(status.Stderr, "a timeout of 350ms is too short") {
			return
		}
		if timing.Sleep(ctx, 200*time.Millisecond) != nil {
			t.Fatalf("cluster status prints:\n%s%s", status.Stdout, status.Stderr)
		}
	}
}
