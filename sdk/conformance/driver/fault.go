package driver

import (
	"context"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/base/tap"
)

// silence is how long no message must pass before a play counts as over.
const silence = 5 * time.Millisecond

// fault counts the messages of a play, and cuts or kills at one of them.
type fault struct {
	recovery sync.WaitGroup

	mu       sync.Mutex
	at       int // the number of the message; 0: none
	messages int
	last     time.Time
	lost     string // describes the message; empty: it has not come
}

// inject begins to count. If the program does not come back after the fault, fail is called.
func (r *rig) inject(ctx context.Context, at int, fail func(error)) *fault {
	f := &fault{at: at}
	r.proxy.Watch(func(m tap.Message) bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.last = time.Now()
		f.messages++
		if f.messages != f.at {
			return true
		}
		f.lost = m.String()
		giveUp := r.node.KeepRuns()
		if r.mode == kill {
			r.program.kill()
		}
		r.proxy.Cut()
		f.recovery.Go(func() {
			defer giveUp(ctx)
			if err := r.bringBack(ctx); err != nil {
				fail(err)
			}
		})
		return false
	})
	return f
}

// bringBack lets the program connect again, once the node has noticed its loss.
func (r *rig) bringBack(ctx context.Context) error {
	if r.mode == kill {
		// The permit of a queue expires after a second, and a program may take longer to start.
		resume := r.node.Freeze()
		defer resume()
	}
	err := until(ctx, "the node to notice the loss of its worker", func() (bool, error) {
		n, err := r.node.Workers()
		return n == 0, err
	})
	r.proxy.Open(r.nodeAddress())
	switch {
	case err != nil:
		return err
	case r.mode == kill:
		return r.startProgram(ctx)
	}
	return r.awaitWorker(ctx)
}

// end waits for the play's last messages and for the program's return. It returns the number of
// messages, and a description of the lost one.
func (f *fault) end(ctx context.Context) (messages int, lost string) {
	_ = until(ctx, "silence", func() (bool, error) { // the play reports the end of ctx
		f.mu.Lock()
		defer f.mu.Unlock()
		return time.Since(f.last) >= silence, nil
	})
	f.mu.Lock()
	f.at, messages, lost = 0, f.messages, f.lost
	f.mu.Unlock()
	f.recovery.Wait()
	return messages, lost
}
