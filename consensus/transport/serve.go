package transport

import (
	"bufio"
	"net"
	"sync"

	"github.com/hashicorp/raft"
)

const (
	// These constants limit the number and total size of the unanswered requests on one connection. At the limit
	// the node stops reading, which makes the peer wait. A single request may exceed maxServingBytes.
	maxServing      = 4096
	maxServingBytes = 64 << 20
)

// Handler answers another node's request. It must not block, and must call the reply callback once, from any goroutine.
// It receives the requests of one connection in order, and owns the payload.
//
// It gets the caller's server id if the caller's certificate proves that id, and "" otherwise.
type Handler func(from raft.ServerID, kind byte, payload []byte, reply func([]byte))

// serveFrames answers the requests of a connection until it ends.
func serveFrames(g greeting, handle Handler) error {
	a := &answers{conn: g.conn}
	a.changed.L = &a.mu
	var writing sync.WaitGroup
	writing.Go(a.run)
	err := a.read(g.from, handle)
	a.end()
	writing.Wait()
	return err
}

// answers counts the unanswered requests of one connection, and writes their answers in batches.
type answers struct {
	conn net.Conn

	mu      sync.Mutex
	changed sync.Cond
	open    int // requests without an answer
	bytes   int // the total payload size of the unanswered requests
	ready   []frame
	ended   bool
}

func (a *answers) read(from raft.ServerID, handle Handler) error {
	r := bufio.NewReaderSize(a.conn, readBufferBytes)
	for {
		f, err := readFrame(r)
		if err != nil {
			return err
		}
		if !a.admit(len(f.payload)) {
			return net.ErrClosed
		}
		size := len(f.payload)
		handle(from, f.kind, f.payload, func(payload []byte) { a.add(frame{id: f.id, payload: payload}, size) })
	}
}

// admit waits until maxServing and maxServingBytes allow another request. It returns false if the connection has ended.
func (a *answers) admit(size int) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for !a.ended && a.open > 0 && (a.open >= maxServing || a.bytes+size > maxServingBytes) {
		a.changed.Wait()
	}
	a.open++
	a.bytes += size
	return !a.ended
}

// add queues the answer to a request for writing. The given size is the length of the request's payload, not of the
// answer. The answer is dropped if the connection has ended.
func (a *answers) add(f frame, size int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.open--
	a.bytes -= size
	if !a.ended {
		a.ready = append(a.ready, f)
	}
	a.changed.Broadcast()
}

// end closes the connection, which ends its reader and its writer.
func (a *answers) end() {
	_ = a.conn.Close()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.ended, a.ready = true, nil
	a.changed.Broadcast()
}

func (a *answers) run() {
	w := frameWriter{conn: a.conn}
	for {
		a.mu.Lock()
		for len(a.ready) == 0 && !a.ended {
			a.changed.Wait()
		}
		ready, ended := a.ready, a.ended
		a.ready = nil
		a.mu.Unlock()
		if ended {
			return
		}
		if _, err := w.write(ready); err != nil {
			a.end()
			return
		}
	}
}
