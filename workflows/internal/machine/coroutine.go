package machine

import (
	"bytes"
	"fmt"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/workflows/internal/goroutines"
)

// coroutines runs functions one at a time. Each function has its own goroutine, which runs only while the
// owner waits for it. The owner is the goroutine that calls coroutines.run. So the code of a run may share
// variables without locks, and asks for operations in the same order on each replay.
//
//	owner      run ──▶ resume ─ … waits for back … ◀── run ──▶ resume ─ …
//	coroutine  parked          runs ─▶ back ─▶ parked          runs
//
// Only the goroutine that has control may use the fields: either the owner or the running coroutine.
type coroutines struct {
	list []*coroutine
	// current is the running coroutine. It is nil while the goroutine that schedules the coroutines has control.
	current *coroutine
	// back is the channel on which the running coroutine returns control to the goroutine that schedules it.
	back  chan struct{}
	timer *time.Timer   // measures how long the running coroutine takes
	limit time.Duration // how long a coroutine may run without waiting

	// running is the coroutine that may call the API, or nil. It is atomic because other goroutines read it.
	running atomic.Pointer[coroutine]
	// If closing is true, every goroutine that calls the workflow API exits.
	closing atomic.Bool
	// abandoned is closed if the running coroutine does not return control in time. From then on that
	// coroutine owns the fields, and the scheduling goroutine must not use them.
	abandoned chan struct{}
	mu        sync.Mutex
	stuck     bool // a coroutine timed out; the scheduling goroutine is the only writer, and may read without mu
	// stuckCount is raised when a coroutine gets stuck, and lowered when the last abandoned coroutine has exited. It
	// may be nil.
	stuckCount *atomic.Int64

	// panicked is called when a coroutine panics, unless the coroutine is read-only.
	panicked func(text string, stack []byte)
}

// coroutine is one concurrent function of a run's code.
type coroutine struct {
	set    *coroutines
	fn     func()
	resume chan struct{}
	// wait reports whether the coroutine can continue. If wait is nil, it always can.
	wait func() bool
	// signals has the names of the signals that the coroutine is waiting for.
	signals []string
	// A coroutine in Await is resumed from time to time, only to check its condition. The first flag (poll) marks
	// such a coroutine. The coroutine sets the second flag (idle) if the condition is still false.
	poll, idle bool
	calls      int // API calls since the last wait; counted only while an ending run stops its coroutines
	started    bool
	done       bool
	returned   bool // fn returned normally
	unwinds    bool // in a dry run, the coroutine has not yet left a panic's deferred functions
	// readOnly marks a coroutine that must neither change the run nor wait. Its panic is returned to the
	// caller of coroutines.look.
	readOnly bool
	panic    any
	stack    []byte

	branch     *Op          // the future of a coroutine that Go has started
	lastRead   *callFailure // the last failure that this coroutine has read
	lastSignal string       // the name of the last signal that this coroutine has received
}

func newCoroutines(limit time.Duration) *coroutines {
	return &coroutines{back: make(chan struct{}), abandoned: make(chan struct{}), limit: limit}
}

// spawn adds a coroutine, which runs when its turn comes.
func (s *coroutines) spawn(fn func()) *coroutine {
	co := &coroutine{set: s, fn: fn, resume: make(chan struct{})}
	s.list = append(s.list, co)
	return co
}

// look runs fn at once as a read-only coroutine. If fn panics, look returns the panic's value and stack.
func (s *coroutines) look(fn func()) (panicked any, stack []byte) {
	co := &coroutine{set: s, fn: fn, resume: make(chan struct{}), readOnly: true}
	s.run(co)
	if s.stuck {
		return nil, nil
	}
	return co.panic, co.stack
}

// turn runs the coroutines that can continue, in the order of their creation. It returns when all of them
// wait, or when the stop callback returns true.
func (s *coroutines) turn(stop func() bool) {
	for again := true; again; {
		again = false
		for i := 0; i < len(s.list); i++ {
			if s.stuck || stop() {
				return
			}
			co := s.list[i]
			if co.done || !co.poll && co.wait != nil && !co.wait() {
				continue
			}
			co.idle = false
			s.run(co)
			if s.stuck {
				return
			}
			again = again || !co.idle
		}
		if s.stuck {
			return
		}
		live := s.list[:0]
		for _, co := range s.list {
			if !co.done {
				live = append(live, co)
			}
		}
		clear(s.list[len(live):])
		s.list = live
	}
}

// run resumes a coroutine, and waits until it parks, exits or exceeds the time limit.
func (s *coroutines) run(co *coroutine) {
	s.current = co
	if co.started {
		s.running.Store(co)
		co.resume <- struct{}{}
	} else {
		co.started = true
		go co.main()
	}
	if s.comesBack() {
		s.current = nil
		return
	}
	s.closing.Store(true)
	s.mu.Lock()
	s.stuck = true
	s.mu.Unlock()
	if s.stuckCount != nil {
		s.stuckCount.Add(1)
	}
	close(s.abandoned)
}

// comesBack waits for the running coroutine to return control, and reports false if it exceeds the time limit.
//
// It counts the limit in parts. If the whole process is frozen, as on a suspended machine, the code loses only one part.
func (s *coroutines) comesBack() bool {
	const parts = 10
	for range parts {
		if s.timer == nil {
			s.timer = time.NewTimer(s.limit / parts)
		} else {
			s.timer.Reset(s.limit / parts)
		}
		select {
		case <-s.back:
			s.timer.Stop()
			return true
		case <-s.timer.C:
		}
	}
	return false
}

func (co *coroutine) main() {
	goroutines.GrowStack()
	co.set.running.Store(co)
	defer func() {
		if p := recover(); p != nil {
			co.panic, co.stack = p, debug.Stack()
		} else if !co.returned && !co.set.closing.Load() {
			co.panic, co.stack = "the workflow's code called runtime.Goexit", debug.Stack()
		}
		if co.panic != nil && !co.readOnly && !co.set.closing.Load() {
			co.set.panicked(fmt.Sprint(co.panic), co.stack)
		}
		co.done = true
		co.giveBack()
	}()
	co.fn()
	co.returned = true
}

// park suspends the coroutine until the wait callback returns true.
func (co *coroutine) park(wait func() bool) {
	co.wait, co.calls = wait, 0
	co.unwinds = co.unwinds && panicSite() != nil
	if !co.giveBack() {
		runtime.Goexit()
	}
	<-co.resume
	co.set.leaveIfClosing()
}

// giveBack returns control to the goroutine that schedules the coroutines. It reports false if that goroutine has
// stopped waiting. In that case, a finished coroutine wakes the next coroutine, so that all of them exit.
func (co *coroutine) giveBack() bool {
	s := co.set
	s.running.Store(nil)
	select {
	case s.back <- struct{}{}:
		return true
	case <-s.abandoned:
	}
	if !co.done {
		return false
	}
	for _, next := range s.list {
		if next.started && !next.done {
			s.current = next
			s.running.Store(next)
			next.resume <- struct{}{}
			return false
		}
	}
	if s.stuckCount != nil {
		s.stuckCount.Add(-1)
	}
	return false
}

// close makes all coroutines exit. Their code cannot ask for any more operations. It reports false if a coroutine
// does not exit in time.
func (s *coroutines) close() bool {
	s.closing.Store(true)
	for _, co := range s.list {
		if s.stuck {
			return false
		}
		for !s.stuck && co.started && !co.done {
			s.run(co)
		}
	}
	if !s.stuck {
		s.list = nil
	}
	return !s.stuck
}

func (s *coroutines) leaveIfClosing() {
	if s.closing.Load() {
		runtime.Goexit()
	}
}

// leaveIfAbandoned exits the calling coroutine if it has exceeded its time limit. The coroutine must not continue,
// because the scheduling goroutine has stopped waiting and uses the run's state again.
//
// Call it after anything that may take long, such as user code or the encoding of a value.
//
// A call before such work prevents a data race: its lock makes the coroutine's earlier writes visible to the
// scheduling goroutine.
func (s *coroutines) leaveIfAbandoned() {
	s.mu.Lock()
	stuck := s.stuck
	s.mu.Unlock()
	if stuck && onCoroutine() {
		runtime.Goexit()
	}
}

// onCoroutine reports whether the calling goroutine is a coroutine, by looking for coroutine.main at the base of
// its stack. That is much cheaper than parsing the goroutine's id from a stack trace.
func onCoroutine() bool {
	// The outermost frames are coroutine.main, the wrapper of the go statement, and runtime.goexit.
	const outermost = 3
	var space [64]uintptr
	n := len(space)
	for skip := 0; n == len(space); skip += len(space) - outermost {
		n = runtime.Callers(skip, space[:])
	}
	return slices.ContainsFunc(space[max(0, n-outermost):n], coroutineMain.Has)
}

var coroutineMain = goroutines.Function{Name: mainName}

// mainName is the name of coroutine.main.
var mainName = strings.TrimSuffix(runtime.FuncForPC(reflect.ValueOf((*coroutine).main).Pointer()).Name(), "-fm")

// stackOf returns the stack trace of a coroutine, or nil if it finds none. It searches the traces of all
// goroutines for the coroutine's address.
func stackOf(co *coroutine) []byte {
	buf := make([]byte, 1<<20)
	buf = buf[:runtime.Stack(buf, true)]
	at := bytes.Index(buf, fmt.Appendf(nil, ".main(%p", co))
	if at < 0 {
		return nil
	}
	begin := bytes.LastIndex(buf[:at], []byte("\n\n")) + 1
	stack, _, _ := bytes.Cut(bytes.TrimLeft(buf[begin:], "\n"), []byte("\n\n"))
	_, stack, _ = bytes.Cut(stack, []byte("\n")) // drop the header line with the goroutine's id
	return bytes.Clone(stack)
}

// currentBranch returns the future of the running coroutine, or nil if Go has not started that coroutine.
func (s *coroutines) currentBranch() *Op {
	if s.current == nil {
		return nil
	}
	return s.current.branch
}

func (s *coroutines) hasBranches() bool {
	// Skip the first coroutine, which runs the workflow's function.
	return slices.ContainsFunc(s.list[1:], func(co *coroutine) bool { return !co.done })
}
