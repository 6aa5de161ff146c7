package bench

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"os/exec"
	"strings"
	"sync"
	"time"
)

// A crowd is a second process with many SSE clients. It reads "PORT CLIENTS" from its standard input. It
// writes a line when all clients are connected, and one with the message's size whenever all have had an event.

// crowdPatience limits the life of a crowd.
const crowdPatience = 2 * time.Minute

// crowd is the measuring side of that process.
type crowd struct {
	lines  *bufio.Reader
	stderr strings.Builder // read it after stop
	stop   func()
}

// arrival describes an event that all clients have received.
type arrival struct {
	time         time.Duration
	messageBytes int
}

// startCrowd returns when all clients are connected.
func startCrowd(ctx context.Context, cfg GatewayConfig, address string) (*crowd, error) {
	_, port, _ := net.SplitHostPort(address) // that of a listener
	ctx, cancel := context.WithTimeout(ctx, crowdPatience)
	cmd := exec.CommandContext(ctx, cfg.SSECommand[0], cfg.SSECommand[1:]...)
	c := &crowd{stop: sync.OnceFunc(func() { cancel(); _ = cmd.Wait() })} // it was killed
	cmd.Stdin, cmd.Stderr = strings.NewReader(fmt.Sprintln(port, cfg.SSEClients)), &c.stderr
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		cancel()
		return nil, fmt.Errorf("start the clients: %w", err)
	}
	c.lines = bufio.NewReader(out)
	_, err = c.await()
	return c, err
}

// await reads the next line. If that fails, it stops the process.
func (c *crowd) await() (messageBytes int, err error) {
	if _, err := fmt.Fscanln(c.lines, &messageBytes); err != nil {
		c.stop()
		return 0, fmt.Errorf("wait for the clients: %w: %s", err, strings.TrimSpace(c.stderr.String()))
	}
	return messageBytes, nil
}

// measure calls send sseEvents times, and returns the median time until all clients had the event.
func (c *crowd) measure(send func() error) (a arrival, err error) {
	var times []time.Duration
	for range sseEvents {
		began := time.Now()
		if err := send(); err != nil {
			return a, err
		}
		if a.messageBytes, err = c.await(); err != nil {
			return a, err
		}
		times = append(times, time.Since(began))
	}
	a.time = median(times)
	return a, nil
}

// SSEClients is the work of the process that GatewayConfig.SSECommand starts. in and out are its standard
// input and output. It runs until ctx ends or a connection breaks.
func SSEClients(ctx context.Context, in io.Reader, out io.Writer) error {
	var port, n uint16
	if _, err := fmt.Fscanln(in, &port, &n); err != nil || n == 0 {
		return fmt.Errorf("standard input must have a port and 1 to %d clients", maxSSEClients)
	}
	var reading sync.WaitGroup
	defer reading.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	sizes := make(chan int, n)
	for i := range n {
		conn, lines, err := connectSSE(int(port))
		if err != nil {
			return fmt.Errorf("connect client %d: %w; raise the limit of open files, or use fewer clients", i+1, err)
		}
		defer conn.Close()
		sizes <- 0
		reading.Go(func() { cancel(readEvents(ctx, lines, sizes)) })
	}
	for count := 1; ; count++ {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case size := <-sizes:
			if count%int(n) != 0 {
				continue
			}
			if _, err := fmt.Fprintln(out, size); err != nil {
				return err
			}
		}
	}
}

// connectSSE returns once the server has begun its answer.
func connectSSE(port int) (net.Conn, *bufio.Reader, error) {
	conn, err := net.DialTCP("tcp", nil, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
	if err != nil {
		return nil, nil, err
	}
	// If one of these fails, so does the read.
	_ = conn.SetLinger(0) // frees the port at once for the next round
	_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
	_, _ = io.WriteString(conn, "GET "+ssePath+" HTTP/1.1\r\nHost: bench\r\nAccept: text/event-stream\r\n\r\n")
	lines := bufio.NewReaderSize(conn, 1<<10)
	status, err := lines.ReadString('\n')
	if err == nil && !strings.Contains(status, " 200 ") {
		err = fmt.Errorf("got %q", status)
	}
	if err != nil {
		_ = conn.Close()
		return nil, nil, err
	}
	return conn, lines, conn.SetDeadline(time.Time{})
}

// readEvents reports the size of each message that has data.
func readEvents(ctx context.Context, lines *bufio.Reader, sizes chan<- int) error {
	for size := 0; ; {
		line, err := lines.ReadSlice('\n')
		size += len(line)
		switch {
		case err != nil:
			return fmt.Errorf("read an event stream: %w", err)
		case len(line) == 1:
			size = 0
		case bytes.HasPrefix(line, []byte("data: ")):
			select {
			case sizes <- size + 1: // an empty line follows
			case <-ctx.Done():
				return nil
			}
		}
	}
}
