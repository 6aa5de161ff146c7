package bench

import (
	"context"
	"fmt"
	"io"
	"net"
	"runtime"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/sample"
)

const (
	sseStream = "bench-news"
	ssePath   = "/news"
	// sseEvents is how many events each round sends. The median time counts.
	sseEvents = 9
)

// measureSSE measures the gateway and the plain loop in turn. Only one of them has clients at a time, so
// no process needs many more open files than there are clients.
func measureSSE(ctx context.Context, cfg GatewayConfig, s site) (*GatewaySSE, error) {
	report := &GatewaySSE{Clients: cfg.SSEClients}
	var times, floors []time.Duration
	var ratios []float64
	for round := range cfg.Rounds {
		got, memory, err := s.fanOut(ctx, cfg)
		if err != nil {
			return nil, err
		}
		floor, err := plainFanOut(ctx, cfg, got.messageBytes)
		if err != nil {
			return nil, fmt.Errorf("plain loop: %w", err)
		}
		report.Memory = max(report.Memory, memory) // later rounds reuse some of the runtime's
		times, floors = append(times, got.time), append(floors, floor.time)
		ratios = append(ratios, float64(got.time)/float64(floor.time))
		cfg.Progress(fmt.Sprintf("round %d/%d, one event to %d SSE clients: %s, plain loop %s", round+1, cfg.Rounds, cfg.SSEClients, short(got.time), short(floor.time)))
	}
	report.Time, report.Floor, report.Ratio = median(times), median(floors), median(ratios)
	return report, nil
}

// fanOut measures the memory of a gateway's idle clients, and the time from the start of an append until
// all of them have the event.
func (s site) fanOut(ctx context.Context, cfg GatewayConfig) (_ arrival, memory int64, err error) {
	address, stop, err := s.serve()
	if err != nil {
		return arrival{}, 0, err
	}
	defer stop()
	before := memoryInUse()
	clients, err := startCrowd(ctx, cfg, address)
	if err != nil {
		return arrival{}, 0, err
	}
	defer clients.stop()
	memory = memoryInUse() - before
	got, err := clients.measure(func() error {
		_, err := s.client.Append(ctx, sseStream, event.ExpectAny, event.Event{Source: benchSource, Type: "bench.news"})
		return err
	})
	return got, memory, err
}

// plainFanOut measures a loop that writes a message to as many sockets.
func plainFanOut(ctx context.Context, cfg GatewayConfig, messageBytes int) (arrival, error) {
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return arrival{}, err
	}
	var conns []net.Conn
	var accepting sync.WaitGroup
	accepting.Go(func() {
		for conn, err := port.Accept(); err == nil; conn, err = port.Accept() {
			conns = append(conns, conn)
			_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\n\r\n:\n\n") // the client reports an error
		}
	})
	clients, err := startCrowd(ctx, cfg, port.Addr().String())
	_ = port.Close() // ends the loop above
	accepting.Wait()
	for _, conn := range conns {
		defer conn.Close()
	}
	if err != nil {
		return arrival{}, err
	}
	defer clients.stop()
	message := []byte("data: " + string(sample.Order(messageBytes-len("data: \n\n"))) + "\n\n")
	return clients.measure(func() error {
		for _, conn := range conns {
			if _, err := conn.Write(message); err != nil {
				return err
			}
		}
		return nil
	})
}

// memoryInUse counts the heap, the stacks and the runtime's records of sockets, but not the kernel's.
func memoryInUse() int64 {
	runtime.GC()
	runtime.GC() // empties the pools
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapInuse + m.StackInuse + m.OtherSys)
}
