package ratelimit

import (
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/remote"
)

// Limiter counts the requests of each address within a second.
type Limiter struct {
	most    int
	Proxies remote.Proxies

	mu     sync.Mutex
	second int64 // of the counts
	counts map[netip.Addr]int
}

// New returns a limit of most requests a second; 0 means no limit. trustedProxies has addresses and networks,
// with commas between them.
func New(most int, trustedProxies string) (*Limiter, error) {
	proxies, err := remote.ParseProxies(trustedProxies)
	if err != nil {
		return nil, event.Errorf(event.CodeInvalid, "trusted proxies: %v", err)
	}
	return &Limiter{most: most, Proxies: proxies, counts: map[netip.Addr]int{}}, nil
}

// Allows counts a request, and reports whether it may be served.
func (l *Limiter) Allows(r *http.Request) bool {
	if l.most == 0 {
		return true
	}
	caller := remote.Network(l.Proxies.Caller(r))
	l.mu.Lock()
	defer l.mu.Unlock()
	if second := time.Now().Unix(); second != l.second {
		l.second = second
		clear(l.counts)
	}
	l.counts[caller]++
	return l.counts[caller] <= l.most
}
