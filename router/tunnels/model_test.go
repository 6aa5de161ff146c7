package tunnels

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/schema"
)

// model is one tunnel on three nodes. Its handler sends a greeting, answers each message with two, and
// ends with a last word. If it closes first, it sends only the greeting, and then listens.
type model struct {
	*cluster
	kept, closesFirst bool
	input             []string
	released          []chan struct{} // the caller may send input[i]; the last stands for the half-close
	next              int             // of released
	handler           *client

	mu       sync.Mutex
	callers  []*frames.End // the last is the current one
	caller   *client
	received []string
	heard    map[uint64]string // by the handlers, by number
	finished int               // handlers that have ended well
}

// No frame is lost, doubled or reordered, whatever is cut, moved or replaced, and no goroutine is left.
func TestModel(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		rapid.SyncTest(t, func(t *rapid.T) {
			m := &model{cluster: newCluster(t, 3), heard: map[uint64]string{}}
			defer m.close()
			m.begin(t)
			for range rapid.IntRange(0, 40).Draw(t, "steps") {
				m.step(t)
				time.Sleep(time.Duration(rapid.IntRange(0, 8).Draw(t, "pause")) * latency)
			}
			m.finish(t)
		})
	})
}

func (m *model) begin(t *rapid.T) {
	m.kept, m.closesFirst, m.loses = rapid.Bool().Draw(t, "kept"), rapid.Bool().Draw(t, "closes first"), rapid.Bool().Draw(t, "loses answers")
	for i, size := range rapid.SliceOfN(rapid.SampledFrom([]int{0, 0, 0, 100, 100, 70_000}), 0, 12).Draw(t, "sizes") {
		m.input = append(m.input, fmt.Sprint(i, strings.Repeat(".", size)))
	}
	for range len(m.input) + 1 {
		m.released = append(m.released, make(chan struct{}))
	}
	m.handler = m.newClient(rapid.IntRange(0, 2).Draw(t, "handler's node"))
	m.replaceCaller(rapid.IntRange(0, 2).Draw(t, "caller's node"))
	m.startHandler()
}

func (m *model) step(t *rapid.T) {
	at := rapid.IntRange(0, 2).Draw(t, "node")
	switch rapid.SampledFrom([]string{"send", "send", "send", "caller moves", "handler moves", "peer stream", "election", "lag", "catch up", "new caller", "new handler"}).Draw(t, "step") {
	case "send":
		m.release()
	case "caller moves":
		m.caller.moveTo(at)
	case "handler moves":
		m.handler.moveTo(at)
	case "peer stream":
		m.peerStreams[rapid.IntRange(0, len(m.peerStreams)-1).Draw(t, "peer stream")].cut()
	case "election":
		m.elect(at)
	case "lag":
		m.nodes[at].lag(true)
	case "catch up":
		m.nodes[at].lag(false)
	case "new caller":
		m.replaceCaller(at)
	case "new handler":
		if paused := m.handler; m.kept { // it comes back when its successor has begun
			paused.vanish()
			time.Sleep(handlerTime + 2*time.Second)
			m.handler = m.newClient(at)
			m.startHandler()
			paused.down.Store(false)
		}
	}
}

func (m *model) release() {
	if m.next < len(m.released) {
		close(m.released[m.next])
		m.next++
	}
}

// replaceCaller attaches from a new process. The earlier caller goes on until it is told.
func (m *model) replaceCaller(at int) {
	m.mu.Lock()
	generation := len(m.callers)
	m.callers = append(m.callers, nil)
	after := uint64(len(m.received))
	m.mu.Unlock()
	m.caller = m.newClient(at)
	e, _ := m.caller.open("key", frames.Config{Kept: m.kept, After: after, Confirm: true})
	m.callers[generation] = e
	m.running.Go(func() {
		for i, released := range m.released {
			select {
			case <-released:
			case <-e.Context().Done():
				return
			}
			if i == len(m.input) && e.CloseSend() != nil || i < len(m.input) && frames.Send(e, uint64(i+1), m.input[i]) != nil {
				return
			}
		}
	})
	m.running.Go(func() {
		for f, err := e.Next(); err == nil; f, err = e.Next() {
			m.mu.Lock()
			current := generation == len(m.callers)-1
			if current {
				m.received = append(m.received, string(f.Data))
			}
			if m.mu.Unlock(); current {
				e.Confirm(f.Number)
			}
		}
	})
}

func (m *model) startHandler() {
	p := m.handler
	m.running.Go(func() {
		e := p.accept(time.Minute)
		if e == nil {
			return
		}
		err := m.handle(e)
		if err == nil {
			err = e.Finish(frames.Ending{Verb: frames.Done}, nil)
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		if err == nil {
			m.finished++
		} else if event.CodeOf(err) != event.CodeStaleToken && m.ctx.Err() == nil {
			m.Errorf("a handler failed: %v", err)
		}
	})
}

func (m *model) handle(e *frames.End) (err error) {
	if e.Marked() == 0 {
		err = frames.Send(e, 0, "hello")
	}
	if m.closesFirst {
		err = errors.Join(err, e.CloseSend())
	}
	next := e.Marked() + 1
	for message, failed := range frames.Receive[schema.Message](e) {
		if err = errors.Join(err, failed); err != nil {
			return err
		}
		if message.Number != next {
			return fmt.Errorf("got message %d, want %d", message.Number, next)
		}
		next++
		m.mu.Lock()
		m.heard[message.Number] = string(message.Data)
		m.mu.Unlock()
		switch {
		case m.closesFirst:
		case message.Number%3 == 0:
			err = errors.Join(frames.Send(e, 0, "a"+string(message.Data)), e.Commit(frames.All, nil, []frames.Frame{{Data: []byte("b")}}))
		default:
			err = frames.Send(e, 0, "a"+string(message.Data))
			time.Sleep(3 * latency)
			err = errors.Join(err, frames.Send(e, 0, "b"))
		}
		if err != nil {
			return err
		}
	}
	if err != nil || m.closesFirst {
		return err
	}
	return frames.Send(e, 0, "bye")
}

func (m *model) finish(t *rapid.T) {
	for range m.released {
		m.release()
	}
	for _, n := range m.nodes {
		n.lag(false)
	}
	time.Sleep(20 * time.Second)
	m.mu.Lock()
	defer m.mu.Unlock()
	want := []string{"hello"}
	for i, message := range m.input {
		if m.heard[uint64(i+1)] != message {
			t.Errorf("the handlers heard %.10q as message %d, want %.10q", m.heard[uint64(i+1)], i+1, message)
		}
		want = append(want, "a"+message, "b")
	}
	if want = append(want, "bye"); m.closesFirst {
		want = want[:1]
	}
	if !slices.Equal(m.received, want) || len(m.heard) != len(m.input) || m.finished != 1 {
		t.Fatalf("the callers received %.10q, want %.10q; %d handlers heard %d messages", m.received, want, m.finished, len(m.heard))
	}
	for i, e := range m.callers {
		if e.Context().Err() == nil {
			t.Fatalf("caller %d does not know that it is over", i)
		}
		// An earlier caller may have seen the end before it was replaced.
		if err := e.Wait(); err != nil && err != io.EOF && (i == len(m.callers)-1 || event.CodeOf(err) != event.CodeStaleToken) {
			t.Errorf("caller %d of %d ended with %v", i, len(m.callers), err)
		}
	}
}
