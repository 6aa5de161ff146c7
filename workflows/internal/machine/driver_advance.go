package machine

import (
	"iter"
	"math/rand/v2"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/managers"
)

// Advance passes the waiting inputs, such as signals and step results, to the workflow's code. It returns
// the progress to commit, or nil if there is nothing to commit. It calls history only if the code
// differs from it.
//
// If redo is true, the machine is no longer usable. Then call RedoEntriesFirst.
func (d *Driver) Advance(history func() iter.Seq2[event.Recorded, error]) (_ *run.Advance, redo bool) {
	m := d.m
	a := d.newAdvance()
	d.withheld = false
	m.checkStrayGoroutine()
	switch {
	case len(m.recorder.out) > 0: // first commit the records that earlier inputs have caused
	case d.run.Rules >= replayrules.AllInputs:
		d.callOnce(a)
	default:
		d.callEach(a)
	}
	if d.NoteWrongEarlyTurn() || d.callsAgain() {
		return nil, true
	}
	d.withheld = len(d.entries) > 0
	if slices.ContainsFunc(m.recorder.out, IsStart) && !d.attempts.Pin() {
		d.Drain()
	}
	var more bool
	a.Records, more = m.recorder.take(d.recordable(), &a.Effects)
	if m.outcome.end != nil && m.outcome.end.Status != run.Continued && d.run.Rules >= replayrules.AllInputs {
		a.Strict = !d.endedBefore
	}
	switch {
	case more:
		a.Busy = true
	case m.outcome.halt != nil:
		d.reportHalt(a, history)
	case m.outcome.end != nil && d.sendAhead(a):
		a.Busy = true
	case m.outcome.end != nil:
		d.insistOnEnd(a)
	default:
		a.Busy = m.steps.underway > 0 || m.call.open
		m.steps.stillBlocks()
		if len(m.steps.blocks) > 0 {
			a.Block = &run.Block{Reason: reasonStepFailed, Details: run.MustMarshal(m.steps.blocks)}
			m.steps.blocks = nil
		}
	}
	if !more || d.draining {
		d.recordIDs(a)
		d.noteChangedInputs(a)
	}
	if last := lastEventOf(a.Records); more && last != nil && m.rules.version() >= replayrules.Defaults07 {
		last.AddWords(ids.MoreFollows)
	}
	if len(a.Records) == 0 && len(a.Carry) == 0 && a.Block == nil && !d.beginsByWaiting(a) {
		d.forgetBatch()
		d.batch = nil
		return nil, false
	}
	d.unreceived, d.unreceivedBytes = m.inbox.unreceived()
	a.Unreceived, a.UnreceivedBytes = d.unreceived, d.unreceivedBytes
	a.Unread = m.inbox.unreadByName()
	a.Signals = m.awaitedSignals()
	d.reportUnfinished(a)
	return a, false
}

// recordable returns how many of the new history records may be committed. If the run is about to leave this worker,
// the count ends before the start of an at-most-once step. The next worker then replays the run, records the start and
// runs the step. But if later records must not be lost, this worker records the start and runs the step itself.
func (d *Driver) recordable() int {
	m := d.m
	if !d.draining || d.announced || d.attempts.Len()+len(d.results)+len(d.front)+len(m.steps.blocks) > 0 || m.outcome.halted() || m.call.open {
		return len(m.recorder.out)
	}
	if start := slices.IndexFunc(m.recorder.out, IsStart); start >= m.recorder.fed {
		return start
	}
	return len(m.recorder.out)
}

func IsStart(r run.Record) bool { return r.Kind == run.KindStepStarted }

// beginsByWaiting reports whether the worker must send its first commit for a run even without history records. Until
// that commit, the cluster assumes that the run is busy, and does not know which signals the run waits for.
func (d *Driver) beginsByWaiting(a *run.Advance) bool {
	if d.run.Advance > 0 || d.m.outcome.halted() {
		return false
	}
	return !a.Busy || len(d.m.awaitedSignals()) > 0
}

// callOnce runs the workflow's code once with all waiting inputs. If the inputs from the run's inbox need
// several commits, the code runs only when the last of these commits is built. Inputs that would overtake an update
// wait for the next commit.
func (d *Driver) callOnce(a *run.Advance) {
	m := d.m
	if m.outcome.halted() || !m.call.open && len(m.left)+len(d.front)+len(d.entries)+len(d.results) == 0 {
		return
	}
	isAgain := len(m.left) > 0
	// After a refusal, the code gets all inputs at once. Otherwise it could again end before it has seen them.
	keepsOrder := len(d.front) == 0
	m.callAt(d.takeCallTime())
	for bytes := 0; m.outcome.halt == nil; {
		if keepsOrder && d.nextOvertakesUpdate() {
			isAgain = false
			break
		}
		if isAgain && !d.nextIsEntry() {
			break // a step's result must wait until the code has asked for the step
		}
		if !d.hasRoom(bytes) && len(m.call.late) == 0 {
			if d.nextIsEntry() {
				m.holdCall()
				return
			}
			break
		}
		n, ok := d.giveNext(a)
		if !ok {
			break
		}
		bytes += n
	}
	d.callWatched()
	if isAgain {
		d.callOnce(a)
	}
}

func (d *Driver) newAdvance() *run.Advance {
	a := &run.Advance{
		Run: d.run.ID, Number: d.run.Number, Advance: d.run.Advance + 1, Nonce: rand.Uint64(),
		Unreceived: d.unreceived, UnreceivedBytes: d.unreceivedBytes,
	}
	if d.run.Advance == 0 && d.run.Rules >= replayrules.AllInputs {
		a.Rules, a.Version = d.run.Rules, d.run.Version
	}
	if a.Rules >= replayrules.Defaults07 {
		a.GracePeriod = d.def.gracePeriod()
	}
	return a
}

// EndOf returns the End command in a commit of a run's progress, or nil if the commit does not end the run.
func EndOf(a *run.Advance) *run.End {
	for i := range a.Records {
		if end, ok := a.Records[i].Do.(run.End); ok {
			return &end
		}
	}
	return nil
}

// reportHalt is called when the workflow's code cannot continue. It makes the next commit pause the run, or
// fail the run after a panic if Options.PanicFails is set. A paused run is marked as busy, so that a worker
// runs its code after a resume even without a new input.
func (d *Driver) reportHalt(a *run.Advance, history func() iter.Seq2[event.Recorded, error]) {
	f := d.m.outcome.halt
	if f.reason == reasonDivergence && !f.keepsInputs {
		// The code may differ at inputs that the replay has left for this call, as after a retry. If the history cannot be
		// read, the pause only lacks its question.
		_ = d.m.AskAtDivergence(history())
		a.Records, a.Effects = nil, managers.Effects{}
	}
	if f.reason == ReasonPanic && d.def.Options.PanicFails {
		e := run.ToError(f.err)
		a.Records = append(a.Records, run.Record{
			Kind: run.KindFailed, Time: d.m.clock.now, Data: run.MustMarshal(run.EndRecord{Error: e}),
			Do: run.End{Status: run.Failed, Err: e, Insist: true},
		})
		return
	}
	a.Busy, a.Block = true, &run.Block{Reason: f.reason, Details: f.encodeDetails()}
}

// insistOnEnd sets End.Insist, which ends the run although its inbox has unread inputs. It does so if the
// workflow's code can no longer see these inputs. For a run that follows replayrules.AllInputs it always
// does so, because the cluster refuses the commit if the code has missed an important input.
func (d *Driver) insistOnEnd(a *run.Advance) {
	if !d.insist && len(d.entries) == 0 && d.run.Rules < replayrules.AllInputs {
		return
	}
	for i := range a.Records {
		if end, ok := a.Records[i].Do.(run.End); ok {
			end.Insist = true
			a.Records[i].Do = end
		}
	}
}

// These limits keep each advance (a commit of a run's progress) within a commit's 4 MiB and 1,000 operations. The
// worker passes inputs to the workflow's code while the new history records and the step's effects stay below
// maxFedRecords and maxFedBytes. If the code then makes more records than maxAdvanceRecords and maxAdvanceBytes allow,
// the rest goes into later commits. The inputs themselves are always in the first commit.
const (
	maxFedRecords     = 400
	maxFedBytes       = 1 << 20
	maxAdvanceRecords = 500
	maxAdvanceBytes   = 3 << 19
)

// within returns the length of the longest prefix of signals that stays within the given count and the given size.
func within(signals []run.Signal, most, mostBytes int) int {
	n := 0
	for bytes := 0; n < len(signals) && n < most; n++ {
		bytes += run.SignalSize(&signals[n])
		if bytes > mostBytes {
			break
		}
	}
	return n
}

// withEnd returns how many unread signals the End command carries to the next run, when a run continues as new.
//
// If the other signals need earlier commits, the number is also limited by the space in the next run's first event.
// The argument is the space that the run's metadata (memo) takes there.
func withEnd(e *run.End, memo int) int {
	n := within(e.Signals, run.MaxEndSignals, run.MaxEndSignalBytes)
	if n == len(e.Signals) {
		return n // signals that do not fit into the first event are added after it
	}
	return within(e.Signals[:n], n, min(run.MaxEndSignalBytes, run.MaxPayload-len(e.Next.Input)-memo-run.MaxAttributes))
}

// sendAhead delays the end of a run that continues as new, while unread signals must still be passed to the
// next run. It removes the End command from the commit, and reports whether it did. If the commit is then
// empty, sendAhead adds the next batch of signals.
func (d *Driver) sendAhead(a *run.Advance) bool {
	last := len(a.Records) - 1
	if last < 0 {
		return false
	}
	end, ok := a.Records[last].Do.(run.End)
	if !ok || len(end.Signals) == 0 {
		return false
	}
	n := withEnd(&end, len(d.m.begun.Memo))
	ahead := end.Signals[n:]
	switch {
	case len(ahead) == 0:
		return false
	case len(ahead) == d.ahead:
		// Set End.Insist, so that newer signals go to the next run too. The workflow's code cannot see them any more.
		end.Carried, end.Signals, end.Insist = d.ahead, end.Signals[:n], true
		a.Records[last].Do = end
		return false
	}
	d.m.recorder.out = a.Records[last:]
	a.Records = a.Records[:last:last]
	if last == 0 {
		n := max(1, within(ahead[d.ahead:], run.MaxCarry, run.MaxCarryBytes))
		a.CarryFrom, a.Carry = d.ahead, ahead[d.ahead:d.ahead+n]
	}
	return true
}

// unreceived returns the number and the approximate size of the signals that the workflow's code has not received.
func (box *inbox) unreceived() (signals, bytes int) {
	for i := range box.unread {
		s := run.Signal{Name: box.unread[i].Name, Input: box.unread[i].Input}
		bytes += run.SignalSize(&s)
	}
	return len(box.unread), bytes
}
