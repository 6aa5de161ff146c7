package api

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/core/blobs"
	"github.com/edri-io/edri/core/registry"
	"github.com/edri-io/edri/cron"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/release"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/router/tunnels"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/workflows/engine"
)

// Config configures the handler.
type Config struct {
	// Node serves the requests. Required.
	Node Node
	// Router is the node's router; nil: subscriptions and requests are not served.
	Router *router.Router
	// TargetError returns why this node cannot hand events to a subscription's target; nil: it never says.
	TargetError func(subscription string) string
	// BackupKeys encrypt the backups that the node sends; nil: backups are not encrypted.
	BackupKeys *encryption.Keys
	// WaitingLinks names the links that a restore has paused. It may be nil.
	WaitingLinks func(*core.View) ([]string, error)
	// Keys says that the node has the state machine of keys; false: they are not served.
	Keys bool
	// Schedules is the node's scheduler; nil: schedules are not served.
	Schedules *cron.Scheduler
	// Workflows is the node's engine; nil: workflows are not served.
	Workflows *engine.Engine
	// Access is the node's state machine of rights; nil: they are not served.
	Access *access.Access
	// Types is the node's state machine of event types; nil: all requests are recorded.
	Types *registry.Registry
	// Links is the node's connector; nil: links are not served.
	Links Links
	// Tunnels is the node's state machine and relay of tunnels; nil: they are not served.
	Tunnels *tunnels.Tunnels
	// Blobs is the node, if it has the state machine of blobs; nil: they are not served.
	Blobs blobs.Node
	// Rates returns the node's samples of the last hour; nil: it has none.
	Rates func() []*edriv1.RateSample
	// Host serves the socket of a worker in another language with the rights of a principal, until ctx
	// ends, and closes it; nil: such workers are not served.
	Host func(ctx context.Context, socket io.ReadWriteCloser, principal string)
	// Limits are the node's; they bound the size of requests. Default:
	// event.DefaultLimits.
	Limits event.Limits
	// Version is the node's version in Status.
	Version string
	// Metrics serves /metrics; nil: there is none.
	Metrics http.Handler
	// Registerer gets the handler's own series; nil: they are not collected.
	Registerer prometheus.Registerer
	// Lifetime ends when streams must end because the node stops; they end as
	// unavailable, and clients go on elsewhere. Default: never.
	Lifetime context.Context
	// Corrupt is told of damaged data that a read met, which the caller saw as
	// internal and the log by its name: the node should stop. Default: nothing.
	Corrupt func(error)
	// Logger gets the details that callers must not see. Default: nothing.
	Logger *slog.Logger
}

func (cfg Config) normalised() (Config, error) {
	if cfg.Node == nil {
		return cfg, errors.New("api: Config.Node is required")
	}
	if cfg.Limits == (event.Limits{}) {
		cfg.Limits = event.DefaultLimits()
	}
	if cfg.Lifetime == nil {
		cfg.Lifetime = context.Background()
	}
	if cfg.Corrupt == nil {
		cfg.Corrupt = func(error) {}
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	return cfg, nil
}

func (cfg Config) forBackend() backend.Config {
	return backend.Config{
		Node:         cfg.Node,
		Router:       cfg.Router,
		TargetError:  cfg.TargetError,
		BackupKeys:   cfg.BackupKeys,
		WaitingLinks: cfg.WaitingLinks,
		Keys:         cfg.Keys,
		Schedules:    cfg.Schedules,
		Workflows:    cfg.Workflows,
		Access:       cfg.Access,
		Types:        cfg.Types,
		Links:        cfg.Links,
		Tunnels:      cfg.Tunnels,
		Blobs:        cfg.Blobs,
		Rates:        cfg.Rates,
		Host:         cfg.Host,
		Limits:       cfg.Limits,
		Version:      cmp.Or(cfg.Version, "v"+release.Version),
		Metrics:      cfg.Metrics,
		Registerer:   cfg.Registerer,
		Lifetime:     cfg.Lifetime,
		Corrupt:      cfg.Corrupt,
		Logger:       cfg.Logger,
	}
}
