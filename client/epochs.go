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

// epochHeader has the epoch of the node that answers.
const epochHeader = "Edri-Epoch"

// maxSeen bounds each half of the names that epochs remembers. A forgotten name must be read again.
const maxSeen = 50_000

// epochs notices when the client moves to another epoch. A restored cluster gives old revisions to new
// changes. So from then on, epochs remembers the highest revision of each stream and key that the client has
// seen there. The cluster itself refuses a lower one.
type epochs struct {
	logger *slog.Logger
	moves  atomic.Uint64

	mu          sync.Mutex
	current     event.Epoch
	seen, older map[revised]uint64 // in the current epoch; nil before the first move
}

// meet notes the epoch in which a server has answered.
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

// of returns the epoch in which a server has answered last. Older nodes tell it only in their status,
// and count as of the current epoch until then.
func (e *epochs) of(n *server) event.Epoch {
	e.mu.Lock()
	defer e.mu.Unlock()
	if n.epoch.IsZero() {
		return e.current
	}
	return n.epoch
}

func (e *epochs) moved() bool { return e.moves.Load() > 0 }

// saw notes that the program gets a revision from an epoch.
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

// highest returns 0 if the client has seen no revision in an epoch.
func (e *epochs) highest(epoch event.Epoch, r revised) uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	if epoch != e.current {
		return 0
	}
	return max(e.seen[r], e.older[r])
}

// stay is for work of several calls. It returns a function that fails once the client has moved.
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

// epochClient tells a server's epochs the epoch of each answer.
type epochClient struct {
	server *server
	next   connect.HTTPClient
}

// over returns the HTTP client for the program's calls to the server.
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
