//go:build unix

package live

import (
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strconv"
	"syscall"
	"testing"

	"github.com/edri-io/edri/event"
)

// benchClients are enough for the cost of one.
const benchClients = 1000

// crowd connects clients that read nothing and cost this process no memory of Go.
func crowd(b *testing.B, address net.Addr, n int, request string) {
	b.Helper()
	to := address.(*net.TCPAddr)
	for range n {
		fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { syscall.Close(fd) })
		if err := syscall.Connect(fd, &syscall.SockaddrInet4{Port: to.Port, Addr: [4]byte(to.IP.To4())}); err != nil {
			b.Fatal(err)
		}
		if _, err := syscall.Write(fd, []byte(request)); err != nil {
			b.Fatal(err)
		}
	}
}

func memoryInUse() uint64 {
	runtime.GC()
	runtime.GC() // what the first one let go
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapInuse + m.StackInuse + m.OtherSys
}

// follower returns a hub without a cluster, and its feed with so many idle clients.
func follower(b *testing.B, n int) (*Hub, *feed) {
	b.Helper()
	h := newHub(Config{})
	h.begin(ID{testEpoch, 1})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h.ServeEvents(w, r, Options{}, Stream("order"))
	}))
	b.Cleanup(server.Close)
	b.Cleanup(h.Close)
	crowd(b, server.Listener.Addr(), n, "GET / HTTP/1.1\r\nHost: x\r\n\r\n")
	for {
		if rooms := h.allRooms(); len(rooms) == 1 {
			f := rooms[0].(*feed)
			f.mu.Lock()
			joined := len(f.viewers)
			f.mu.Unlock()
			if joined == n {
				return h, f
			}
		}
		runtime.Gosched()
	}
}

func BenchmarkMemoryOfIdleClients(b *testing.B) {
	before := memoryInUse()
	follower(b, benchClients)
	used := memoryInUse() - before
	for b.Loop() { // there is nothing to time
	}
	b.ReportMetric(float64(used)/benchClients, "B/client")
}

func benchEvent(n int) *entry {
	e := event.Recorded{Stream: "order", Position: event.Position(n + 2), Event: event.Event{
		ID: strconv.Itoa(n), Source: "/order", Type: "test.made", Data: make([]byte, 100),
	}}
	return &entry{id: ID{testEpoch, e.Position}, path: pathOf(&e), recorded: e}
}

// BenchmarkOneEventToManyClients has its floor beside it. Clients read nothing, so that more than a
// few thousand rounds fill their sockets.
func BenchmarkOneEventToManyClients(b *testing.B) {
	b.Run("hub", func(b *testing.B) {
		h, f := follower(b, benchClients)
		f.running = true // the benchmark delivers
		n := 0
		for b.Loop() {
			e := benchEvent(n)
			h.take(h.number, e.id.Position, e)
			n++
			f.deliverOnce()
		}
		f.deliverOnce() // finds nothing and ends
	})
	b.Run("loop", func(b *testing.B) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			b.Fatal(err)
		}
		defer l.Close()
		var conns []net.Conn
		for range benchClients {
			crowd(b, l.Addr(), 1, "x")
			conn, err := l.Accept()
			if err != nil {
				b.Fatal(err)
			}
			defer conn.Close()
			conns = append(conns, conn)
		}
		n := 0
		for b.Loop() {
			message := benchEvent(n).message()
			n++
			for _, conn := range conns {
				if _, err := conn.Write(message); err != nil {
					b.Fatal(err)
				}
			}
		}
	})
}
