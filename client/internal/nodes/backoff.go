package nodes

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
)

// LongEnough is the time after which an open stream counts as a success, even if it has delivered nothing.
const LongEnough = 1 * time.Second

// Limits on the delay between retries. Writes retry sooner than reads, because a failover takes about a second and
// blocks every caller.
const (
	firstWait    = 5 * time.Millisecond
	MaxWriteWait = 100 * time.Millisecond
	MaxReadWait  = 1 * time.Second
	maxAskedWait = 1 * time.Minute // upper limit for a server's RetryAfter
)

// noticeAfter is how long retries may fail before the client logs a warning.
const noticeAfter = 3 * time.Second

// Backoff implements exponential backoff with jitter, and tracks how long the retries have been failing.
type Backoff struct {
	pauses        timing.Backoff
	giveUp        time.Duration // Config.GiveUpAfter; 0 means never give up
	cannotSucceed func() bool   // reports that retries cannot succeed; ignored if giveUp is 0
	logger        *slog.Logger
	since         time.Time // time of the first failure since the last success
	warned        bool      // a warning was logged since the last success
}

// NewBackoff returns a backoff whose pauses grow up to max.
func (c *Cluster) NewBackoff(max time.Duration) Backoff {
	return Backoff{pauses: timing.Backoff{First: firstWait, Max: max}, giveUp: c.giveUpAfter, cannotSucceed: c.Servers.allRefuse, logger: c.Logger}
}

// Succeeded resets the backoff after a successful call.
func (b *Backoff) Succeeded() {
	b.pauses.Reset()
	b.since, b.warned = time.Time{}, false
}

// CallLength says how long a working node may take to answer a call.
type CallLength bool

const (
	Brief   CallLength = false
	Lasting CallLength = true // the node may answer late, because it waits for other programs
)

// try makes one attempt at a call, and detects the end of an outage while a long-running call is still open.
//
// An open call does not prove that the outage is over, because a frozen node also keeps calls open. So after earlier
// failures, try also polls the node's status. It resets the backoff once the node knows a leader.
func (b *Backoff) try(ctx context.Context, n *Server, length CallLength, call func(context.Context, *Server) error) error {
	if length == Brief || b.since.IsZero() {
		return call(ctx, n)
	}
	looks := timing.Backoff{First: LongEnough, Max: MaxWatch}
	if b.giveUp > 0 {
		looks.First = min(LongEnough, b.giveUp/2+1)
	}
	held, answered := context.WithCancel(ctx)
	var asking sync.WaitGroup
	asking.Go(func() {
		for timing.Sleep(held, looks.Next()) == nil {
			if n.knowsLeader(held) {
				b.Succeeded()
				return
			}
		}
	})
	defer asking.Wait()
	defer answered()
	return call(ctx, n)
}

// Pause waits before the next attempt. The RetryAfter of the last attempt's error may extend the wait. pause returns
// false immediately if ctx has ended or it is time to give up.
func (b *Backoff) Pause(ctx context.Context, err *event.Error) bool {
	now := time.Now()
	if b.since.IsZero() {
		b.since = now
	}
	if b.giveUp > 0 && (now.Sub(b.since) >= b.giveUp || b.cannotSucceed()) {
		return false
	}
	if !b.warned && now.Sub(b.since) >= noticeAfter {
		b.warned = true
		b.logger.Warn("no server serves yet, trying again", "error", err)
	}
	// Half of the delay is random, so that clients that failed together do not retry together.
	wait := timing.Jitter(b.pauses.Next())
	if asked := min(err.RetryAfter, maxAskedWait); asked > 0 {
		wait = max(wait, asked+rand.N(asked/4+1))
	}
	if b.giveUp > 0 {
		wait = min(wait, b.giveUp-now.Sub(b.since)) // make the last attempt when giveUp expires
	}
	return timing.Sleep(ctx, wait) == nil
}
