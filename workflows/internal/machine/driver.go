package machine

import (
	"slices"

	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/clustertime"
)

// A Driver queues the inputs of a run, gives them to the run's machine, and builds the commits of the run's progress.
// It knows no network: its owner sends each commit, and tells it the outcome.
//
//	AddEntry, AddResult ─▶ Advance ─▶ Committed ─▶ StartAndCancelSteps
//	                          ▲          │ refused
//	                          └─ Use ◀─ Redo…
//
// The zero driver is not usable. Only one goroutine at a time may use a driver.
type Driver struct {
	def      *Definition
	run      *run.Run // the owner keeps it up to date
	attempts Attempts
	clock    *clustertime.Clock
	log      warnings.Reporter

	m *Machine // executes the run's code; nil until a replay has built it

	// These fields queue the inputs that the workflow's code has not got yet. The inputs of a discarded commit (front)
	// come first. Inputs from the cluster (entries) are ordered by number.
	front   []pending
	entries []run.Entry
	results []*Result

	batch []pending // the inputs of the commit in progress
	sure  int       // number of step results before which no signal can be missing; see Confirm
	// withheld is true if entries were already queued when the commit in progress was made, and the code has not got them.
	withheld bool

	insist      bool // the cluster has once refused to end the run, because unread inputs were waiting
	ahead       int  // number of signals already sent to the next run; see sendAhead
	endedBefore bool // the code ended in the replay
	idsDue      bool // the hashes of new effect ids must be committed now, even if there is nothing else to commit
	// The number and size of the signals that the workflow's code had not received at the run's last commit.
	unreceived, unreceivedBytes int
	// refusedOnce is true if the cluster refused a commit of the run's progress, and the worker blocks the
	// run instead. After a replay, the workflow's code may produce the same records again.
	refusedOnce bool
	draining    bool // the run is leaving this worker: start no step that another worker could start
	announced   bool // the start of a step is committed, but the step has not begun yet

	// panicTrial is the outcome of the dry runs since the last commit; see panic_dry_run.go.
	panicTrial panicTrial
	// caughtOversize is true if a dry run (see oversize.go) has shown that the run does not end because of an
	// oversized step result. The worker then skips that check until the next commit.
	caughtOversize bool
	// playedWrongly is true once an SDK has played a wrong early turn; see foreign_early.go.
	playedWrongly bool
}

// NewDriver returns the driver of a run. It needs a machine before it can advance; see Use.
func NewDriver(def *Definition, of *run.Run, attempts Attempts, clock *clustertime.Clock, log warnings.Reporter) Driver {
	return Driver{def: def, run: of, attempts: attempts, clock: clock, log: log}
}

// Use gives the driver a machine that has replayed the run's history.
func (d *Driver) Use(m *Machine) {
	if d.run.Advance > 0 {
		m.steps.inheritSteps()
	}
	m.steps.blocks = nil // these blocked steps come from the history, so do not report them again
	d.m, d.endedBefore = m, m.outcome.end != nil
	d.warnOfChangedWait()
}

// Machine returns the run's machine, or nil if a replay is needed.
func (d *Driver) Machine() *Machine { return d.m }

// AddEntry queues the next input from the cluster.
func (d *Driver) AddEntry(e run.Entry) { d.entries = append(d.entries, e) }

// AddResult queues the result of a step's attempt.
func (d *Driver) AddResult(res *Result) { d.results = append(d.results, res) }

// AddHeartbeat queues the progress of a step's attempt. It replaces an earlier heartbeat of the same step that is
// still queued.
func (d *Driver) AddHeartbeat(beat *Result) {
	d.results = slices.DeleteFunc(d.results, func(res *Result) bool { return res.GoesOn && res.Suspect == "" && res.Seq == beat.Seq })
	d.AddResult(beat)
}

// Queued returns the numbers of the entries and of the step results that wait for the workflow's code.
func (d *Driver) Queued() (entries, results int) { return len(d.entries), len(d.results) }

// Confirm says that the driver has all signals that came before the first n step results.
func (d *Driver) Confirm(n int) { d.sure = n }

// IsUnsure reports whether the next step result may have overtaken a signal.
func (d *Driver) IsUnsure() bool {
	return d.run.Rules >= replayrules.AllInputs && len(d.results) > 0 && d.sure == 0
}

// NeedIDs makes the next Advance record the hashes of new effect ids, even if there is nothing else to commit.
func (d *Driver) NeedIDs() { d.idsDue = true }

// Drain stops the run from starting more steps, and withdraws the waiting steps that another worker can run.
func (d *Driver) Drain() {
	d.draining = true
	d.attempts.Withdraw()
}

// IsDraining reports whether the run is leaving this worker.
func (d *Driver) IsDraining() bool { return d.draining }

// IsAtRest reports whether the machine's code goes on, and has got all inputs.
func (d *Driver) IsAtRest() bool {
	return d.m != nil && !d.m.outcome.halted() && !d.m.call.open && len(d.m.left)+len(d.entries)+len(d.results)+len(d.front) == 0
}

// RepeatsRefusal reports whether the workflow's code has made records again, after the cluster has refused its records.
func (d *Driver) RepeatsRefusal() bool { return d.refusedOnce && len(d.m.recorder.out) > 0 }

// pending is an input that is not in the history yet: a message from the cluster, such as a signal, or a step's
// result.
type pending struct {
	entry  *run.Entry
	result *Result
}
