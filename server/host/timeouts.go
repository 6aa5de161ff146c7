package host

import (
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
)

const tick = time.Second

// Ticks after which a connection ends.
const (
	silentTicks  = 5    // without a byte
	debugTicks   = 3600 // the same while a debugger is attached
	stalledTicks = 60   // without an answer to a turn, or in one write
)

// pulse has the signs of the SDK's life. watch resets heard, answered and wrote at each tick.
type pulse struct {
	greeted, debug atomic.Bool
	// listening is false while the reader is busy: then the SDK cannot be heard.
	listening, heard atomic.Bool
	writing, wrote   atomic.Bool
	// waiting counts the copies that wait for an answer.
	waiting  atomic.Int64
	answered atomic.Bool
}

// watch pings the SDK and ends a connection that has stalled.
func (c *conn) watch() {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	defer c.share(0)
	p := &c.pulse
	var silent, unanswered, unread int
	count := func(ticks *int, bad bool) {
		*ticks++
		if !bad {
			*ticks = 0
		}
	}
	for {
		select {
		case <-c.life.Done():
			return
		case <-ticker.C:
		}
		debug := p.debug.Load()
		count(&silent, !p.heard.Swap(false) && p.listening.Load() || !p.greeted.Load())
		count(&unanswered, !p.answered.Swap(false) && p.waiting.Load() > 0 && !debug)
		count(&unread, !p.wrote.Swap(false) && p.writing.Load() && !debug)
		switch {
		case silent >= silentTicks && !debug, silent >= debugTicks:
			c.end(event.Errorf(event.CodeUnavailable, "the worker was silent for %d s", silent))
		case unanswered >= stalledTicks:
			c.end(event.Errorf(event.CodeUnavailable, "the worker has answered no turn for %d s; its code may be stuck", unanswered))
		case unread >= stalledTicks:
			c.end(event.Errorf(event.CodeUnavailable, "the worker has not read its connection for %d s", unread))
		case !p.writing.Load():
			c.send("ping", struct{}{})
		}
		c.share(c.budget.total())
		c.offerCredits()
		c.leave()
	}
}
