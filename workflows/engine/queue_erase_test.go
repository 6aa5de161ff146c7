package engine

import (
	"bytes"
	"testing"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

func TestAnErasureHashesIdleKeysAndKeepsTheirRates(t *testing.T) {
	p, now := queued(t, &queueLimits{RatePerKey: n32(1), Per: new(int64(time.Hour))})
	leftovers := func() []core.Leftover {
		v := p.Core.View()
		defer v.Close()
		list, err := v.Leftovers(1)
		if err != nil {
			t.Fatal(err)
		}
		return list
	}
	mentions := func(machine string, lo, hi []byte) (n int) {
		v := p.Core.View()
		defer v.Close()
		it := v.Scan(machine, lo, hi, false)
		defer it.Close()
		for it.Next() {
			n += bytes.Count(it.Key(), []byte("ann")) + bytes.Count(it.Value(), []byte("ann"))
		}
		return n
	}
	inClear := func() int {
		return mentions(rows.Table, []byte{rows.KindQueueKey}, []byte{rows.KindQueueKey + 1}) + mentions("timers", nil, nil)
	}
	p.imports("ann-1 bob-1 bob-2")
	p.mustStep("ann-1", completeRecord("1"))
	p.mustStep("bob-1", completeRecord("1"))
	equal(t, "mentions before", inClear(), 2)

	p.Apply(core.FeatureCommit(feature.EraseQueueKeys, 0)) // the keys are from before it
	p.Apply(core.EraseCommit("e", 0))
	for _, l := range append(leftovers(), leftovers()...) { // each node proposes them
		p.Apply(core.InternalCommit(l.Op, l.Body, 0))
	}
	equal(t, "mentions afterwards", inClear(), 0)

	p.imports("ann-2 cy-1")
	p.wantGoing("cy-1")
	p.mustStep("cy-1", completeRecord("1"))
	equal(t, "leftovers beside new work", len(leftovers()), 0)
	*now += int64(time.Hour + time.Second)
	p.ring()
	p.wantGoing("bob-2 ann-2")
	equal(t, "rows of keys", p.count(rows.KindQueueKey), 2)
}
