package machine

import (
	"bytes"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/managers"
)

const (
	// maxOpen is how many steps, timers, requests, waits and children a run may have open. The cluster enforces
	// this limit too, and counts a step while it waits for a retry.
	maxOpen = 2000
	// maxSteps is how many steps of a run may be in progress at a time. It leaves room below maxOpen for other
	// operations.
	maxSteps = 1000
	// maxAskedEvents is the history length from which the code's new operations fail. The cluster still takes the results
	// of open operations, compensations and the run's end.
	maxAskedEvents = 45_000
	// changeHistory names the change of behaviour (see Version) that enforces maxAskedEvents. Runs that passed
	// the limit under an older release continue without it.
	changeHistory = "edri.history"
)

// Machine runs the code of one run. It gets inputs, such as signals and step results, and lets the
// workflow's code run after each until the code waits. The operations that the code asks for come out as
// history records. A machine knows neither clock nor cluster: the same inputs make the same records.
//
// A machine belongs to the goroutine that gives it inputs. That goroutine waits while the workflow's code
// runs on coroutines.
type Machine struct {
	def    *Definition
	run    run.Run      // the run as it was when this machine was created
	logger *slog.Logger // may be nil
	co     *coroutines
	// If the workflow is in another language, this connection to its SDK replaces the coroutines. It is nil for Go
	// code.
	code *foreignCode

	// The state that the workflow's code reads and changes.
	begun       run.Started
	position    event.Position // position of the run's first event
	now         time.Time
	call        call       // the current or next call of the code
	left        []recorded // inputs at the history's end that the replay has not given to the code yet
	random      *rand.Rand
	seq         uint64
	events      int            // length of the history, including uncommitted events
	ops         map[uint64]*Op // the open operations, by sequence number
	underway    int            // number of steps that are running or ready to run
	stepLimit   stepLimit
	ids         callIDs
	inputs      callInputs
	answers     answers
	taken       takenSignals
	decoding    decoding
	arrivals    arrivals
	oversize    oversize
	unwinding   unwinding
	unfinished  unfinishedWork
	readClock   bool // the code has read the time outside of a replay
	root        *scope
	branches    branches
	settling    settling
	unread      []run.SignalReceived
	hadMessages bool // the run has had a signal or an update
	queries     map[string]queryHandler
	updates     map[string]updateHandler
	openUpdates []string // ids of the accepted updates that have no answer yet
	// drainsUpdates is true from a call of DrainUpdates until the run accepts an update again.
	drainsUpdates bool
	versions      map[string]int
	undo          []func(Context) error
	undoing       bool   // the compensations have begun
	beforeUndo    uint64 // the value of seq when the compensations began
	resolved      bool   // a person gave a step its result
	cancelled     bool   // the run was asked to end

	// The output of the workflow's code, which the worker must commit or act on.
	out    []run.Record
	fed    int           // out[:fed] ends with the record of the last input
	todo   []*Op         // steps that a worker has to begin, or to cancel
	blocks []stepBlocked // blocked steps that no commit has reported yet
	end    *run.End      // set when the run has ended
	endAt  event.Revision
	halt   *Fault // set when the workflow's code cannot continue

	replay replay
}

// Config says how a machine watches a run's code.
type Config struct {
	// StuckAfter is how long the code may run without waiting.
	StuckAfter time.Duration
	// ComparesCalls stops the code if an effect id may no longer belong to the same work.
	ComparesCalls bool
	// Strict stops the code even at a changed input (InputChanged).
	Strict bool

	// The remaining fields may be nil.

	// OnStray is called when a goroutine that is not the run's uses the run's Context.
	OnStray func()
	// Stuck counts the machines whose code is stuck.
	Stuck *atomic.Int64
	// Logger is told if the code is stuck when the machine closes.
	Logger *slog.Logger
}

// New returns a machine that has got no input yet. The caller must close it.
func New(def *Definition, of run.Run, c Config) *Machine {
	m := &Machine{def: def, run: of, logger: c.Logger, co: newCoroutines(c.StuckAfter), ops: make(map[uint64]*Op)}
	m.root = &scope{m: m}
	m.inputs.strict, m.inputs.protection.on = c.Strict, c.ComparesCalls
	m.replay.onStrayGoroutine = c.OnStray
	m.co.panicked, m.co.stuckCount = m.panicked, c.Stuck
	if def.Worker != nil {
		m.code = newForeignCode(m, def.Worker.Open())
	}
	return m
}

// Close stops the workflow's code, without letting it ask for more operations.
func (m *Machine) Close() {
	if m.code != nil {
		m.code.copy.Drop()
	}
	if (m.co.stuck || !m.co.close()) && m.logger != nil {
		m.logger.Error("a workflow's code does not give way", "run", m.run.ID, "workflow", m.def.Name)
	}
}

// Status is what the owner of a machine may know about it.
type Status struct {
	Underway    int    // number of steps that are running or ready to run
	HasRecords  bool   // records wait for their commit
	HadMessages bool   // the run has had a signal or an update
	ReadClock   bool   // the code has read the time outside of a replay
	Halted      bool   // the code has ended, or cannot continue
	Fault       *Fault // why the code cannot continue, or nil
}

// Status returns the machine's status.
func (m *Machine) Status() Status {
	return Status{m.underway, len(m.out) > 0, m.hadMessages, m.readClock, m.halted(), m.halt}
}

// Started returns the data of the run's first event.
func (m *Machine) Started() *run.Started { return &m.begun }

// halted reports whether the run's code has ended or cannot continue, so that it takes no more inputs.
func (m *Machine) halted() bool { return m.halt != nil || m.end != nil }

// take removes the history records for the next commit from m.out. It returns all inputs, and as many other records
// as fit beside a step's effects. It also reports whether records are left.
//
// The limit on the number of records (most) must be large enough for all inputs.
func (m *Machine) take(most int, effects *managers.Effects) (records []run.Record, more bool) {
	out, bytes := m.out, run.EffectsSize(effects)
	if m.halt != nil {
		out = out[:m.halt.kept]
	}
	n := 0
	for ; n < min(len(out), most) && (n < m.fed || n < maxAdvanceRecords && bytes < maxAdvanceBytes); n++ {
		// Signals and run starts from the workflow's code must not overtake the signals and starts in a step's
		// effects. A commit executes the step's effects last, so the code's command waits for the next commit.
		if _, sends := out[n].Do.(run.Send); sends && n >= m.fed && len(effects.Runs) > 0 {
			break
		}
		bytes += out[n].Size()
	}
	m.fed = 0
	if n < len(out) {
		m.out = slices.Clone(out[n:])
	} else {
		m.out = nil
	}
	if m.halt != nil {
		m.halt.kept = len(m.out)
	}
	return out[:n:n], len(m.out) > 0
}

// enter is called at the start of each API function. It checks that the caller is a coroutine, and returns the
// running coroutine.
func (m *Machine) enter() *coroutine {
	if m.code != nil {
		return &foreignCaller
	}
	m.co.leaveIfClosing()
	running := m.co.running.Load()
	// Inspecting the stack is slow. So during a replay, only check that some coroutine is running.
	if running == nil || m.replay.live.Load() && !onCoroutine() {
		m.exitStrayGoroutine()
	}
	return m.co.current
}

// exitStrayGoroutine exits a goroutine that has called the API although it is not a coroutine. It saves the
// stack, so that checkStrayGoroutine stops the run's code.
func (m *Machine) exitStrayGoroutine() {
	stack := debug.Stack()
	if i := bytes.LastIndex(stack, []byte("(*Machine).enter")); i >= 0 { // start the trace at the API function
		if lines := bytes.SplitN(stack[i:], []byte("\n"), 3); len(lines) == 3 {
			stack = lines[2]
		}
	}
	m.replay.strayStack.CompareAndSwap(nil, &stack)
	if tell := m.replay.onStrayGoroutine; tell != nil {
		tell()
	}
	runtime.Goexit()
}

// checkStrayGoroutine stops the run's code if a goroutine that is not one of the run's coroutines has used its Context.
func (m *Machine) checkStrayGoroutine() {
	stack := m.replay.strayStack.Load()
	if m.halt != nil || stack == nil {
		return
	}
	m.co.closing.Store(true)
	text := "the workflow's context was used by a goroutine that is not the run's: use workflows.Go, and steps for what is done outside"
	m.halt = &Fault{reason: ReasonPanic, details: newStackDetails(text, *stack), err: &run.Error{Type: run.ErrorPanic, Message: text}}
}

// enterChanging is like machine.enter, for API functions that change the run or wait. It panics in a query
// handler or in the validator of an update.
func (m *Machine) enterChanging() *coroutine {
	co := m.enter()
	if co.readOnly {
		panic("a query or a validator must not change the run, nor wait")
	}
	if m.branches.stopping {
		co.abandonIfLooping()
	}
	return co
}

// emit adds a record for an operation to m.out, and returns 0. In a replay, it compares the record with the
// history instead, and returns the recorded revision.
func (m *Machine) emit(kind string, data []byte, do run.Command) event.Revision {
	m.co.leaveIfAbandoned()
	if m.halt != nil {
		return 0
	}
	m.events++
	if m.replay.expects() {
		return m.matchRecorded(kind, data)
	}
	m.out = append(m.out, run.Record{Kind: kind, Time: m.stamp(), Data: data, Do: do})
	return 0
}

// main is the coroutine of the workflow's function.
func (m *Machine) main() {
	ctx := Context{m.root}
	result, err := m.def.call(ctx, m.begun.Input)
	m.co.leaveIfAbandoned()
	next := (*run.Continuation)(nil)
	if err != nil {
		next = asContinued(err)
	}
	succeeded := err == nil || next != nil
	if succeeded && m.cancelled && !m.settling.timedOut {
		m.stopBranches()
	}
	if succeeded && m.settling.timedOut {
		succeeded, err, next = false, m.root.err, nil
	}
	if succeeded {
		m.awaitOpenWork()
	} else {
		m.pauseBySignal(err)
		m.pauseByOversize(err)
		err = m.compensate(err)
	}
	m.answerOpenUpdates()
	m.finish(result, err, next)
}

func (m *Machine) nextSeq() uint64 {
	m.seq++
	return m.seq
}

// open creates and numbers an operation that the workflow's code has asked for. The operation fails at once
// if its Context is canceled or the run has reached a limit.
func (m *Machine) open(s *scope, kind opKind, name string) *Op {
	o := &Op{m: m, scope: s, kind: kind, name: name, seq: m.nextSeq(), branch: m.currentBranch()}
	switch {
	case s.err != nil:
		o.done, o.err = true, s.err
		m.noteRefusedCall(o)
	case m.isLong():
		o.done, o.err = true, longHistory(m.events)
	case kind == opStep && m.mustWait():
		o.state = opQueued
		m.ops[o.seq] = o
		m.stepLimit.waiting++
	case m.openNow() >= maxOpen:
		o.done, o.err = true, &run.Error{
			Type: run.ErrorQuota, Final: true,
			Message: fmt.Sprintf("the run waits for %d timers, requests, events, children and steps, the most there may be at a time", maxOpen),
		}
	default:
		m.ops[o.seq] = o
	}
	if !o.done {
		m.countOpenCall(o, 1)
	}
	return o
}

// isLong reports whether the history is too long for the workflow's code to start more operations.
func (m *Machine) isLong() bool {
	return m.events >= maxAskedEvents && !m.undoing && m.version(changeHistory, 0, 1) == 1
}

func longHistory(events int) *run.Error {
	return &run.Error{
		Type: run.ErrorQuota, Final: true,
		Message: fmt.Sprintf("the run has a history of %d events, and asks for nothing more from %d on: let it continue as new", events, maxAskedEvents),
	}
}

// cancelOps cancels the open operations of canceled Contexts, in the order in which they were asked for.
func (m *Machine) cancelOps() {
	var found []uint64
	for seq, o := range m.ops {
		if o.scope.err != nil && !o.canceled && !m.spares(o) {
			found = append(found, seq)
		}
	}
	slices.Sort(found)
	for _, seq := range found {
		if o := m.ops[seq]; o != nil {
			o.cancel(o.scope.err)
		}
		if m.halt != nil {
			return
		}
	}
}

// openSteps returns the steps that have no result yet, ordered by sequence number.
func (m *Machine) openSteps() []*Op {
	var found []*Op
	for _, seq := range slices.Sorted(maps.Keys(m.ops)) {
		if o := m.ops[seq]; o.kind == opStep {
			found = append(found, o)
		}
	}
	return found
}

// seed returns the run's random number generator, and creates it on first use.
func (m *Machine) seed() *rand.Rand {
	if m.random == nil {
		seed, _ := strconv.ParseUint(m.begun.Seed, 10, 64) // an invalid seed is 0
		m.random = rand.New(rand.NewPCG(seed, 0x9e3779b97f4a7c15))
	}
	return m.random
}

// DefaultStuckAfter is the default of Config.StuckAfter.
const DefaultStuckAfter = 10 * time.Second
