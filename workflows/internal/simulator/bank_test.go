package simulator

import (
	"slices"
	"sync"
	"time"
)

// call is a call that has reached the bank.
type call struct {
	id     string // empty: the bank cannot drop a repeat
	work   *part
	refund bool
	at     time.Time
}

// bank books labeled work, and drops each call whose id it knows. No restore reaches it.
type bank struct {
	report *report
	fixed  chan struct{} // closed when the outage ends

	mu       sync.Mutex
	calls    []call
	balances map[string]int // by label
}

func (b *bank) isDown() bool {
	select {
	case <-b.fixed:
		return false
	default:
		return true
	}
}

// enter takes a call. It books other work under a known id too, so that one fault causes one breach.
func (b *bank) enter(c call) {
	b.mu.Lock()
	defer b.mu.Unlock()
	c.at = time.Now()
	known := where(b.calls, func(old call) bool { return c.id != "" && old.id == c.id })
	b.calls = append(b.calls, c)
	if slices.ContainsFunc(known, func(old call) bool { return old.work == c.work && old.refund == c.refund }) {
		return
	}
	label := c.work.label
	if len(known) > 0 {
		b.report.breach(sharedID, known[0].work, "%s came with its id", label)
	}
	if c.refund {
		b.report.log("  the bank refunds %s", label)
		if b.balances[label] == 0 {
			b.report.breach(refundedTwice, c.work, "under the id %s", c.id)
		}
		b.balances[label] = max(0, b.balances[label]-1)
		return
	}
	b.report.log("  the bank books %s", label)
	b.balances[label]++
	switch {
	case b.balances[label] == 1:
	case len(known) > 0: // A real bank drops this call, so the shared id is the only breach.
	case c.work.is(wire):
		b.report.breach(begunTwice, c.work, "it runs at most once")
	case c.work.is(update):
		b.report.breach(updatedTwice, c.work, "under the id %s", c.id)
	default:
		b.report.breach(bookedTwice, c.work, "under the id %q", c.id)
	}
}

func (b *bank) balance(work *part) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.balances[work.label]
}

func (b *bank) callsWhere(keep func(call) bool) []call {
	b.mu.Lock()
	defer b.mu.Unlock()
	return where(b.calls, keep)
}
