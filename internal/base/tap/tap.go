package tap

import (
	"bufio"
	"net"
	"sync"
)

// Message is a message that is about to pass.
type Message struct {
	FromWorker bool
	Line       string // of the host protocol; empty for a frame of HTTP/2
}

// String describes the message briefly.
func (m Message) String() string {
	from := "the node"
	if m.FromWorker {
		from = "the worker"
	}
	const most = 160
	switch {
	case m.Line == "":
		return "a frame from " + from
	case len(m.Line) > most:
		return m.Line[:most] + "… from " + from
	}
	return m.Line + " from " + from
}

// Proxy passes connections on to a node.
type Proxy struct {
	listener net.Listener
	tasks    sync.WaitGroup

	mu     sync.Mutex
	target string
	see    func(Message) bool
	open   chan struct{} // closed while new connections may pass
	conns  map[net.Conn]bool
	closed bool
}

// Listen returns a proxy on the loopback interface. Connections wait until Open is called.
func Listen() (*Proxy, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	p := &Proxy{listener: l, open: make(chan struct{}), conns: map[net.Conn]bool{}}
	p.tasks.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			p.tasks.Go(func() { p.serve(conn) })
		}
	})
	return p, nil
}

// Address is the proxy's host and port.
func (p *Proxy) Address() string { return p.listener.Addr().String() }

// Open lets connections pass to a host and port.
func (p *Proxy) Open(target string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.target = target
	if !p.isOpenLocked() {
		close(p.open)
	}
}

// Watch has see called with each message, by several goroutines. While it runs, the message and the
// later ones of its direction wait. If it returns false, the message is lost, and its connection ends.
func (p *Proxy) Watch(see func(Message) (pass bool)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.see = see
}

// Cut ends all connections. New ones wait until Open is called.
func (p *Proxy) Cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.isOpenLocked() && !p.closed {
		p.open = make(chan struct{})
	}
	for conn := range p.conns {
		_ = conn.Close() // it is over either way
	}
}

// Close ends the proxy and its connections.
func (p *Proxy) Close() error {
	err := p.listener.Close()
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.Cut()
	p.Open("")
	p.tasks.Wait()
	return err
}

func (p *Proxy) isOpenLocked() bool {
	select {
	case <-p.open:
		return true
	default:
		return false
	}
}

func (p *Proxy) serve(worker net.Conn) {
	defer worker.Close()
	node := p.connect(worker)
	if node == nil {
		return
	}
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.conns, worker)
		delete(p.conns, node)
	}()
	defer node.Close()
	up := &pipe{from: bufio.NewReader(worker), to: node, fromWorker: true, see: p.passes}
	down := &pipe{from: bufio.NewReader(node), to: worker, see: p.passes}
	copyUp, copyDown, err := recognize(up, down)
	if err != nil {
		return
	}
	p.tasks.Go(func() {
		_ = copyDown() // any end is the connection's end
		_ = worker.Close()
	})
	_ = copyUp()
}

// connect waits until the proxy is open, and connects to the node; nil: that failed.
func (p *Proxy) connect(worker net.Conn) net.Conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	for !p.isOpenLocked() {
		open := p.open
		p.mu.Unlock()
		<-open
		p.mu.Lock()
	}
	if p.closed {
		return nil
	}
	node, err := net.Dial("tcp", p.target)
	if err != nil {
		return nil
	}
	p.conns[worker], p.conns[node] = true, true
	return node
}

func (p *Proxy) passes(m Message) bool {
	p.mu.Lock()
	see := p.see
	p.mu.Unlock()
	return see == nil || see(m)
}
