package auth

import (
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/remote"
	"github.com/edri-io/edri/internal/base/timing"
)

// Wrong tokens and certificates of one address. Right ones are served all the time, since many
// callers may share an address.
const (
	quickFailures  = 10          // are answered at once
	slowFailures   = 10          // more are answered after failureDelay; others are overloaded
	failureDelay   = time.Second //
	forgetFailure  = time.Second // after each such time, one is forgotten
	maxFailing     = 10_000      // addresses that are remembered
	failingLookers = 8           // of these are looked at to make room for another
)

// wrongLogins remembers the addresses from which wrong credentials came. The zero value is ready.
type wrongLogins struct {
	mu   sync.Mutex
	from map[netip.Addr]time.Time // when all failures are forgotten
}

// note takes one more failure. It returns how long to wait with the answer; if overloaded, how
// long the caller is to wait before the next try, and the failure does not count.
func (l *wrongLogins) note(from netip.Addr, now time.Time) (wait time.Duration, overloaded bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	forgotten, known := l.from[from]
	if forgotten.Before(now) {
		forgotten = now
	}
	if over := forgotten.Sub(now) - (quickFailures+slowFailures-1)*forgetFailure; over > 0 {
		return over, true
	}
	if forgotten.Sub(now) > (quickFailures-1)*forgetFailure {
		wait = failureDelay
	}
	if !known {
		l.makeRoomLocked()
	}
	l.from[from] = forgotten.Add(forgetFailure)
	return wait, false
}

// makeRoomLocked forgets an address if there are too many: of some, the one with the fewest failures.
func (l *wrongLogins) makeRoomLocked() {
	if l.from == nil {
		l.from = map[netip.Addr]time.Time{}
	}
	if len(l.from) < maxFailing {
		return
	}
	var least netip.Addr
	looked := 0
	for from, forgotten := range l.from { // begins anywhere
		if looked == 0 || forgotten.Before(l.from[least]) {
			least = from
		}
		looked++
		if looked == failingLookers {
			break
		}
	}
	delete(l.from, least)
}

// slow holds back the answer to a wrong credential if many have come from its address. It returns
// the answer.
func (r *Refusals) slow(request *http.Request, err *event.Error) *event.Error {
	if r == nil || err.Code != event.CodeUnauthenticated {
		return err
	}
	wait, overloaded := r.wrong.note(remote.Network(remote.Address(request.RemoteAddr)), time.Now())
	if wait > 0 {
		r.limited.Inc()
	}
	if overloaded {
		busy := event.Errorf(event.CodeOverloaded, "too many wrong tokens have come from this address; valid tokens still work")
		busy.RetryAfter = wait
		return busy
	}
	_ = timing.Sleep(request.Context(), wait) // a caller that has left is refused all the same
	return err
}

// WrongCertificate counts an untrusted certificate as a wrong token from its address.
func (r *Refusals) WrongCertificate(address string, why error) {
	from := remote.Network(remote.Address(address))
	now := time.Now()
	r.wrong.note(from, now)
	r.total.WithLabelValues(string(event.CodeUnauthenticated)).Inc()
	if r.mayLog(from.String(), now) {
		r.logger.Warn("a certificate was refused", "remote", address, "reason", why)
	}
}
