package client

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
)

// Limits on the delay between retries. Writes retry sooner than reads, because a failover takes about a second and
// blocks every caller.
const (
	firstWait    = 5 * time.Millisecond
	maxWriteWait = 100 * time.Millisecond
	maxReadWait  = 1 * time.Second
	maxAskedWait = 1 * time.Minute // upper limit for a server's RetryAfter
)

// noticeAfter is how long retries may fail before the client logs a warning.
const noticeAfter = 3 * time.Second

// backoff implements exponential backoff with jitter, and tracks how long the retries have been failing.
type backoff struct {
	pauses        timing.Backoff
	giveUp        time.Duration // Config.GiveUpAfter; 0 means never give up
	cannotSucceed func() bool   // reports that retries cannot succeed; ignored if giveUp is 0
	logger        *slog.Logger
	since         time.Time // time of the first failure since the last success
	warned        bool      // a warning was logged since the last success
}

func (c *Client) newBackoff(max time.Duration) backoff {
	return backoff{pauses: timing.Backoff{First: firstWait, Max: max}, giveUp: c.cfg.GiveUpAfter, cannotSucceed: c.servers.allRefuse, logger: c.cfg.Logger}
}

// succeeded resets the backoff after a successful call.
func (b *backoff) succeeded() {
	b.pauses.Reset()
	b.since, b.warned = time.Time{}, false
}

// callLength says how long a working node may take to answer a call.
type callLength bool

const (
	brief   callLength = false
	lasting callLength = true // the node may answer late, because it waits for other programs
)

// try makes one attempt at a call, and detects the end of an outage while a long-running call is still open.
//
// An open call does not prove that the outage is over, because a frozen node also keeps calls open. So after earlier
// failures, try also polls the node's status. It resets the backoff once the node knows a leader.
func (b *backoff) try(ctx context.Context, n *server, length callLength, call func(context.Context, *server) error) error {
	if length == brief || b.since.IsZero() {
		return call(ctx, n)
	}
	looks := timing.Backoff{First: longEnough, Max: maxWatch}
	if b.giveUp > 0 {
		looks.First = min(longEnough, b.giveUp/2+1)
	}
	held, answered := context.WithCancel(ctx)
	var asking sync.WaitGroup
	asking.Go(func() {
		for timing.Sleep(held, looks.Next()) == nil {
			if n.knowsLeader(held) {
				b.succeeded()
				return
			}
		}
	})
	defer asking.Wait()
	defer answered()
	return call(ctx, n)
}

// pause waits before the next attempt. The RetryAfter of the last attempt's error may extend the wait. pause returns
// false immediately if ctx has ended or it is time to give up.
func (b *backoff) pause(ctx context.Context, err *event.Error) bool {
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
