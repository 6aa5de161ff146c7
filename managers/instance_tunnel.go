package managers

import (
	"errors"
	"fmt"
	"sync"
)

// All tunnels of a process share its two pipes. So that a slow tunnel delays no other, each direction of
// each tunnel has a window:
//
//	          readStdout ──▶ queue ──▶ the handler's goroutine ──▶ tunnel
//	                                          │ grants what it has sent
//	stdin ◀── write ◀─────────────────────────┘
//	            ▲ while the worker's window is open
//	          receive ◀── tunnel
//
// The queue holds a window and one more line. readStdout waits for room only if the worker ignores its
// window. Only write waits for the worker to read, so a worker that writes without reading goes on.

// workerTunnel is the state that a tunnel's goroutines share with the reader of its process's output.
type workerTunnel struct {
	id uint64
	// keep counts the bytes of the queue in the budget of a socket.
	keep func(bytes int)

	mu      sync.Mutex
	changed sync.Cond
	// queue has the worker's lines, and queued their bytes.
	queue  []tunnelLine
	queued int
	// owed are the bytes that have left the queue and are not granted yet.
	owed int
	// window is how many bytes the worker still takes.
	window int64
	// input is the next line for the worker: a frame, or the end of the input.
	input *hostMessage
	// closed says that the worker has ended its output, and draining that its process has exited.
	closed, draining bool
	// answered says that the worker has written its last line for the tunnel.
	answered bool
	// over says that the handler has returned. failure is its error, if the worker must learn of it.
	over    bool
	failure error
}

// tunnelLine is a line of the worker for a tunnel. One of frame, commit, end and last is set.
type tunnelLine struct {
	bytes  int
	frame  *frameMessage
	commit *workerCommit
	end    *workerTunnelEnd
	last   *answer
}

func newWorkerTunnel(id uint64) *workerTunnel {
	t := &workerTunnel{id: id, keep: func(int) {}, window: firstWindow}
	t.changed.L = &t.mu
	return t
}

// change calls f under the lock, and wakes all who wait.
func (t *workerTunnel) change(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f()
	t.changed.Broadcast()
}

// push queues a line of the worker. Only frames and commits have bytes and wait for room. Other lines
// come once.
func (t *workerTunnel) push(line tunnelLine) (err error) {
	t.change(func() {
		for line.bytes > 0 && t.queued >= firstWindow && !t.over && !t.draining {
			t.changed.Wait()
		}
		halfClose := line.end != nil && line.end.Problem == nil
		switch {
		case t.closed && (halfClose || line.frame != nil):
			err = fmt.Errorf("it has ended the output of tunnel %d", t.id)
		case !t.over:
			t.queue, t.queued = append(t.queue, line), t.queued+line.bytes
			t.keep(line.bytes)
			t.closed, t.answered = t.closed || halfClose, line.end != nil && !halfClose
		}
	})
	return err
}

// pop waits for the worker's next line. It returns false once the tunnel is over.
func (t *workerTunnel) pop() (line tunnelLine, ok bool) {
	t.change(func() {
		for len(t.queue) == 0 && !t.over {
			t.changed.Wait()
		}
		if ok = !t.over; ok {
			line, t.queue[0], t.queue = t.queue[0], tunnelLine{}, t.queue[1:]
			t.queued, t.owed = t.queued-line.bytes, t.owed+line.bytes
			t.keep(-line.bytes)
		}
	})
	return line, ok
}

// finish ends the tunnel. The first call counts.
func (t *workerTunnel) finish(failure error) {
	t.change(func() {
		if !t.over {
			t.over, t.failure, t.queue = true, failure, nil
			t.keep(-t.queued)
		}
	})
}

// offer passes a line of the input on to write. It returns false once the tunnel is over.
func (t *workerTunnel) offer(m hostMessage) (ok bool) {
	t.change(func() {
		for t.input != nil && !t.over {
			t.changed.Wait()
		}
		if ok = !t.over; ok {
			t.input = &m
		}
	})
	return ok
}

// due waits for the next line to write to the worker. It returns false when none will come.
func (t *workerTunnel) due() (m hostMessage, ok bool) {
	t.change(func() {
		for ; ; t.changed.Wait() {
			switch {
			case t.draining, t.answered, t.over && t.failure == nil:
				return
			case t.over:
				m.End, t.failure = &hostEnd{ID: t.id, Error: cut(t.failure.Error(), maxLogLine)}, nil
			case t.owed >= firstWindow/2:
				m.Window, t.owed = &windowMessage{ID: t.id, Bytes: int64(t.owed)}, 0
			case t.input != nil && (t.window > 0 || t.input.End != nil):
				m, t.input = *t.input, nil
			default:
				continue
			}
			ok = true
			return
		}
	})
	return m, ok
}

// write writes a tunnel's lines to the process, beginning with its delivery.
func (i *instance) write(t *workerTunnel, deliver hostMessage) {
	for m, ok := deliver, true; ok; m, ok = t.due() {
		line, err := m.encode()
		if m.Frame != nil {
			t.change(func() { t.window -= int64(len(line)) })
		}
		if err == nil {
			err = i.sendLine(line)
		}
		if err != nil {
			i.end(fmt.Errorf("write to a tunnel: %w", err))
			return
		}
	}
}

// openTunnel gives the process a tunnel. It calls written after the tunnel's last line to the process.
func (i *instance) openTunnel(deliver hostMessage, written func()) (*workerTunnel, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.draining {
		return nil, errors.New("worker process has ended")
	}
	i.lastID += i.idStep
	deliver.Deliver.ID = i.lastID
	t := newWorkerTunnel(i.lastID)
	if socket := i.pool.socket; socket != nil {
		deliver.Deliver.Subscription, t.keep = i.pool.subscription, socket.Keep
	}
	i.tunnels[t.id] = t
	i.tasks.Go(func() {
		defer written()
		i.write(t, deliver)
	})
	return t, nil
}

// closeTunnel forgets a tunnel whose handler returns. If the worker has not ended the tunnel itself, it
// learns of the failure.
func (i *instance) closeTunnel(t *workerTunnel, failure error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	delete(i.tunnels, t.id)
	t.finish(failure)
}

// tunnelLine takes a frame, end, window or commit. size is that of its line.
func (i *instance) tunnelLine(id uint64, m workerMessage, size int) error {
	line, last := tunnelLine{frame: m.Frame, commit: m.Commit, end: m.End}, m.End != nil && m.End.Problem != nil
	i.mu.Lock()
	t, past := i.tunnels[id], i.isPastLocked(id)
	if last && t != nil {
		delete(i.tunnels, id)
		i.served = true
	}
	i.mu.Unlock()
	switch {
	case t == nil && past:
		return nil
	case t == nil:
		return fmt.Errorf("it has no tunnel %d", id)
	case m.Window != nil:
		t.change(func() { t.window = min(t.window+m.Window.Bytes, maxWindow) })
		return nil
	case m.End == nil:
		line.bytes = size
	}
	return t.push(line)
}

// isPastLocked reports whether an id may be that of a tunnel that has ended. The worker may not have read
// of the end yet, so its lines for the id are dropped.
func (i *instance) isPastLocked(id uint64) bool {
	_, pending := i.pending[id]
	return i.tunnels != nil && !pending && id >= 1 && id <= i.lastID
}

// drainTunnels is for a process that has exited. It takes no more tunnels, and the rest of its output is
// read without a wait.
func (i *instance) drainTunnels() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.draining = true
	for _, t := range i.tunnels {
		t.change(func() { t.draining = true })
	}
}

// answerTunnelLocked ends a tunnel with the worker's answer, after the lines before it. It reports
// whether the id is or was a tunnel's.
func (i *instance) answerTunnelLocked(id uint64, a answer) bool {
	t := i.tunnels[id]
	if t == nil {
		return i.isPastLocked(id)
	}
	delete(i.tunnels, id)
	t.change(func() { t.queue, t.answered = append(t.queue, tunnelLine{last: &a}), true })
	return true
}
