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

// Bounds of the wait before another try. Writes are quicker: a failover takes
// about a second, and every caller waits for it.
const (
	firstWait    = 5 * time.Millisecond
	maxWriteWait = 100 * time.Millisecond
	maxReadWait  = 1 * time.Second
	maxAskedWait = 1 * time.Minute // by a server
)

// noticeAfter is the time without success after which a line is logged.
const noticeAfter = 3 * time.Second

// backoff is how long to wait between tries: doubling, with jitter, and how long
// it has been without success.
type backoff struct {
	pauses timing.Backoff
	giveUp time.Duration // 0: never
	vain   func() bool   // to try again: then it gives up earlier, if at all
	logger *slog.Logger
	since  time.Time // of the first failure since the last success
	told   bool      // the log, since then
}

func (c *Client) newBackoff(max time.Duration) backoff {
	return backoff{pauses: timing.Backoff{First: firstWait, Max: max}, giveUp: c.cfg.GiveUpAfter, vain: c.servers.allRefuse, logger: c.cfg.Logger}
}

// succeeded starts over.
func (b *backoff) succeeded() {
	b.pauses.Reset()
	b.since, b.told = time.Time{}, false
}

// callLength says how long a working node may hold a call.
type callLength bool

const (
	brief   callLength = false
	lasting callLength = true // the answer waits for other programs
)

// try makes a call. An outage is over when a node that knows a leader holds a lasting call. The
// length of the call alone would not prove that: a node that stands still holds calls too.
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

// pause waits before the next try; the last failed with err, which may say how long to wait. It
// returns false, at once, when ctx has ended or it is time to give up.
func (b *backoff) pause(ctx context.Context, err *event.Error) bool {
	now := time.Now()
	if b.since.IsZero() {
		b.since = now
	}
	if b.giveUp > 0 && (now.Sub(b.since) >= b.giveUp || b.vain()) {
		return false
	}
	if !b.told && now.Sub(b.since) >= noticeAfter {
		b.told = true
		b.logger.Warn("no server serves yet, trying again", "error", err)
	}
	// Half fixed, half random, so that clients that failed together part.
	wait := timing.Jitter(b.pauses.Next())
	if asked := min(err.RetryAfter, maxAskedWait); asked > 0 {
		wait = max(wait, asked+rand.N(asked/4+1))
	}
	if b.giveUp > 0 {
		wait = min(wait, b.giveUp-now.Sub(b.since)) // the last try is at its end
	}
	return timing.Sleep(ctx, wait) == nil
}
