package connector

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/forward"
)

// olderSide raises an alarm if the other cluster is too old to recognize retries, and so may do work twice. That is the
// case below the feature level feature.Calls. The alarm applies only while the link forwards requests from runs, or
// requests with idempotency keys.
type olderSide struct {
	link   string
	status func(context.Context) (client.Status, error)
	raise  func(text string)
	clear  func()

	mu         sync.Mutex
	knowsCalls bool
	next       time.Time // the earliest time of the next check of the feature level
}

func (m *member) newOlderSide() *olderSide {
	subject := fmt.Sprintf("calls of link %q in %q", m.link.Name, m.subscription.Name)
	return &olderSide{
		link: m.link.Name, status: m.to.client.Status,
		raise: func(text string) { m.cfg.Node.Alarm(subject, text) },
		clear: func() { m.cfg.Node.ClearAlarms(subject, nil) },
	}
}

// notice checks the other cluster's feature level before a request with an idempotency key is forwarded.
func (o *olderSide) notice(ctx context.Context, key string) {
	if _, _, ok := forward.CallOf(key); !ok {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.knowsCalls || time.Now().Before(o.next) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, probeWithin)
	defer cancel()
	status, err := o.status(ctx)
	o.next = time.Now().Add(probeEvery)
	switch {
	case err != nil:
		// The feature level is unknown for now. The check is repeated for a later request.
	case status.FeatureLevel >= feature.Calls:
		o.knowsCalls = true
		o.clear()
	default:
		o.raise(fmt.Sprintf("link %s takes requests to a cluster with feature level %d, which may do the work of a repeated request twice; "+
			"upgrade all its nodes, and check there for repeats", o.link, status.FeatureLevel))
	}
}
