package frames

import (
	"maps"
	"slices"
	"sync"

	"github.com/edri-io/edri/internal/base/wakeup"
)

// messageBytes is the size at which a message of packets is full. Ends take turns after each message.
const messageBytes = 256 << 10

// Line carries the ends of one client over one stream at a time. One goroutine calls Take, and one
// calls Accept. Reset is called between two streams, while neither runs.
type Line struct {
	wake chan struct{}

	mu       sync.Mutex
	ends     map[uint64]*End // by channel
	channels uint64          // the last channel
	ready    []*End          // have something to send; each is listed once
	left     []uint64        // channels that the node is to forget
}

// NewLine returns a line without ends.
func NewLine() *Line { return &Line{wake: make(chan struct{}, 1), ends: map[uint64]*End{}} }

// Wake has a token when Take may have something.
func (l *Line) Wake() <-chan struct{} { return l.wake }

// Len returns the number of ends that need the stream.
func (l *Line) Len() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.ends)
}

// Reset makes all ends join again, on the next stream.
func (l *Line) Reset() {
	l.mu.Lock()
	l.left = nil
	l.mu.Unlock()
	for _, e := range l.all() {
		e.disconnected()
	}
}

// Stop stops all ends.
func (l *Line) Stop(err error) {
	for _, e := range l.all() {
		e.Stop(err)
	}
}

// Take appends the next edri.v1.TunnelPackets to dst. It appends nothing if there is nothing to send.
func (l *Line) Take(dst []byte) []byte {
	l.mu.Lock()
	for _, channel := range l.left {
		dst = (&Packet{Channel: channel, What: IsLeave}).Append(dst)
	}
	l.left = nil
	l.mu.Unlock()
	for len(dst) < messageBytes {
		e := l.nextReady()
		if e == nil {
			break
		}
		dst = e.take(dst)
	}
	return dst
}

// Accept takes an edri.v1.TunnelPackets from the node. It does not keep the message, and never waits.
func (l *Line) Accept(message []byte) error {
	return EachPacket(message, func(p *Packet) error {
		l.mu.Lock()
		e := l.ends[p.Channel]
		l.mu.Unlock()
		if e != nil {
			e.accept(p)
		}
		return nil
	})
}

func (l *Line) all() []*End {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Collect(maps.Values(l.ends))
}

func (l *Line) add(e *End) (channel uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.channels++
	l.ends[l.channels] = e
	return l.channels
}

func (l *Line) remove(channel uint64, joined bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.ends, channel)
	if joined {
		l.left = append(l.left, channel)
	}
	wakeup.Send(l.wake)
}

func (l *Line) list(e *End) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ready = append(l.ready, e)
	wakeup.Send(l.wake)
}

func (l *Line) nextReady() *End {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.ready) == 0 {
		return nil
	}
	e := l.ready[0]
	l.ready[0], l.ready = nil, l.ready[1:]
	return e
}
