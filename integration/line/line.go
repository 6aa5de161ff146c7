package line

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
)

const (
	pieceBytes = 16 << 10
	// piecesUnderWay bounds the bytes that a direction holds. When it is full, the sender waits.
	piecesUnderWay = 64
)

// Fault says how a line fails. The zero value is a good line.
type Fault struct {
	// Cut closes all connections, and each new one at once.
	Cut bool
	// Delay is added in each direction.
	Delay time.Duration
	// BytesPerSecond limits each direction of each connection; 0: no limit.
	BytesPerSecond int
	// DropRequests and DropAnswers lose the bytes towards the servers, and the bytes from them.
	DropRequests, DropAnswers bool
}

// Line passes connections on to some servers. Its faults hit all of them.
type Line struct {
	listeners []net.Listener
	fault     atomic.Pointer[Fault]
	bytes     atomic.Int64
	tasks     sync.WaitGroup

	mu    sync.Mutex
	alive context.Context // of the connections since the last Break
	end   context.CancelFunc
}

// Open listens on a free port for each server, a host:port.
func Open(servers ...string) (*Line, error) {
	l := &Line{}
	l.fault.Store(&Fault{})
	l.alive, l.end = context.WithCancel(context.Background())
	for _, server := range servers {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			l.Close()
			return nil, fmt.Errorf("open line: %w", err)
		}
		l.listeners = append(l.listeners, listener)
		l.tasks.Go(func() { l.accept(listener, server) })
	}
	return l, nil
}

// Addresses returns the host:port that leads to each server, in the order of Open.
func (l *Line) Addresses() []string {
	addresses := make([]string, len(l.listeners))
	for i, listener := range l.listeners {
		addresses[i] = listener.Addr().String()
	}
	return addresses
}

// Bytes returns how many bytes the line has carried, in both directions.
func (l *Line) Bytes() int64 { return l.bytes.Load() }

// Set replaces the line's fault.
func (l *Line) Set(f Fault) {
	l.fault.Store(&f)
	if f.Cut {
		l.Break()
	}
}

// Break closes the connections that are open now.
func (l *Line) Break() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.end()
	l.alive, l.end = context.WithCancel(context.Background())
}

// Close ends the line and its connections.
func (l *Line) Close() {
	for _, listener := range l.listeners {
		_ = listener.Close() // fails only the second time
	}
	l.Set(Fault{Cut: true})
	l.tasks.Wait()
}

func (l *Line) accept(listener net.Listener, server string) {
	for {
		caller, err := listener.Accept()
		if err != nil {
			return
		}
		l.tasks.Go(func() { l.connect(caller, server) })
	}
}

func (l *Line) connect(caller net.Conn, address string) {
	defer caller.Close()
	l.mu.Lock()
	ctx, end := context.WithCancel(l.alive)
	l.mu.Unlock()
	defer end()
	if l.fault.Load().Cut {
		return
	}
	server, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return
	}
	defer server.Close()
	l.carry(ctx, end, caller, server, func(f *Fault) bool { return f.DropRequests })
	l.carry(ctx, end, server, caller, func(f *Fault) bool { return f.DropAnswers })
	<-ctx.Done()
}

// piece is some bytes on their way.
type piece struct {
	bytes []byte
	due   time.Time
}

// carry starts one direction of a connection. It calls end when the sender's end has arrived.
func (l *Line) carry(ctx context.Context, end func(), from, to net.Conn, drops func(*Fault) bool) {
	pieces := make(chan piece, piecesUnderWay)
	l.tasks.Go(func() {
		defer close(pieces)
		for buffer := make([]byte, pieceBytes); ; {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			pieces <- piece{append([]byte(nil), buffer[:n]...), time.Now().Add(l.fault.Load().Delay)}
		}
	})
	l.tasks.Go(func() {
		silent := false
		for p := range pieces {
			f := l.fault.Load()
			if silent = silent || drops(f); silent {
				continue
			}
			_ = timing.Sleep(ctx, time.Until(p.due))
			if f.BytesPerSecond > 0 {
				_ = timing.Sleep(ctx, time.Duration(len(p.bytes))*time.Second/time.Duration(f.BytesPerSecond))
			}
			n, _ := to.Write(p.bytes) // the other direction notices a receiver that is gone
			l.bytes.Add(int64(n))
		}
		if !silent && !drops(l.fault.Load()) {
			end()
		}
	})
}
