package machine

import (
	"bytes"
	"fmt"
	"log/slog"
	"runtime"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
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
//
// Its state is divided into parts. Each part has its own fields, and points to the parts that it uses; see wire.
type Machine struct {
	def    *Definition
	run    run.Run      // the run as it was when this machine was created
	logger *slog.Logger // may be nil
	co     *coroutines
	// If the workflow is in another language, this connection to its SDK replaces the coroutines. It is nil for Go
	// code.
	code *foreignCode
	root *scope

	begun       run.Started
	position    event.Position // position of the run's first event
	call        call           // the current or next call of the code
	left        []recorded     // inputs at the history's end that the replay has not given to the code yet
	hadMessages bool           // the run has had a signal or an update
	arrivals    arrivals
	settling    settling

	// A part uses only the fields above it.
	ops           opTable
	rules         rules
	replay        replay
	outcome       outcome
	clock         clock
	compensations compensations
	calls         callLog
	recorder      recorder
	oversize      oversize
	steps         stepStates
	unfinished    unfinishedWork
	values        valueChecks
	inbox         inbox
	handlers      handlers
	seeds         seeds
	unwinding     unwinding
	branches      branches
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
	m := &Machine{def: def, run: of, logger: c.Logger, co: newCoroutines(c.StuckAfter)}
	if def.Worker != nil {
		m.code = newForeignCode(m, def.Worker.Open())
	}
	m.wire()
	m.calls.inputs.strict, m.calls.inputs.protection.on = c.Strict, c.ComparesCalls
	m.replay.onStrayGoroutine = c.OnStray
	m.co.panicked, m.co.stuckCount = m.unwinding.panicked, c.Stuck
	return m
}

// wire gives each part of a new machine the parts that it uses. The fields def, run, co and code must be set.
func (m *Machine) wire() {
	m.root = &scope{m: m}
	m.ops.open = make(map[uint64]*Op)
	m.rules.assigned = m.run.Rules
	m.outcome = outcome{co: m.co}
	m.clock = clock{call: &m.call}
	m.compensations = compensations{ops: &m.ops}
	m.calls = callLog{def: m.def, ops: &m.ops, outcome: &m.outcome, replay: &m.replay, rules: &m.rules, run: &m.run}
	m.recorder = recorder{
		call: &m.call, calls: &m.calls, clock: &m.clock, co: m.co, ops: &m.ops,
		outcome: &m.outcome, replay: &m.replay, rules: &m.rules,
	}
	m.oversize = oversize{
		call: &m.call, compensations: &m.compensations, ops: &m.ops, outcome: &m.outcome, settling: &m.settling,
	}
	m.steps = stepStates{
		call: &m.call, calls: &m.calls, clock: &m.clock, ops: &m.ops, outcome: &m.outcome,
		oversize: &m.oversize, recorder: &m.recorder, replay: &m.replay, rules: &m.rules, run: &m.run,
	}
	m.unfinished = unfinishedWork{co: m.co, def: m.def, ops: &m.ops, rules: &m.rules, settling: &m.settling}
	m.values = valueChecks{
		call: &m.call, calls: &m.calls, co: m.co, def: m.def, ops: &m.ops,
		outcome: &m.outcome, recorder: &m.recorder, replay: &m.replay, rules: &m.rules, run: &m.run,
	}
	m.inbox = inbox{
		arrivals: &m.arrivals, call: &m.call, calls: &m.calls, outcome: &m.outcome, replay: &m.replay,
		rules: &m.rules, settling: &m.settling,
	}
	m.handlers = handlers{
		co: m.co, code: m.code, ops: &m.ops, outcome: &m.outcome, recorder: &m.recorder,
		settling: &m.settling,
	}
	m.seeds = seeds{begun: &m.begun, calls: &m.calls, replay: &m.replay, rules: &m.rules, run: &m.run}
	m.unwinding = unwinding{calls: &m.calls, co: m.co, outcome: &m.outcome, replay: &m.replay}
	m.branches = branches{
		arrivals: &m.arrivals, co: m.co, ops: &m.ops, outcome: &m.outcome, recorder: &m.recorder,
		root: m.root, rules: &m.rules, settling: &m.settling,
	}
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
	return Status{m.steps.underway, len(m.recorder.out) > 0, m.hadMessages, m.clock.readClock, m.outcome.halted(), m.outcome.halt}
}

// Started returns the data of the run's first event.
func (m *Machine) Started() *run.Started { return &m.begun }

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
	if m.outcome.halt != nil || stack == nil {
		return
	}
	m.co.closing.Store(true)
	text := "the workflow's context was used by a goroutine that is not the run's: use workflows.Go, and steps for what is done outside"
	m.outcome.halt = &Fault{reason: ReasonPanic, details: newStackDetails(text, *stack), err: &run.Error{Type: run.ErrorPanic, Message: text}}
}

// enterChanging is like Machine.enter, for API functions that change the run or wait. It panics in a query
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
	if succeeded && m.settling.cancelled && !m.settling.timedOut {
		m.stopBranches()
	}
	if succeeded && m.settling.timedOut {
		succeeded, err, next = false, m.root.err, nil
	}
	if succeeded {
		m.awaitOpenWork()
	} else {
		m.pauseBySignal(err)
		m.oversize.pauseByOversize(err)
		err = m.compensate(err)
	}
	m.handlers.answerOpenUpdates()
	m.finish(result, err, next)
}

// open creates and numbers an operation that the workflow's code has asked for. The operation fails at once
// if its Context is canceled or the run has reached a limit.
func (m *Machine) open(s *scope, kind opKind, name string) *Op {
	o := &Op{m: m, scope: s, kind: kind, name: name, seq: m.ops.nextSeq(), branch: m.co.currentBranch()}
	switch {
	case s.err != nil:
		o.done, o.err = true, s.err
		m.unfinished.noteRefusedCall(o)
	case m.isLong():
		o.done, o.err = true, longHistory(m.recorder.events)
	case kind == opStep && m.steps.mustWait():
		o.state = opQueued
		m.ops.open[o.seq] = o
		m.steps.stepLimit.waiting++
	case m.steps.openNow() >= maxOpen:
		o.done, o.err = true, &run.Error{
			Type: run.ErrorQuota, Final: true,
			Message: fmt.Sprintf("the run waits for %d timers, requests, events, children and steps, the most there may be at a time", maxOpen),
		}
	default:
		m.ops.open[o.seq] = o
	}
	if !o.done {
		m.unfinished.countOpenCall(o, 1)
	}
	return o
}

// isLong reports whether the history is too long for the workflow's code to start more operations.
func (m *Machine) isLong() bool {
	return m.recorder.events >= maxAskedEvents && !m.compensations.undoing && m.recorder.version(changeHistory, 0, 1) == 1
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
	for seq, o := range m.ops.open {
		if o.scope.err != nil && !o.canceled && !m.branches.spares(o) {
			found = append(found, seq)
		}
	}
	slices.Sort(found)
	for _, seq := range found {
		if o := m.ops.open[seq]; o != nil {
			o.cancel(o.scope.err)
		}
		if m.outcome.halt != nil {
			return
		}
	}
}

// DefaultStuckAfter is the default of Config.StuckAfter.
const DefaultStuckAfter = 10 * time.Second
