package live

import (
	"container/list"
	"context"
	"sync"
	"sync/atomic"
)

// itemBytes is about how much memory an item takes beside its value.
const itemBytes = 1 << 10

// Cache keeps answers in memory until their data changes. When it is full, it evicts the least recently
// used ones.
type Cache[V any] struct {
	hub  *Hub
	most int

	mu    sync.Mutex
	bytes int
	items map[string]*list.Element // in order
	order list.List                // of *item[V]; the last used one is the first
}

type item[V any] struct {
	key      string
	value    V
	bytes    int
	channels []Channel
	stale    atomic.Bool
}

func (i *item[V]) changed(*entry) { i.stale.Store(true) }

func (i *item[V]) mayHaveChanged(ID) { i.stale.Store(true) }

// NewCache returns a cache with a size limit in bytes.
func NewCache[V any](hub *Hub, bytes int) *Cache[V] {
	return &Cache[V]{hub: hub, most: bytes, items: map[string]*list.Element{}}
}

// Put stores a value that was made from the channels' events or keys. since is the result of Hub.Now
// before the first read. Put returns false, and stores nothing, if the value is too large or already
// stale, or if the hub may not read one of the channels.
func (c *Cache[V]) Put(key string, value V, bytes int, since ID, channels ...Channel) bool {
	made := &item[V]{key: key, value: value, bytes: itemBytes + len(key) + bytes, channels: channels}
	if made.bytes > c.most || c.hub.hidesAny(channels) || !c.hub.watch(made, since, channels) {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if old, ok := c.items[key]; ok {
		c.remove(old)
	}
	c.items[key] = c.order.PushFront(made)
	for c.bytes += made.bytes; c.bytes > c.most; {
		c.remove(c.order.Back())
	}
	return true
}

// Get returns the value of a key if it includes every write that is older than FreshTime. To include a
// newer write, call Hub.Reach first.
func (c *Cache[V]) Get(ctx context.Context, key string) (value V, ok bool) {
	c.mu.Lock()
	_, ok = c.items[key]
	c.mu.Unlock()
	if !ok || c.hub.Fresh(ctx) != nil {
		return value, false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	found, ok := c.items[key]
	if !ok {
		return value, false
	}
	it := found.Value.(*item[V])
	if it.stale.Load() {
		c.remove(found)
		return value, false
	}
	c.order.MoveToFront(found)
	return it.value, true
}

// remove takes an item out. The caller holds mu.
func (c *Cache[V]) remove(e *list.Element) {
	it := c.order.Remove(e).(*item[V])
	delete(c.items, it.key)
	c.bytes -= it.bytes
	c.hub.unwatch(it, it.channels)
}

// watch tells w of later changes, unless there was one since a place.
func (h *Hub) watch(w watcher, since ID, channels []Channel) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.changed(since, channels) {
		return false
	}
	h.index.add(w, channels)
	return true
}

func (h *Hub) unwatch(w watcher, channels []Channel) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.index.remove(w, channels)
}
