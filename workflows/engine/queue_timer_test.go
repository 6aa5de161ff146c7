package engine

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

func TestPriorityDecidesWhenRatesFreeUpTogether(t *testing.T) {
	t.Parallel()
	for level, first := range map[uint32]string{feature.RatesTogether - 1: "b-1", feature.RatesTogether: "a-2"} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			p, now := queued(t, &queueLimits{Rate: n32(1), RatePerKey: n32(1)})
			p.Apply(core.FeatureCommit(level, 0))
			p.imports("a-1 b-1")        // sets the queue's timer
			p.begin(importOf("a-2", 1)) // sets the key's timer for the same time
			*now += int64(1100 * time.Millisecond)
			p.ring()
			p.wantGoing("a-1 " + first)
			p.Reopen()
			*now += int64(1100 * time.Millisecond)
			p.ring()
			equal(t, "permits", p.queue("imports").Granted, 3)
		})
	}
}
