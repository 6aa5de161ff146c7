package server

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/pprof"
	"net/netip"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/silence"
	"github.com/edri-io/edri/router/connector"
	"github.com/edri-io/edri/server/api"
	"github.com/edri-io/edri/server/host"
	"github.com/edri-io/edri/server/internal/metrics"
)

// openHTTP prepares the HTTP server: the API, and the pages for operators. hostnames are the
// names by which browsers may reach it over loopback.
func (s *Server) openHTTP(hostnames []string) error {
	s.host = host.New(s.logger)
	s.host.Alarms = hostAlarms{s.node}
	build := ReadBuild()
	registry, err := metrics.New(metrics.Sources{
		Node: s.node, Machines: s.machines, Host: s.host, Links: s.connector, Targets: s.targets,
		Version: build.Version, Revision: build.Revision,
	}, s.logger, append(s.latencies, s.certs, s.clients)...)
	if err != nil {
		return err
	}
	refusals, err := api.NewRefusals(registry, s.logger)
	if err != nil {
		return err
	}
	refusals.Lacked = s.lockouts.Refused
	refusals.ShutOut = s.lockouts.ShutOut
	streams, endStreams := context.WithCancel(context.Background()) // ended by stop
	handler, err := api.Handler(api.Config{
		Node:        s.node,
		Router:      s.machines.Router,
		BackupKeys:  s.backupKeys,
		TargetError: s.targets.Trouble,

		WaitingLinks: connector.Waiting,
		Keys:         true,
		Schedules:    s.machines.Schedules,
		Workflows:    s.machines.Workflows,
		Access:       s.machines.Access,
		Types:        s.machines.Types,
		Links:        s.connector,
		Tunnels:      s.machines.Tunnels,
		Blobs:        s.node,
		Rates:        s.rates.list,
		Host:         s.serveWorker,
		Limits:       s.cfg.Limits,
		Version:      build.Version,
		Registerer:   registry,
		Metrics:      registry,
		Lifetime:     streams,
		Corrupt:      s.node.Damaged,
		Logger:       s.logger,
	})
	if err != nil {
		endStreams()
		return err
	}
	s.endStreams, s.awaitStreams = endStreams, handler.(interface{ Wait() }).Wait
	if s.virtual != nil {
		handler = s.virtual.Handler(handler)
	}
	if s.socket, err = listenLocally(s.cfg.DataDir); err != nil {
		s.logger.Warn("this node is not reached over a socket", "error", err)
	}
	s.http = api.NewServer(s.countRequests(api.GuardHostnames(hostnames, s.withConsole(api.Identify(s.rights, refusals, withAdmin(handler))))),
		api.Times{Headers: s.cfg.HeaderTimeout, Idle: s.cfg.IdleTimeout})
	s.http.HTTP2.PingTimeout = silence.PingTimeout // serve gives it only listeners of that package
	if s.certs != nil {
		s.certs.wrong = refusals.WrongCertificate
		s.http.ConnState = s.certs.watch
	}
	// Its messages are about clients that misbehave.
	s.http.ErrorLog = slog.NewLogLogger(s.logger.Handler(), slog.LevelDebug)
	return nil
}

// countRequests keeps s.requests current, so that a stop knows whether it cuts a request off.
func (s *Server) countRequests(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.requests.Add(1)
		defer s.requests.Add(-1)
		h.ServeHTTP(w, r)
	})
}

// withAdmin adds the administrator's paths to the API.
func withAdmin(handler http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", handler)
	admin := http.NewServeMux()
	admin.HandleFunc("/debug/pprof/", pprof.Index)
	admin.HandleFunc("/debug/pprof/cmdline", pprof.Cmdline)
	admin.HandleFunc("/debug/pprof/profile", pprof.Profile)
	admin.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	admin.HandleFunc("/debug/pprof/trace", pprof.Trace)
	mux.Handle("/debug/pprof/", fromThisMachine(api.ForReadersOf(core.PartProfiles, admin)))
	return mux
}

// fromThisMachine lets callers through who have said who they are, or are on this machine: profiles
// show memory and cost processor time, also in a cluster that is open to everybody.
func fromThisMachine(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		from, err := netip.ParseAddrPort(r.RemoteAddr)
		if api.IsAnonymous(r) && (err != nil || !from.Addr().Unmap().IsLoopback()) {
			http.Error(w, "only from the node's own machine", http.StatusForbidden)
			return
		}
		h.ServeHTTP(w, r)
	})
}
