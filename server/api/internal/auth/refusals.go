package auth

import (
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/host"
)

const (
	// refusalInterval is how often the refusals of one principal are logged at most.
	refusalInterval = time.Second
	// maxRefused bounds the principals whose last refusal is remembered.
	maxRefused = 1000
)

// Refusals counts and logs the requests that lacked a credential or a right. A nil value does nothing.
type Refusals struct {
	// Lacked and ShutOut report to the fields of api.Refusals, which documents them.
	Lacked  func(principal string, right, settles core.Right, granted func() bool)
	ShutOut func(serves core.Object)

	total  *prometheus.CounterVec
	logger *slog.Logger

	wrong   wrongLogins
	limited prometheus.Counter // see slow

	mu     sync.Mutex
	logged map[string]time.Time // by principal
}

// NewRefusals registers the metrics of refusals.
func NewRefusals(r prometheus.Registerer, logger *slog.Logger) (*Refusals, error) {
	total := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "edri_api_refused_total",
		Help: "Number of requests and commits rejected for a missing credential or permission, by error code.",
	}, []string{"code"})
	limited := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "edri_api_logins_limited_total",
		Help: "Number of failed authentications that were throttled, because their address sent too many wrong tokens.",
	})
	for _, c := range []prometheus.Collector{total, limited} {
		if err := r.Register(c); err != nil {
			return nil, fmt.Errorf("register metrics: %w", err)
		}
	}
	return &Refusals{total: total, limited: limited, logger: logger, logged: map[string]time.Time{}}, nil
}

// saw takes the error of a request, which may be any. Its text names the right.
func (r *Refusals) saw(principal, path string, err *event.Error) {
	if r == nil || err == nil || err.Code != event.CodeDenied && err.Code != event.CodeUnauthenticated {
		return
	}
	r.total.WithLabelValues(string(err.Code)).Inc()
	if r.mayLog(principal, time.Now()) {
		r.logger.Warn("a caller was refused", "principal", principal, "path", path, "code", err.Code, "reason", err.Message)
	}
}

func (r *Refusals) mayLog(principal string, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.logged[principal]) < refusalInterval {
		return false
	}
	if len(r.logged) >= maxRefused {
		maps.DeleteFunc(r.logged, func(_ string, at time.Time) bool { return now.Sub(at) >= refusalInterval })
		if len(r.logged) >= maxRefused {
			return false
		}
	}
	r.logged[principal] = now
	return true
}

// lacked reports a right of a refused call, unless the caller has that right.
func (c Caller) lacked(right core.Right) { c.LackedIn(right, core.Right{}) }

// LackedIn is lacked for the handler of a subscription.
func (c Caller) LackedIn(right, settles core.Right) {
	granted := func() bool { return c.Needs(right) == nil }
	if c.refusals != nil && c.refusals.Lacked != nil && !granted() {
		c.refusals.Lacked(c.Principal, right, settles, granted)
	}
}

// servedBy has the paths that workers and consumers call when they connect, and the kinds of work that they serve.
var servedBy = map[string][]core.Object{
	host.Path:                              {core.Workflows, core.Subscriptions},
	rpcnames.ClusterStatusProcedure:        {core.Workflows, core.Subscriptions}, // a Go program first asks for the epoch
	rpcnames.WorkflowsDefineProcedure:      {core.Workflows},
	rpcnames.WorkflowsWorkProcedure:        {core.Workflows},
	rpcnames.SubscriptionsGetProcedure:     {core.Subscriptions},
	rpcnames.SubscriptionsCreateProcedure:  {core.Subscriptions},
	rpcnames.SubscriptionsDeliverProcedure: {core.Subscriptions},
	rpcnames.SubscriptionsFetchProcedure:   {core.Subscriptions},
}

// shutOut reports a worker or a consumer that may not call at all.
func (c Caller) shutOut(err *event.Error) {
	if c.refusals == nil || c.refusals.ShutOut == nil || err.Code != event.CodeDenied && err.Code != event.CodeUnauthenticated {
		return
	}
	for _, object := range servedBy[c.path] {
		c.refusals.ShutOut(object)
	}
}
