package connlimit

import (
	"cmp"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/base/oslimit"
	"github.com/edri-io/edri/internal/base/remote"
)

// Names of the limits, for logs and metrics.
const (
	InAll      = "max-connections"
	PerAddress = "max-connections-per-address"
	OpenFiles  = "open-files"
)

const (
	defaultMost = 100_000
	// maxShare bounds the connections with which an address still gets into a crowded listener.
	maxShare = 100
	// warnInterval is the time between two warnings about refused connections.
	warnInterval = time.Minute
)

// Config configures a Limiter. Its functions may be nil.
type Config struct {
	// Name says in the log which listener this is.
	Name string
	User oslimit.User
	// Most limits all connections; default 100,000. MostOfOne limits those of one address; default Most.
	Most, MostOfOne int
	// Proxies count only towards Most. See Assign.
	Proxies remote.Proxies
	// Exempt reports whether only the files of oslimit.Trusted limit an address.
	Exempt func(netip.Addr) bool
	// Refused is called for each refusal, with the name of the limit.
	Refused func(limit string)
	Logger  *slog.Logger // required
}

// Limiter counts connections. It is safe for concurrent use.
type Limiter struct {
	cfg Config

	mu     sync.Mutex
	open   int
	from   map[netip.Addr]int // the zero address stands for the proxies
	warned time.Time
}

// New returns a Limiter without connections.
func New(cfg Config) *Limiter {
	cfg.Most = cmp.Or(cfg.Most, defaultMost)
	cfg.MostOfOne = cmp.Or(cfg.MostOfOne, cfg.Most)
	return &Limiter{cfg: cfg, from: map[netip.Addr]int{}}
}

// Open returns the number of counted connections.
func (l *Limiter) Open() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.open
}

// Take counts a connection until it is closed. If it is one too many, Take closes it and returns nil.
func (l *Limiter) Take(conn net.Conn) net.Conn {
	address := remote.Address(conn.RemoteAddr().String())
	limit := OpenFiles
	if l.cfg.Exempt == nil || !l.cfg.Exempt(address) {
		s := &slot{limiter: l, from: l.keyOf(address), descriptor: oslimit.Descriptor(conn)}
		limit = l.enter(s)
		if limit == "" {
			return s.wrap(conn)
		}
	} else if oslimit.Trusted.MayKeep(conn) {
		return conn
	}
	_ = conn.Close() // nothing was written
	l.refuse(limit, address)
	return nil
}

func (l *Limiter) keyOf(address netip.Addr) netip.Addr {
	if l.cfg.Proxies.Has(address) {
		return netip.Addr{}
	}
	return remote.Network(address)
}

// enter counts a new connection, or returns the limit that it exceeds.
func (l *Limiter) enter(s *slot) (limit string) {
	ceiling := l.cfg.User.Ceiling()
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case s.descriptor >= ceiling:
		return OpenFiles
	case l.open >= l.cfg.Most:
		return InAll
	}
	limit = l.reachedLocked(s.from, s.descriptor, ceiling)
	if limit != "" {
		return limit
	}
	l.open++
	l.from[s.from]++
	return ""
}

// reachedLocked returns the limit, if any, that denies an address one more connection, which has this descriptor.
func (l *Limiter) reachedLocked(from netip.Addr, descriptor, ceiling int) (limit string) {
	hasShare := l.from[from] >= min(maxShare, 1+min(l.cfg.Most, ceiling)/32)
	switch {
	case !from.IsValid():
		return ""
	case l.from[from] >= l.cfg.MostOfOne, hasShare && l.open >= l.cfg.Most-l.cfg.Most/8:
		return PerAddress
	case hasShare && descriptor >= ceiling-ceiling/8:
		return OpenFiles
	}
	return ""
}

// move counts a connection for another address, or returns the limit that this address has reached.
func (l *Limiter) move(s *slot, to netip.Addr) (limit string) {
	ceiling := l.cfg.User.Ceiling()
	l.mu.Lock()
	defer l.mu.Unlock()
	if s.closed || s.from == to {
		return ""
	}
	limit = l.reachedLocked(to, s.descriptor, ceiling)
	if limit != "" {
		return limit
	}
	l.uncountLocked(s.from)
	s.from = to
	l.from[to]++
	return ""
}

func (l *Limiter) leave(s *slot) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !s.closed {
		s.closed = true
		l.open--
		l.uncountLocked(s.from)
	}
}

func (l *Limiter) uncountLocked(from netip.Addr) {
	l.from[from]--
	if l.from[from] == 0 {
		delete(l.from, from)
	}
}

func (l *Limiter) refuse(limit string, address netip.Addr) {
	if l.cfg.Refused != nil {
		l.cfg.Refused(limit)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.warned) >= warnInterval {
		l.warned = time.Now()
		l.cfg.Logger.Warn("connections are refused, since too many are open", "listener", l.cfg.Name, "limit", limit, "remote", address.String())
	}
}
