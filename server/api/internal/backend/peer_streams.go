package backend

import "sync"

// PeerStreams says whether this node needs its peer streams to the other members; see tunnels.PeerStream. A node without
// clients of tunnels has none.
type PeerStreams struct {
	mu      sync.Mutex
	clients int
	running bool
}

// Use counts a client until release is called. It starts keep in a goroutine, unless keep is running.
func (t *PeerStreams) Use(keep func()) (release func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.clients++
	if !t.running {
		t.running = true
		go keep() // until the node stops or has no clients
	}
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.clients--
	}
}

// StopIfUnused reports whether the function keep of Use must return. unused is the previous look's result: the peer streams
// get that long to announce the last ends that have left.
func (t *PeerStreams) StopIfUnused(unused *bool) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.running = !*unused || t.clients > 0
	*unused = t.clients == 0
	return !t.running
}
