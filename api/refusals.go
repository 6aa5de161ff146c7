package api

import (
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/worker/host"
)

const (
	// refusalInterval is how often the refusals of one principal are logged at most.
	refusalInterval = time.Second
	// maxRefused bounds the principals whose last refusal is remembered.
	maxRefused = 1000
)

// Refusals counts requests that lacked a credential or a right, and logs some of
// them. A nil one does nothing.
type Refusals struct {
	// Lacked, if set before the first request, is called with each right for which a commit, a stream or a call that
	// names its object is refused. granted reports whether the principal has got the right since. If the commit had a
	// handler's effects, settles is the right to consume the handler's subscription.
	Lacked func(principal string, right, settles core.Right, granted func() bool)
	// ShutOut, if set before the first request, is called when a worker or a consumer is refused before it has named
	// its workflows or subscriptions: it has no role, or no valid credential.
	ShutOut func(serves core.Object)

	counted *authRefusals
}

// authRefusals counts and logs the requests that lacked a credential or a right. A nil value does nothing.
type authRefusals struct {
	// lacked and shutOut report to the fields of api.Refusals, which documents them.
	lacked  func(principal string, right, settles core.Right, granted func() bool)
	shutOut func(serves core.Object)

	total  *prometheus.CounterVec
	logger *slog.Logger

	wrong   wrongLogins
	limited prometheus.Counter // see slow

	mu     sync.Mutex
	logged map[string]time.Time // by principal
}

// NewRefusals returns Refusals whose metric is registered.
func NewRefusals(r prometheus.Registerer, logger *slog.Logger) (*Refusals, error) {
	counted, err := newAuthRefusals(r, logger)
	if err != nil {
		return nil, err
	}
	refusals := &Refusals{counted: counted}
	counted.lacked = refusals.reportLacked
	counted.shutOut = refusals.reportShutOut
	return refusals, nil
}

func (r *Refusals) reportLacked(principal string, right, settles core.Right, granted func() bool) {
	if r.Lacked != nil {
		r.Lacked(principal, right, settles, granted)
	}
}

func (r *Refusals) reportShutOut(serves core.Object) {
	if r.ShutOut != nil {
		r.ShutOut(serves)
	}
}

// newAuthRefusals registers the metrics of refusals.
func newAuthRefusals(r prometheus.Registerer, logger *slog.Logger) (*authRefusals, error) {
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
	return &authRefusals{total: total, limited: limited, logger: logger, logged: map[string]time.Time{}}, nil
}

// saw takes the error of a request, which may be any. Its text names the right.
func (r *authRefusals) saw(principal, path string, err *event.Error) {
	if r == nil || err == nil || err.Code != event.CodeDenied && err.Code != event.CodeUnauthenticated {
		return
	}
	r.total.WithLabelValues(string(err.Code)).Inc()
	if r.mayLog(principal, time.Now()) {
		r.logger.Warn("a caller was refused", "principal", principal, "path", path, "code", err.Code, "reason", err.Message)
	}
}

func (r *authRefusals) mayLog(principal string, now time.Time) bool {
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
func (c caller) lacked(right core.Right) { c.lackedIn(right, core.Right{}) }

// lackedIn is lacked for the handler of a subscription.
func (c caller) lackedIn(right, settles core.Right) {
	granted := func() bool { return c.needs(right) == nil }
	if c.refusals != nil && c.refusals.lacked != nil && !granted() {
		c.refusals.lacked(c.principal, right, settles, granted)
	}
}

// servedBy has the paths that workers and consumers call when they connect, and the kinds of work that they serve.
var servedBy = map[string][]core.Object{
	host.Path:                                   {core.Workflows, core.Subscriptions},
	edriv1connect.ClusterStatusProcedure:        {core.Workflows, core.Subscriptions}, // a Go program first asks for the epoch
	edriv1connect.WorkflowsDefineProcedure:      {core.Workflows},
	edriv1connect.WorkflowsWorkProcedure:        {core.Workflows},
	edriv1connect.SubscriptionsGetProcedure:     {core.Subscriptions},
	edriv1connect.SubscriptionsCreateProcedure:  {core.Subscriptions},
	edriv1connect.SubscriptionsDeliverProcedure: {core.Subscriptions},
	edriv1connect.SubscriptionsFetchProcedure:   {core.Subscriptions},
}

// shutOut reports a worker or a consumer that may not call at all.
func (c caller) shutOut(err *event.Error) {
	if c.refusals == nil || c.refusals.shutOut == nil || err.Code != event.CodeDenied && err.Code != event.CodeUnauthenticated {
		return
	}
	for _, object := range servedBy[c.path] {
		c.refusals.shutOut(object)
	}
}
