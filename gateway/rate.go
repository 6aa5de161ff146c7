package gateway

import (
	"net/netip"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/remote"
)

// rate counts the requests of each address within a second.
type rate struct {
	most int

	mu     sync.Mutex
	second int64 // of the counts
	counts map[netip.Addr]int
}

func newRate(most int) *rate { return &rate{most: most, counts: map[netip.Addr]int{}} }

// allows counts a request, and reports whether it may be served.
func (l *rate) allows(address string) bool {
	if l.most == 0 {
		return true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if second := time.Now().Unix(); second != l.second {
		l.second = second
		clear(l.counts)
	}
	caller := remote.Network(remote.Address(address))
	l.counts[caller]++
	return l.counts[caller] <= l.most
}
