package nodes

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/client/internal/revisions"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/client/internal/transport"
)

// Config has the checked settings of a client. client.Config explains the fields of the same names.
type Config struct {
	Addresses       transport.Addresses
	HTTPClient      *http.Client
	OwnHTTP         bool // see Cluster
	Checking        bool // see Cluster
	AllowOlderNodes bool
	GiveUpAfter     time.Duration
	Logger          *slog.Logger
	RestoreLogger   *slog.Logger // gets the warning that the cluster was restored
}

// Cluster is one client's view of its cluster. It owns the client's background goroutines. Its exported fields do not
// change after the first call.
type Cluster struct {
	Life     context.Context // ends when the client is closed
	Logger   *slog.Logger
	Servers  *Servers
	Epochs   revisions.Tracker
	OwnHTTP  bool // the HTTP client comes from package transport, not from the program
	Checking bool // the program only replays workflow histories, and connects to no cluster

	// These intervals control how quickly the client notices a failed node or a new leader. They are fields so that
	// tests can change them. Their defaults are the constants watchInterval, FirstPatience and leastPatience.
	WatchEvery, SilenceAfter, MonitorPatience time.Duration

	addresses       transport.Addresses
	giveUpAfter     time.Duration
	versionAccepted atomic.Bool // CheckVersion has succeeded, or is not needed
	writes          ownWrites
	cancel          context.CancelCauseFunc
	running         sync.WaitGroup // the background goroutines, which send commits, read keys and discover nodes

	mu       sync.Mutex
	closed   bool
	learning bool // the goroutine that discovers nodes (keepLearning) has been started
}

// Init prepares a zero Cluster in place, so that a client can hold it by value. It does not connect.
func (c *Cluster) Init(cfg Config) {
	callers := transport.NewClients(cfg.HTTPClient, cfg.Addresses.Servers)
	if cfg.Checking {
		callers = transport.Offline()
	}
	*c = Cluster{
		Logger:          cfg.Logger,
		Servers:         newServers(cfg.Addresses, callers),
		Epochs:          revisions.Tracker{Logger: cfg.RestoreLogger},
		OwnHTTP:         cfg.OwnHTTP,
		Checking:        cfg.Checking,
		WatchEvery:      watchInterval,
		SilenceAfter:    FirstPatience,
		MonitorPatience: leastPatience,
		addresses:       cfg.Addresses,
		giveUpAfter:     cfg.GiveUpAfter,
	}
	c.versionAccepted.Store(cfg.AllowOlderNodes || cfg.Checking)
	c.Life, c.cancel = context.WithCancelCause(context.Background())
	c.Servers.cluster = c
}

// Close ends all calls, waits for the background goroutines and releases the connections. Closing twice is fine.
func (c *Cluster) Close() {
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.cancel(rpcerr.ErrClosed)
	c.running.Wait()
	c.Servers.callers.CloseIdle()
}

// Untracked returns a server for one call to a member's URL. Its answers and failures do not affect other calls.
func (c *Cluster) Untracked(url string) (*Server, error) {
	base, err := c.addresses.MemberURL(url)
	if err != nil {
		return nil, err
	}
	return newServer(c.Servers.callers, base), nil
}

// Launch runs f in a goroutine that Close waits for. If the client is already closed, it only returns false.
func (c *Cluster) Launch(f func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.running.Go(f)
	return true
}

// Until returns a child of ctx that is also cancelled when the client closes. The caller must call the returned
// function to release the context.
func (c *Cluster) Until(ctx context.Context) (_ context.Context, end func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	if c.Life.Err() != nil {
		cancel(context.Cause(c.Life)) // AfterFunc would do so in a goroutine, and a call could succeed before that runs
	}
	stop := context.AfterFunc(c.Life, func() { cancel(context.Cause(c.Life)) })
	return ctx, func() { stop(); cancel(nil) }
}
