package push

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/worker/nodeconsumer"
	"github.com/edri-io/edri/managers"
)

// othersFirst is how long a refused event waits for another event to be the probe.
const othersFirst = 500 * time.Millisecond

// probing returns a consumer that handles one delivery as k does, and hands all others back. When it has
// chosen the delivery, it calls leave, which must end the context member.
//
// The leader delivers the oldest event first. If the receiver has refused an event, that event may be the
// cause, and must not be every probe. So the consumer takes as many deliveries as k, and each waits for a
// random time. The refused event waits longest. The leader still keeps the order of each key.
func probing(member context.Context, k managers.Consumer, refused event.Position, leave func()) managers.Consumer {
	if refused == 0 {
		k.Concurrency = 1
	}
	if k.Concurrency > 1 {
		k.Await = func(ctx context.Context, d managers.Delivery) context.Context {
			wait := othersFirst
			if d.Position != refused {
				wait = rand.N(othersFirst / 5)
			}
			_ = timing.Sleep(member, wait)
			return ctx
		}
	}
	var chosen atomic.Bool
	handle := k.Handle
	k.Handle = func(ctx context.Context, d managers.Delivery) managers.Settlement {
		if chosen.Swap(true) {
			return managers.Settlement{Verb: managers.Nak, InNode: nodeconsumer.GiveBack()}
		}
		leave()
		return handle(ctx, d)
	}
	return k
}
