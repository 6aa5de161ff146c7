package metrics

import (
	"fmt"
	"log/slog"
	"net/http"
	"sync"

	gometrics "github.com/armon/go-metrics"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/router/connector"
	"github.com/edri-io/edri/server/api"
	"github.com/edri-io/edri/server/host"
	"github.com/edri-io/edri/server/internal/targets"
	"github.com/edri-io/edri/server/machines"
)

// raftSeries is where Raft's own measurements go. Raft (through
// hashicorp/go-metrics/compat) and raft-wal both write to the one global of
// armon/go-metrics, unless built with the tag hashicorpmetrics; so there is one
// sink in a process, and nodes that share a process share it.
var raftSeries = sync.OnceValues(func() (prometheus.Collector, error) {
	sink := newSampleSink()
	conf := gometrics.DefaultConfig("")
	conf.EnableHostname = false
	conf.EnableRuntimeMetrics = false
	if _, err := gometrics.NewGlobal(conf, sink); err != nil {
		return nil, fmt.Errorf("install sink of raft's metrics: %w", err)
	}
	return sink, nil
})

// Sources are the parts of a node that have metrics.
type Sources struct {
	Node     *consensus.Node
	Machines *machines.Set
	Host     *host.Host
	Links    *connector.Connector
	Targets  *targets.Members

	Version, Revision string // of the binary
}

// Registry has the series that all callers see, and serves /metrics.
type Registry struct {
	*prometheus.Registry
	from   Sources
	logger *slog.Logger
}

// New returns a registry with the series of the process, of Raft, of the sources and of more collectors.
func New(from Sources, logger *slog.Logger, more ...prometheus.Collector) (*Registry, error) {
	raft, err := raftSeries()
	if err != nil {
		return nil, err
	}
	registry := prometheus.NewRegistry()
	for _, c := range append([]prometheus.Collector{
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		raft,
		&nodeCollector{from.Node.Status, from.Version, from.Revision},
		&routerCollector{from.Machines.Router.Stats},
		quarantineCollector{from.Node},
		archiveCollector{from.Node},
		&timesCollector{from.Node, from.Machines.Schedules},
		&keysCollector{from.Node},
		&blobsCollector{from.Node},
		&workflowsCollector{from.Node, from.Machines.Workflows},
		tunnelsCollector{from.Machines.Tunnels},
		hostCollector{from.Host},
	}, more...) {
		if err := registry.Register(c); err != nil {
			return nil, fmt.Errorf("register metrics: %w", err)
		}
	}
	return &Registry{registry, from, logger}, nil
}

// ServeHTTP serves the common series, and the series of the subscriptions, queues and links that the
// caller may read: the right to read metrics alone reveals no name.
func (m *Registry) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	from := m.from
	named := prometheus.NewRegistry()
	named.MustRegister(&subscriptionsCollector{from.Machines.Router, api.HiddenFrom(r, core.Subscriptions)})
	named.MustRegister(pushCollector{from.Targets, api.HiddenFrom(r, core.Subscriptions)})
	named.MustRegister(queuesCollector{from.Node, from.Machines.Workflows, api.HiddenFrom(r, core.Queues)})
	named.MustRegister(&linksCollector{from.Links, api.HiddenFrom(r, core.Links)})
	promhttp.HandlerFor(prometheus.Gatherers{withRaftHelp{m.Registry}, named}, promhttp.HandlerOpts{
		ErrorHandling: promhttp.ContinueOnError, // a node that is in trouble is the one to look at
		ErrorLog:      metricsLog{m.logger},
	}).ServeHTTP(w, r)
}

// metricsLog is the logger of promhttp.
type metricsLog struct{ logger *slog.Logger }

func (l metricsLog) Println(v ...any) { l.logger.Error("metrics could not be collected", "error", v) }
