package accounts

import (
	"context"
	"errors"
	"net/netip"
	"runtime"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
)

const (
	// maxWaiting callers may hash or wait for it. Further callers get the error overloaded.
	maxWaiting = 64
	// maxWaitingPerAddress keeps one address from taking all places.
	maxWaitingPerAddress = 16
	// maxTries is how many wrong passwords one address may try for one name in a window.
	maxTries = 10
	window   = 5 * time.Minute
)

// ErrTooManyTries means that a password was not checked, because the caller has tried too many.
var ErrTooManyTries = errors.New("too many wrong passwords; try again in 5 minutes")

// Limiter limits the hashes of one gateway. It is safe for concurrent use.
type Limiter struct {
	hashing chan struct{}

	mu        sync.Mutex
	waiting   int // callers in run
	waitingOf map[netip.Addr]int
	since     time.Time // when the window began
	// tries is bounded by the hashes of a window, since each entry costs a hash.
	tries map[guesser]int
}

// guesser has the address too, so that a stranger cannot lock a user out.
type guesser struct {
	from netip.Addr
	name string
}

// NewLimiter returns a limiter for half of the processors.
func NewLimiter() *Limiter {
	return &Limiter{
		hashing:   make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)),
		waitingOf: map[netip.Addr]int{}, tries: map[guesser]int{},
	}
}

// run calls hash when a processor is free.
func (l *Limiter) run(ctx context.Context, from netip.Addr, hash func() error) error {
	if err := l.enter(from); err != nil {
		return err
	}
	defer l.leave(from)
	select {
	case l.hashing <- struct{}{}:
		defer func() { <-l.hashing }()
		return hash()
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (l *Limiter) enter(from netip.Addr) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.waiting == maxWaiting || l.waitingOf[from] == maxWaitingPerAddress {
		return event.Errorf(event.CodeOverloaded, "%d logins wait already, %d of them from %s", l.waiting, l.waitingOf[from], from)
	}
	l.waiting++
	l.waitingOf[from]++
	return nil
}

func (l *Limiter) leave(from netip.Addr) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waiting--
	l.waitingOf[from]--
	if l.waitingOf[from] == 0 {
		delete(l.waitingOf, from)
	}
}

// try returns nil if a caller's password is right. It counts the try first, so that parallel tries count too.
func (l *Limiter) try(ctx context.Context, who guesser, isRight func() bool) error {
	return l.run(ctx, who.from, func() error {
		if !l.count(who) {
			return ErrTooManyTries
		}
		if !isRight() {
			return ErrWrong
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.tries, who)
		return nil
	})
}

func (l *Limiter) count(who guesser) (allowed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.since) >= window {
		l.since, l.tries = time.Now(), map[guesser]int{}
	}
	l.tries[who]++
	return l.tries[who] <= maxTries
}
