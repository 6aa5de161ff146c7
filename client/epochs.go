package client

import (
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/origin"
)

// epochHeader is the HTTP response header in which a node reports its cluster's epoch.
const epochHeader = "Edri-Epoch"

// maxSeen limits how many streams and keys the client tracks after a restore, in each of the two maps of the type
// epochs. If a stream or key is evicted, the program must read it again before a write may require a revision of it.
const maxSeen = 50_000

// The type epochs keeps a program from relying on revisions that it read before a restore. A restored cluster has a new
// epoch, and reuses revision numbers for new changes.
//
// After the epoch changes, this type records the highest revision that the client has seen of each stream and key. The
// client refuses a write that expects a higher revision. The cluster refuses a write that expects a lower one.
type epochs struct {
	logger *slog.Logger
	moves  atomic.Uint64

	mu      sync.Mutex
	current event.Epoch
	// These maps hold the highest revision of each stream and key that the client has seen in the current epoch. New
	// entries go into the first map. When that map is full, it replaces the second. Both are nil until the epoch first
	// changes.
	seen, older map[revised]uint64
}

// meet records the epoch that server n has reported. If the epoch has changed, meet forgets all known revisions and
// logs a warning.
func (e *epochs) meet(n *server, epoch event.Epoch) {
	e.mu.Lock()
	before := e.current
	e.current, n.epoch = epoch, epoch
	moved := before != epoch && !before.IsZero()
	if moved {
		e.seen, e.older = map[revised]uint64{}, nil
		e.moves.Add(1)
	}
	e.mu.Unlock()
	if moved {
		e.logger.Warn(origin.MovedWarning, "server", n.url, "epoch", epoch.String(), "before", before.String())
	}
}

// This method returns the epoch of a server's last response. Older nodes report their epoch only in their status. If a
// server has not reported an epoch yet, the result is the current epoch.
func (e *epochs) of(n *server) event.Epoch {
	e.mu.Lock()
	defer e.mu.Unlock()
	if n.epoch.IsZero() {
		return e.current
	}
	return n.epoch
}

func (e *epochs) moved() bool { return e.moves.Load() > 0 }

// saw records that the program has received a revision of a stream or key in the given epoch.
func (e *epochs) saw(epoch event.Epoch, r revised, revision uint64) {
	if !e.moved() {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if epoch != e.current {
		return
	}
	if len(e.seen) >= maxSeen {
		e.seen, e.older = map[revised]uint64{}, e.seen
	}
	e.seen[r] = max(revision, e.seen[r], e.older[r])
}

// highest returns the highest revision of the stream or key r that the client has seen in an epoch, or 0.
func (e *epochs) highest(epoch event.Epoch, r revised) uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	if epoch != e.current {
		return 0
	}
	return max(e.seen[r], e.older[r])
}

// stay returns a function that fails with epoch_changed if the epoch has changed since stay was called. Use it for work
// that spans several calls.
func (e *epochs) stay(consequence string) (check func() error) {
	moves := e.moves.Load()
	return func() error {
		if e.moves.Load() == moves {
			return nil
		}
		return event.Errorf(event.CodeEpochChanged, "the cluster was restored or replaced, so %s", consequence)
	}
}

func epochOf(encoded []byte) (epoch event.Epoch) {
	copy(epoch[:], encoded)
	return epoch
}

// epochClient reads the epoch header of each response, and reports it to server.epochs.
type epochClient struct {
	server *server
	next   connect.HTTPClient
}

// This method wraps an HTTP client for calls to the server. The wrappers track the server's epoch, announce the size
// limit for responses, and fail open requests if the node becomes unreachable.
func (n *server) over(next connect.HTTPClient) connect.HTTPClient {
	if n.epochs != nil {
		next = epochClient{n, next}
	}
	return n.monitor.over(limitClient{next})
}

// Do implements connect.HTTPClient.
func (c epochClient) Do(r *http.Request) (*http.Response, error) {
	response, err := c.next.Do(r)
	if err != nil {
		return nil, err
	}
	if epoch, err := event.ParseEpoch(response.Header.Get(epochHeader)); err == nil {
		c.server.epochs.meet(c.server, epoch)
	}
	return response, nil
}
