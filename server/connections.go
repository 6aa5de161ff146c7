package server

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/base/connlimit"
	"github.com/edri-io/edri/internal/base/oslimit"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/server/internal/metrics"
)

const (
	// membersInterval is how often refused callers may have this node look up its members.
	membersInterval = 10 * time.Second
	lookupTimeout   = time.Second
)

// connections holds the connections that clients have to the API's port to their limits. Those
// from this machine and from members are not counted: nobody far away can use up their room.
type connections struct {
	*connlimit.Limiter
	members func() []consensus.MemberStatus
	start   func(func()) // a goroutine that the server waits for
	refused *prometheus.CounterVec
	// refusedByGateway is counted by the gateway in this process, which has its own limits.
	refusedByGateway *prometheus.CounterVec

	mu     sync.Mutex
	exempt map[netip.Addr]bool // the members' addresses
	looked time.Time           // when they were looked up last
}

func newConnections(cfg config.Config, members func() []consensus.MemberStatus, start func(func()), logger *slog.Logger) *connections {
	c := &connections{
		members: members, start: start,
		refused: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "edri_api_connections_refused_total",
			Help: "Number of refused API connections, by the limit that they exceeded.",
		}, []string{"limit"}),
		refusedByGateway: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "edri_gateway_connections_refused_total",
			Help: "Number of refused connections to the web application that this node serves, by the limit that they exceeded.",
		}, []string{"limit"}),
	}
	c.Limiter = connlimit.New(connlimit.Config{
		Name: "API", User: oslimit.Client, Most: cfg.MaxConnections, MostOfOne: cfg.MaxConnectionsPerAddress,
		Exempt: c.isExempt, Refused: c.countRefusal, Logger: logger,
	})
	for _, limit := range []string{connlimit.InAll, connlimit.PerAddress, connlimit.OpenFiles} {
		c.refused.WithLabelValues(limit)
		c.refusedByGateway.WithLabelValues(limit)
	}
	return c
}

// serviceContext lets a gateway that runs with the context count its refusals.
func (c *connections) serviceContext(ctx context.Context) context.Context {
	return connlimit.WithRefusals(ctx, func(limit string) { c.refusedByGateway.WithLabelValues(limit).Inc() })
}

func (c *connections) isExempt(address netip.Addr) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return address.IsLoopback() || c.exempt[address]
}

// countRefusal also looks up the members. The caller may be one, and then gets in with its next try.
func (c *connections) countRefusal(limit string) {
	c.refused.WithLabelValues(limit).Inc()
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.looked) >= membersInterval {
		c.looked = time.Now()
		c.start(c.lookUp)
	}
}

// lookUp finds the addresses of the members.
func (c *connections) lookUp() {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout) // a server that stops waits for it
	defer cancel()
	exempt := map[netip.Addr]bool{}
	for _, m := range c.members() {
		hostname, _, err := net.SplitHostPort(m.RaftAddress)
		if err != nil {
			continue
		}
		found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", hostname) // an unknown one is looked up again
		for _, a := range found {
			exempt[a.Unmap()] = true
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.exempt = exempt
}

// otherMembers returns the members that the node knows.
func (s *Server) otherMembers() []consensus.MemberStatus {
	status, _ := s.node.Status() // a node that has no status knows none
	return status.Members
}

var descConnections = metrics.GaugeDesc("api_connections", "Number of open API connections that count towards the connection limits.")

// Describe implements prometheus.Collector.
func (c *connections) Describe(ch chan<- *prometheus.Desc) {
	ch <- descConnections
	c.refused.Describe(ch)
	c.refusedByGateway.Describe(ch)
}

// Collect implements prometheus.Collector.
func (c *connections) Collect(ch chan<- prometheus.Metric) {
	ch <- prometheus.MustNewConstMetric(descConnections, prometheus.GaugeValue, float64(c.Open()))
	c.refused.Collect(ch)
	c.refusedByGateway.Collect(ch)
}
