package backend

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/core/blobs"
	"github.com/edri-io/edri/core/registry"
	"github.com/edri-io/edri/cron"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/router/tunnels"
	"github.com/edri-io/edri/workflows/engine"
)

// Config has the fields of api.Config, which documents them. All defaults are filled in.
type Config struct {
	Node         Node
	Router       *router.Router
	TargetError  func(subscription string) string
	BackupKeys   *encryption.Keys
	WaitingLinks func(*core.View) ([]string, error)
	Keys         bool
	Schedules    *cron.Scheduler
	Workflows    *engine.Engine
	Access       *access.Access
	Types        *registry.Registry
	Links        Links
	Tunnels      *tunnels.Tunnels
	Blobs        blobs.Node
	Rates        func() []*edriv1.RateSample
	Host         func(ctx context.Context, socket io.ReadWriteCloser, principal string)
	Limits       event.Limits
	Version      string
	Metrics      http.Handler
	Registerer   prometheus.Registerer
	Lifetime     context.Context
	Corrupt      func(error)
	Logger       *slog.Logger
}

// Node has the methods of api.Node, which documents them.
type Node interface {
	SubmitAs(caller consensus.Caller, commits [][]byte, done consensus.Done)

	Now() int64
	AwaitCluster(ctx context.Context) error
	Await(ctx context.Context, linearizable bool, min event.Position) error
	WaitBeyond(ctx context.Context, position event.Position) error
	View() *core.View

	Status() (consensus.Status, error)
	Ready() error

	Backup(ctx context.Context, r consensus.BackupRequest, w io.Writer) error
	RemoveMember(ctx context.Context, server string, force bool) (serverID string, err error)
	ExpectReplacement(ctx context.Context, server, name string) (serverID string, err error)
	ForgetReplacement(ctx context.Context, server, name string) (serverID string, err error)
	Resume(ctx context.Context) error
	Paused() error

	SetRetention(ctx context.Context, change consensus.RetentionChange) error
	SetRule(ctx context.Context, r core.Rule) error
	PurgeStream(ctx context.Context, stream string, before event.Revision) error
	Erase(ctx context.Context) (event.Position, error)

	Leader() (serverID, apiURL string)
	ServerID() string
	DialAPI(ctx context.Context, serverID string) (net.Conn, error)

	access.Proposer
}

// Links is the node's connector. It has the methods of api.Links.
type Links interface {
	Create(context.Context, consensus.Caller, *edriv1.CreateLinkRequest) (*edriv1.Link, error)
	Update(context.Context, consensus.Caller, *edriv1.UpdateLinkRequest) (*edriv1.Link, error)
	Get(ctx context.Context, name string) (*edriv1.Link, error)
	List(context.Context, consensus.Caller) (*edriv1.ListLinksResponse, error)
	Pause(ctx context.Context, name, note string) (*edriv1.Link, error)
	Resume(ctx context.Context, name string) (*edriv1.Link, error)
	Skip(ctx context.Context, name string, position uint64) (*edriv1.Link, error)
	Delete(ctx context.Context, caller consensus.Caller, name string) error
	Greet(context.Context, consensus.Caller, *edriv1.LinkGreeting) (*edriv1.LinkWelcome, error)
	Pull(ctx context.Context, caller consensus.Caller, r *edriv1.LinkPull, send func(*edriv1.LinkBatch) error) error
	Push(ctx context.Context, caller consensus.Caller, name string, epoch []byte, b *edriv1.LinkBatch, done func(error))
}
