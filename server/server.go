package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/freeport"
	"github.com/edri-io/edri/internal/base/silence"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/router/connector"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/server/host"
	"github.com/edri-io/edri/server/internal/lockouts"
	"github.com/edri-io/edri/server/internal/metrics"
	"github.com/edri-io/edri/server/internal/raftlogger"
	"github.com/edri-io/edri/server/internal/targets"
	"github.com/edri-io/edri/server/machines"
	"github.com/edri-io/edri/server/virtual"
)

// How long the parts of a graceful stop may take: together less than stopWithin,
// after which the process ends as it is. (It may, at any time: the log makes
// that safe.)
const (
	stopWithin     = 4800 * time.Millisecond
	finishManagers = config.FinishManagers   // handlers that run, their settlements, and the starts of at-most-once steps
	finishRequests = 1200 * time.Millisecond // requests under way, and streams that were told to end
	finishWorkers  = 1000 * time.Millisecond // the last commits for hosted workers, during finishRequests
	handOver       = 2000 * time.Millisecond // leadership
)

// Options are the arguments of New besides the configuration.
type Options struct {
	// Logger gets the node's log. Default: discarded.
	Logger *slog.Logger
	// Exit ends the process when the node cannot trust its storage any more; it
	// must not return. Required.
	Exit func(code int)
	// Tune changes the configuration of the node, for tests; default: nothing.
	Tune func(*consensus.Config)
	// Managers run with the node, in its process, beside the workers of the
	// configuration.
	Managers []*managers.Manager
	// Services run with the node too. Each is run again if it ends.
	Services []Service
	// Restart replaces the process with a new one, after damage that the next start repairs. It
	// returns only if it cannot. Default: Exit.
	Restart func() error
	// Virtual is the clock of `edri workflow test-server`. Other programs leave it nil.
	Virtual *virtual.Clock
}

// Service uses the cluster from within the process of a node, as a gateway does.
type Service struct {
	Name string // for logs and alarms
	// Run serves until ctx ends. The client is closed afterwards.
	Run func(ctx context.Context, c *client.Client) error
}

// Server is a node with its API.
type Server struct {
	cfg    config.Config
	logger *slog.Logger
	opened time.Time

	node         *consensus.Node
	machines     *machines.Set
	virtual      *virtual.Clock // nil: time is real
	connector    *connector.Connector
	connected    chan struct{} // closed when connector is set
	latencies    []prometheus.Collector
	managers     []*managers.Manager
	services     []Service
	port         net.Listener
	socket       net.Listener // nil: it could not be opened
	members      memberListener
	certs        *certificates    // nil: the node speaks no TLS
	backupKeys   *encryption.Keys // nil: the node does not encrypt
	clients      *connections
	rights       *rights
	targets      *targets.Members
	http         *http.Server
	serving      atomic.Pointer[http.Server] // http, once it serves
	requests     atomic.Int64                // whose handlers are running
	host         *host.Host                  // of workers in other languages
	endStreams   context.CancelFunc          // also makes the node say that it is not ready
	awaitStreams func()                      // that have left the HTTP server

	started  atomic.Bool
	wasReady atomic.Bool
	stopping atomic.Bool
	failed   sync.Once
	tasks    sync.WaitGroup
	rates    rates

	lockouts lockouts.Watcher
}

// New opens the ports and the data directory. Close or Run must follow.
func New(cfg config.Config, opts Options) (*Server, error) {
	if opts.Exit == nil {
		return nil, errors.New("server: Options.Exit is required")
	}
	if checking.On() {
		return nil, fmt.Errorf("server: no node starts in a program that only replays histories, see %s in the environment", checking.Env)
	}
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	if err := cfg.Check(); err != nil {
		return nil, err
	}
	s := &Server{cfg: cfg, opened: time.Now(), logger: opts.Logger, managers: opts.Managers, services: opts.Services, virtual: opts.Virtual, machines: machines.New(cfg.Limits, opts.Logger)}
	if s.virtual != nil {
		s.machines.Workflows.RememberOutcomes()
	}
	// The port first: a second start of the same node fails here, with the data
	// directory untouched.
	port, err := freeport.Listen(cfg.Listen)
	if err != nil {
		return nil, fmt.Errorf("open the API's port: %w", err)
	}
	s.port = port
	s.cfg.Listen = port.Addr().String() // with the port that 0 stood for
	s.members = memberListener{newHandoffListener(port.Addr())}
	if s.certs, err = openCertificates(cfg, s.machines.Access.Revoked, s.logger); err != nil {
		return nil, errors.Join(err, port.Close())
	}
	nodeConfig := s.nodeConfig(opts)
	if nodeConfig.Archive, err = cfg.OpenArchive(); err != nil {
		return nil, errors.Join(err, port.Close())
	}
	if s.backupKeys, err = cfg.ReadBackupKeys(); err != nil {
		return nil, errors.Join(err, port.Close())
	}
	nodeConfig.Archive.Keys = s.backupKeys
	cfg.LogArchiveEndpoint(s.logger)
	if err := s.addMachines(&nodeConfig); err != nil {
		return nil, errors.Join(err, port.Close())
	}
	if opts.Tune != nil {
		opts.Tune(&nodeConfig)
	}
	if s.node, err = consensus.Open(nodeConfig); err != nil {
		return nil, errors.Join(fmt.Errorf("open node: %w", err), port.Close())
	}
	s.clients = newConnections(cfg, s.otherMembers, s.tasks.Go, s.logger)
	s.rights = newRights(s.machines.Access, s.node, s.openLogin(), !cfg.Insecure && !config.IsLoopback(s.cfg.Listen))
	s.rights.auditor = access.Auditor{Node: s.node, Logger: s.logger}
	s.targets = targets.New(targets.Parts{
		Node: s.node, Router: s.machines.Router, Settings: s.cfg, Logger: s.logger, ClientAs: s.clientAs, GrantsOf: s.rights.GrantsOf,
	})
	s.openConnector()
	if err := s.openHTTP(cfg.Hostnames()); err != nil {
		ctx, cancel := context.WithTimeout(context.Background(), handOver)
		defer cancel()
		return nil, errors.Join(err, s.node.Close(ctx), port.Close())
	}
	return s, nil
}

// addMachines adds the state machines above the journal, and their loops that run on
// the leader.
func (s *Server) addMachines(c *consensus.Config) error {
	s.latencies = metrics.TimeWork(s.machines.Router, s.machines.Workflows)
	s.machines.Router.SetPushMemory(s.cfg.PushMemory)
	mux, err := core.NewMux(s.machines.List()...)
	if err != nil {
		return fmt.Errorf("set up state machines: %w", err)
	}
	c.Machines, s.connected = mux, make(chan struct{})
	if s.certs != nil && !s.cfg.Insecure {
		op, body := access.StartClosed()
		c.First = [][]byte{core.InternalCommit(op, body, 0)}
	}
	if s.cfg.RetentionAge > 0 {
		c.First = append(c.First, core.SettingCommit(core.SettingRetentionAge, uint64(s.cfg.RetentionAge), 0))
	}
	c.Leading = []func(context.Context, *consensus.Node) error{
		func(ctx context.Context, n *consensus.Node) error { return s.machines.Timers.Run(ctx, n, s.logger) },
		func(ctx context.Context, n *consensus.Node) error { return s.machines.Router.Lead(ctx, n) },
		func(ctx context.Context, n *consensus.Node) error { return s.machines.Schedules.Lead(ctx, n) },
		s.leadRuns,
		s.leadBulkRepairs,
		func(ctx context.Context, n *consensus.Node) error { return s.machines.Workflows.LeadRetention(ctx, n) },
		s.leadLinks,
		s.leadTunnels,
		s.leadOwners,
	}
	return nil
}

// leadRuns gives runs to workers until ctx ends.
func (s *Server) leadRuns(ctx context.Context, n *consensus.Node) error {
	if s.virtual != nil {
		return s.virtual.Lead(ctx, n, s.machines)
	}
	return s.machines.Workflows.Lead(ctx, n)
}

func (s *Server) nodeConfig(opts Options) consensus.Config {
	c := s.cfg
	peers := make([]consensus.Peer, len(c.Peers))
	for i, p := range c.Peers {
		peers[i] = consensus.Peer{Name: p.ID, Address: p.Address}
	}
	var seeds func(context.Context) []string
	if len(c.Join) > 0 {
		seeds = seedsOf(c.Join, s.certs, s.logger)
	}
	return consensus.Config{
		Name: c.NodeID, Dir: c.DataDir, Peers: peers, Seeds: seeds, Replace: c.Replace, BootstrapDelay: c.BootstrapDelay(),
		StaysAlone: seeds == nil && len(peers) == 1,
		RaftListen: c.RaftListen, RaftAdvertise: c.RaftAddress(), APIURL: c.APIURL(),
		Limits:        c.Limits,
		FlushInterval: c.FlushInterval, SegmentBytes: c.SegmentBytes, Window: c.DedupWindow, SessionTTL: c.SessionTTL,
		SnapshotLogBytes: c.SnapshotLogBytes, TrailingLogBytes: c.TrailingLogBytes,
		CatchupRate: c.CatchupRate,
		ScrubRate:   c.ScrubRate, ScrubInterval: c.ScrubInterval,
		DiskReserve:      uint64(c.DiskReserve),
		HoldFeatureLevel: c.HoldFeatureLevel,
		HeartbeatTimeout: c.HeartbeatTimeout, ElectionTimeout: c.ElectionTimeout, LeaseTimeout: c.LeaseTimeout,
		Fatal:      func(code int, err error) { s.fatal(opts, code, err) },
		Logger:     s.logger,
		RaftLogger: raftlogger.New(s.logger, s.stopping.Load),
		Security:   s.certs.security(),
		API:        s.members.take,
	}
}

// URL is where the API listens.
func (s *Server) URL() string { return s.cfg.Scheme() + "://" + s.cfg.Listen }

// Node is the node itself.
func (s *Server) Node() *consensus.Node { return s.node }

// Run serves until ctx ends, then stops gracefully. It may be called once.
func (s *Server) Run(ctx context.Context) error {
	if s.started.Swap(true) {
		return errors.New("server: Run was called before; make another Server with New")
	}
	if s.cfg.Insecure && s.certs == nil {
		s.logger.Warn("nothing is encrypted or authenticated (insecure)")
	}
	s.logger.Info("node runs", "node_id", s.cfg.NodeID, "server_id", s.node.ServerID(), "data_dir", s.cfg.DataDir,
		"api", s.cfg.APIURL(), "raft", s.cfg.RaftAddress(), "version", ReadBuild().Version)
	watched, stopWatching := context.WithCancel(ctx)
	defer stopWatching()
	failed := s.serve(watched)
	running, err := s.startManagers()
	if err != nil {
		return errors.Join(err, s.stop(&runningManagers{stop: func() {}}))
	}
	s.tasks.Go(func() { s.watchReady(watched) })
	s.tasks.Go(func() { s.watchLockouts(watched) })
	s.tasks.Go(func() { s.sampleRates(watched) })
	s.tasks.Go(func() { s.machines.Workflows.Count(watched, s.node.View) })
	select {
	case <-ctx.Done():
		s.logger.Info("node stops", "reason", context.Cause(ctx))
	case err = <-failed:
		s.logger.Error("API failed", "error", err)
	}
	stopWatching()
	return errors.Join(err, s.stop(running))
}

// serve serves the API until it is shut down, and watches the certificates until ctx ends. The
// channel gets the error of a port that fails, or the reason why the node must not serve.
func (s *Server) serve(ctx context.Context) <-chan error {
	port := silence.Listener(s.clients.Listener(s.port))
	if s.certs != nil {
		port = s.certs.listener(port, s.cfg.Insecure, s.cfg.HeaderTimeout)
		s.tasks.Go(func() { s.certs.run(ctx, s.node, s.logger) })
	}
	s.tasks.Go(func() { s.watchTokens(ctx) })
	s.tasks.Go(func() { s.watchBlobQuota(ctx) })
	if s.rights.login != nil {
		s.tasks.Go(func() { s.rights.login.Run(ctx) })
	}
	failed := make(chan error, 4)
	s.tasks.Go(func() {
		if err := s.rights.learn(ctx); err != nil {
			failed <- err
		}
	})
	s.serving.Store(s.http)
	listeners := []net.Listener{port, silence.Listener(s.members)}
	if s.socket != nil {
		listeners = append(listeners, silence.Listener(s.socket))
	}
	for _, l := range listeners {
		s.tasks.Go(func() {
			if err := s.http.Serve(l); !errors.Is(err, http.ErrServerClosed) {
				failed <- fmt.Errorf("serve the API: %w", err)
			}
		})
	}
	return failed
}

// Close releases the resources that New opened. It is for a server that is not run.
func (s *Server) Close() error {
	if s.started.Swap(true) {
		return nil
	}
	err := errors.Join(s.stop(&runningManagers{stop: func() {}}), ignoreClosed(s.port.Close()))
	if s.socket != nil {
		err = errors.Join(err, ignoreClosed(s.socket.Close()))
	}
	return err
}

// ErrStopTooSlow says that the graceful stop took too long and was abandoned.
var ErrStopTooSlow = errors.New("graceful stop took too long")

func (s *Server) stop(running *runningManagers) error {
	s.stopping.Store(true)
	done := make(chan error, 1)
	go func() { done <- s.stopParts(running) }()
	timer := time.NewTimer(stopWithin)
	defer timer.Stop()
	select {
	case err := <-done:
		if err == nil {
			s.logger.Info("node has stopped")
		}
		return err
	case <-timer.C:
		return ErrStopTooSlow // and the process ends with its goroutines
	}
}

// stopParts ends one part after the other: the node hands leadership over,
// nobody is sent here any more, nobody is served, the state in memory is
// written. Leadership goes first, so that the cluster accepts writes while the
// rest ends.
func (s *Server) stopParts(running *runningManagers) error {
	ctx, cancel := context.WithTimeout(context.Background(), finishManagers)
	var starts sync.WaitGroup
	starts.Go(func() { s.host.FinishStarts(ctx) })
	if err := running.end(finishManagers); err != nil {
		s.logger.Warn("managers are cut off", "error", err)
	}
	starts.Wait()
	cancel()
	ctx, cancel = context.WithTimeout(context.Background(), handOver)
	s.node.HandOver(ctx)
	cancel()
	s.endStreams()
	ctx, cancel = context.WithTimeout(context.Background(), finishRequests)
	defer cancel()
	err := s.http.Shutdown(ctx)
	if err != nil {
		// Shutdown also waits for connections without a request: new ones, and those of HTTP/2 that the client has not closed.
		if s.requests.Load() > 0 {
			s.logger.Warn("requests are cut off", "error", err)
		}
		err = ignoreClosed(s.http.Close())
	}
	s.host.Wait()    // the HTTP server does not wait for WebSockets,
	s.awaitStreams() // nor for server-sent events
	s.tasks.Wait()
	ctx, cancel = context.WithTimeout(context.Background(), handOver)
	defer cancel()
	if cerr := s.node.Close(ctx); cerr != nil {
		err = errors.Join(err, fmt.Errorf("close node: %w", cerr))
	}
	return err
}

func ignoreClosed(err error) error {
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}
