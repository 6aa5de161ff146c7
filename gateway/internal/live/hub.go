package live

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

const (
	defaultMemory = 16 << 20
	defaultBeat   = 15 * time.Second
	// maxJournalReads is how many clients at a time catch up from the journal.
	maxJournalReads = 64
	// maxRenders is how many pages are rendered at a time.
	maxRenders = 64
)

// Config configures a Hub.
type Config struct {
	// Client reaches the cluster. Close the hub before it.
	Client *client.Client
	// Logger gets errors of the cluster and of pages. Default: none.
	Logger *slog.Logger
	// Memory is how many bytes of the last events the hub keeps. Clients that were away for
	// longer read the journal. Default: 16 MiB.
	Memory int
	// Beat is how often an idle connection gets a comment, and how soon the hub notices that a
	// client is gone. Default: 15 s.
	Beat time.Duration
}

// Hub follows the journal of a cluster, once for all clients of a gateway.
type Hub struct {
	cfg     Config
	journal journal
	ctx     context.Context
	cancel  context.CancelFunc
	tasks   sync.WaitGroup // all goroutines of the hub, and requests in it

	mu     sync.Mutex
	closed bool
	epoch  event.Epoch // zero: no server has said it yet
	// sources are the beginnings of the streams that the tail reads. A wider tail takes the place of
	// one that stopTail ends. Its number is that of the tail whose events count.
	sources  []string
	number   int
	stopTail context.CancelCauseFunc
	memory   memory
	index    index
	rooms    map[string]roomKeeper
	// identity has the permissions of the hub's client; nil: not known yet.
	identity *client.Identity
	// moved is closed when the hub gets on, and then made again; nil: nobody waits.
	moved chan struct{}
	// allowed ends when the cluster refuses the tail. The next tail makes a new context.
	allowed context.Context
	refuse  context.CancelCauseFunc

	lost event.Code // by follow alone: why the next tail cannot resume; empty: it can

	// fresh is when the last linearizable read began to whose end the hub has followed; nil: none.
	fresh  atomic.Pointer[time.Time]
	asking slots // one: such a read

	renders slots
}

// New returns a hub that follows the journal until Close.
func New(cfg Config) *Hub {
	h := newHub(cfg)
	h.tasks.Go(h.follow)
	h.tasks.Go(h.beat)
	h.tasks.Go(h.pollHidden)
	return h
}

func newHub(cfg Config) *Hub {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Memory <= 0 {
		cfg.Memory = defaultMemory
	}
	if cfg.Beat <= 0 {
		cfg.Beat = defaultBeat
	}
	h := &Hub{
		cfg:     cfg,
		journal: journal{client: cfg.Client, slots: make(slots, maxJournalReads)},
		memory:  memory{most: cfg.Memory},
		index:   index{watchers: map[string]map[watcher]struct{}{}, lengths: map[int]int{}},
		rooms:   map[string]roomKeeper{},
		sources: []string{idleSource},
		asking:  make(slots, 1),
		renders: make(slots, maxRenders),
	}
	h.ctx, h.cancel = context.WithCancel(context.Background())
	h.allowed, h.refuse = context.WithCancelCause(context.Background())
	return h
}

// Close ends each connection after a complete message, and waits for the hub's goroutines. A client that
// does not read can delay it by 10 s.
func (h *Hub) Close() {
	h.mu.Lock()
	h.closed = true
	h.mu.Unlock()
	h.cancel()
	h.tasks.Wait()
	for _, in := range h.allRooms() {
		r := in.base()
		r.mu.Lock()
		r.each(func(v *viewer) bool { h.dismiss(v); return false })
		r.mu.Unlock()
	}
}

// Allowed returns a context that ends when the cluster refuses the hub's token or role, with the refusal as
// its cause. The hub tries again each second, and Allowed then returns a new context.
func (h *Hub) Allowed() context.Context {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.allowed
}

// begun adds a request to tasks; the caller must call tasks.Done. It returns false if the hub is closed.
func (h *Hub) begun() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.closed {
		h.tasks.Add(1)
	}
	return !h.closed
}

func (h *Hub) wake() {
	if h.moved != nil {
		close(h.moved)
		h.moved = nil
	}
}

// now returns up to where the hub has followed the journal.
func (h *Hub) now() ID { return ID{h.epoch, h.memory.to} }

// Reach waits until the hub has followed the journal to a place, such as that of a user's own
// write. The zero ID is reached as soon as the hub knows the cluster. The error is epoch_changed if
// the cluster has another epoch.
func (h *Hub) Reach(ctx context.Context, at ID) error {
	for {
		h.mu.Lock()
		now := h.now()
		if h.moved == nil {
			h.moved = make(chan struct{})
		}
		moved := h.moved
		h.mu.Unlock()
		switch {
		case now.Epoch.IsZero():
		case !at.Epoch.IsZero() && at.Epoch != now.Epoch:
			return event.Errorf(event.CodeEpochChanged, "id %s: the cluster's epoch is %s", at, now.Epoch)
		case at.Position <= now.Position:
			return nil
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-h.ctx.Done():
			return event.Errorf(event.CodeUnavailable, "the gateway is stopping")
		}
	}
}

// Now returns the hub's place in the journal. Call it before a page reads its data, and read with this
// position as MinPosition. The page then misses no later change.
func (h *Hub) Now(ctx context.Context) (ID, error) {
	if err := h.Reach(ctx, ID{}); err != nil {
		return ID{}, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.now(), nil
}

// Changed reports whether the channels had an event after since, and returns the hub's place. It also
// reports true if the hub's memory does not reach back that far.
func (h *Hub) Changed(since ID, channels ...Channel) (changed bool, upTo ID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.changed(since, channels), h.now()
}

func (h *Hub) changed(since ID, channels []Channel) bool {
	h.cover(channels)
	last, known := h.memory.lastChange(since.Position, channels)
	return since.Epoch != h.epoch || !known || last > 0
}

// beat is the goroutine that looks after the rooms.
func (h *Hub) beat() {
	ticker := time.NewTicker(h.cfg.Beat)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			for _, r := range h.allRooms() {
				r.beat()
			}
		case <-h.ctx.Done():
			return
		}
	}
}

func (h *Hub) allRooms() []roomKeeper {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Collect(maps.Values(h.rooms))
}

// recent returns the entries after a place and up to where the hub has followed; false: not all
// of them are in memory.
func (h *Hub) recent(after ID) (entries []*entry, now ID, whole bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	entries, whole = h.memory.after(after.Position)
	return slices.Clone(entries), h.now(), whole
}
