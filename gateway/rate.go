package gateway

import (
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/remote"
)

var (
	errRate        = refusal{http.StatusTooManyRequests, "too many requests from this address; try again in a second"}
	errConnections = refusal{http.StatusTooManyRequests, "too many connections from this address; close some of them"}
	errOpenFiles   = refusal{http.StatusServiceUnavailable, "the site has too many files open; try again later"}
)

// rate counts the requests of each address within a second.
type rate struct {
	most    int
	proxies remote.Proxies

	mu     sync.Mutex
	second int64 // of the counts
	counts map[netip.Addr]int
}

// newRate returns a limit of most requests a second; 0 means no limit. trustedProxies has addresses and networks,
// with commas between them.
func newRate(most int, trustedProxies string) (*rate, error) {
	proxies, err := remote.ParseProxies(trustedProxies)
	if err != nil {
		return nil, event.Errorf(event.CodeInvalid, "trusted proxies: %v", err)
	}
	return &rate{most: most, proxies: proxies, counts: map[netip.Addr]int{}}, nil
}

// allows counts a request, and reports whether it may be served.
func (l *rate) allows(r *http.Request) bool {
	if l.most == 0 {
		return true
	}
	caller := remote.Network(l.proxies.Caller(r))
	l.mu.Lock()
	defer l.mu.Unlock()
	if second := time.Now().Unix(); second != l.second {
		l.second = second
		clear(l.counts)
	}
	l.counts[caller]++
	return l.counts[caller] <= l.most
}
