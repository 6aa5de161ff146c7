package engine

import (
	"bytes"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/timers"
)

// applier is the replicated state machine of workflow runs.
type applier struct {
	timers   *timers.Table
	requests requestSender
	// current is nil between operations. Appended is called for its
	// own events too, and must find runs as they are, not as their rows still are.
	current *execution
	// woken names the queues that wait for Fired. It is empty between operations.
	woken   []string
	limits  *event.Limits
	enders  []runEnder
	delayer core.StateMachine

	meter meter
}

// newApplier returns a machine that has registered itself with t. Checks read limits when they run.
func newApplier(t *timers.Table, r requestSender, limits *event.Limits) *applier {
	m := &applier{timers: t, requests: r, limits: limits}
	t.Register(m)
	return m
}

// checker returns the checks of advances, with this node's settings.
func (m *applier) checker() advanceChecker {
	return advanceChecker{limits: m.limits, delayer: &m.delayer}
}

// Name implements timers.Owner.
func (m *applier) Name() string { return machineName }

// within calls f with the current execution, or with one that begins and ends here.
func (m *applier) within(tx *core.Tx, f func(*execution) error) error {
	if m.current != nil {
		return f(m.current)
	}
	m.current = newExecution(m, tx)
	defer func() { m.current = nil }()
	if err := f(m.current); err != nil {
		return err
	}
	x := m.current
	if err := x.permits.grantPermits(); err != nil {
		return err
	}
	x.put()
	m.current = nil // who is told may begin another
	for _, chain := range x.ended {
		for _, e := range m.enders {
			if err := e.RunEnded(tx.In(e.Name()), chain); err != nil {
				// Not %w: an *event.Error in it would only fail the operation.
				return fmt.Errorf("tell %s of the end of run %d: %v", e.Name(), chain, err)
			}
		}
	}
	return nil
}

// execution is one operation, timer or reaction while apply executes it. It has each run once, however
// many of its parts change it, and writes their rows at its end. Code that needs only the
// transaction and a given run is a plain function.
type execution struct {
	m    *applier
	tx   *core.Tx
	runs []*run // in the order in which they were read
	// ended are chains of runs that have, by the numbers of their first.
	ended []uint64
	trace trace // of the advance in execution

	timers  runTimers
	permits permitTable
	waits   eventMatcher
	calls   callTable
}

func newExecution(m *applier, tx *core.Tx) *execution {
	x := &execution{m: m, tx: tx}
	x.timers = newRunTimers(tx, m.timers, m)
	x.permits = newPermitTable(tx, &x.timers, x, &m.woken)
	x.waits = newEventMatcher(tx, &x.timers, x)
	x.calls = newCallTable(tx, m.requests)
	return x
}

// Run returns a run, nil if there is none of the number.
func (x *execution) Run(number uint64) (*run, error) {
	for _, r := range x.runs {
		if r.number == number {
			return r, nil
		}
	}
	row, err := x.tx.Get(numberKey(kindRun, number))
	if row == nil || err != nil {
		return nil, err
	}
	r, err := parseRun(number, bytes.Clone(row))
	if err == nil && r.uncounted {
		err = countUpdates(x.tx, r)
	}
	if err != nil {
		return nil, err
	}
	x.runs = append(x.runs, r)
	return r, nil
}

// find returns the run that an operation names: the last one of the id, where it gives no
// number.
func (x *execution) find(t target) (*run, error) {
	number := t.number
	if number == 0 {
		var err error
		if number, err = latestRun(x.tx, t.id); err != nil {
			return nil, err
		}
	}
	r, err := x.Run(number)
	if err != nil {
		return nil, err
	}
	if r == nil || string(r.id) != string(t.id) {
		return nil, noRun(t)
	}
	return r, nil
}

// running is find for an operation that a run which has ended refuses.
func (x *execution) running(t target) (*run, error) {
	r, err := x.find(t)
	if err == nil && r.status != statusRunning {
		err = event.Errorf(event.CodeRunEnded, "run %s has ended: %s", r.name(), r.status)
	}
	return r, err
}

func noRun(t target) *event.Error {
	if t.number == 0 {
		return event.Errorf(event.CodeNotFound, "there is no run %s", t.id)
	}
	return event.Errorf(event.CodeNotFound, "there is no run %s/%d", t.id, t.number)
}

// latestRun returns the number of the last run of an id, 0 if there is none.
func latestRun(tx *core.Tx, id []byte) (uint64, error) {
	return readNumber(tx, nameKey(kindID, id))
}

// readNumber returns the number that a row consists of, 0 if there is no such row.
func readNumber(tx *core.Tx, key []byte) (uint64, error) {
	row, err := tx.Get(key)
	if row == nil || err != nil {
		return 0, err
	}
	if len(row) != 8 {
		return 0, fmt.Errorf("%w: number of %d bytes", errRow, len(row))
	}
	return second(row), nil
}

// put writes the rows of runs that were changed, and keeps the rows of those that need a
// worker.
func (x *execution) put() {
	var space [512]byte // for a usual row
	for _, r := range x.runs {
		if !r.dirty {
			continue
		}
		r.set(flagReady, r.status == statusRunning && !r.is(flagDelayed) && (r.is(flagBusy) || r.unread()))
		if r.is(flagReady) != (r.was&flagReady != 0) {
			if r.is(flagReady) {
				putReady(x.tx, r)
			} else {
				x.tx.Delete(numberKey(kindReady, r.number))
			}
		}
		x.tx.Put(numberKey(kindRun, r.number), r.append(space[:0]))
		n := noteOf(r)
		n.stamped = x.tx.Feature() >= feature.ReadyStamps
		x.tx.Note(n)
	}
	x.runs = nil
}

// Fire implements timers.Owner.
func (m *applier) Fire(tx *core.Tx, t timers.Timer, payload []byte) error {
	if len(payload) == 0 {
		return fmt.Errorf("%w: timer of a workflow without payload", core.ErrUndecodable)
	}
	return m.within(tx, func(x *execution) error { return x.fire(payload[0], payload[1:]) })
}

// The payload of a timer begins with its kind.
const (
	timerStep     = 't' // BE8 number, BE8 seq: a timer of the run's code
	timerDelay    = 'd' // BE8 number, BE8 0: the run begins
	timerTimeout  = 'o' // BE8 number, BE8 0: the run's time is over
	timerClose    = 'c' // BE8 number, BE8 0: children of a run that has ended
	timerForget   = 'f' // BE8 number, BE8 0: a run that has ended is forgotten
	timerMatch    = 'w' // see match.go
	timerStamped  = 'W' // timerMatch with the event's revision and stamp
	timerVoid     = 'v' // BE8 number, BE8 0: the inbox of a run that never came
	timerQueue    = 'Q' // texts: queue, nothing: it may grant again
	timerKey      = 'K' // texts: queue, key: the key's rate allows a permit
	timerClaim    = 'P' // BE8 number, BE8 seq: the total time of a step with a claim is over
	timerDropKeys = 'D' // BE8 id, BE8 0: the keys of a queue that was deleted
)

func (x *execution) fire(kind byte, payload []byte) error {
	switch kind {
	case timerMatch, timerStamped:
		return x.waits.matchOn(kind, payload)
	case timerQueue, timerKey:
		return x.permits.woken(kind, payload)
	}
	number, seq, err := parsePair(payload, "payload of a timer")
	if err != nil {
		return err
	}
	r, err := x.Run(number)
	if err != nil {
		return err
	}
	switch kind {
	case timerStep:
		return timerFired(x.tx, r, number, seq)
	case timerClaim:
		return x.permits.claimTimerFired(r, number, seq)
	case timerDelay:
		return x.begin(r)
	case timerTimeout:
		return x.timeOut(r)
	case timerClose:
		return x.closeChildren(number)
	case timerForget:
		return x.expire(r)
	case timerVoid:
		return x.removeVoid(number)
	case timerDropKeys:
		return x.permits.dropKeys(number)
	}
	return fmt.Errorf("%w: timer of a workflow of kind %q", core.ErrUndecodable, kind)
}

// setTimer sets a timer of the table, and returns its row.
func (t *runTimers) setTimer(due int64, kind byte, number, seq uint64) []byte {
	set := t.setPayload(max(due, 0), append([]byte{kind}, pair(number, seq)...))
	return pair(uint64(set.Due), set.Number)
}

func (t *runTimers) cancelTimer(row []byte) error {
	due, number, err := parseTimer(row)
	if err == nil {
		t.unset(timers.Timer{Due: due, Number: number})
	}
	return err
}

// setOwnTimer sets the timer of a run itself, of which it has one at a time.
func (t *runTimers) setOwnTimer(r *run, after int64, kind byte) {
	r.dirty = true
	r.set(flagTimed, true)
	t.tx.Put(pairKey(kindTimer, r.number, 0), t.setTimer(later(entryTime(t.tx), after), kind, r.number, 0))
}

// ownTimerFired is called when it has fired: the table has it no more.
func (t *runTimers) ownTimerFired(r *run) {
	r.dirty = true
	r.set(flagTimed, false)
	t.tx.Delete(pairKey(kindTimer, r.number, 0))
}

// cancelOwnTimer cancels it, if it is set.
func (t *runTimers) cancelOwnTimer(r *run) error {
	if !r.is(flagTimed) {
		return nil
	}
	row, err := t.tx.Get(pairKey(kindTimer, r.number, 0))
	if err != nil {
		return err
	}
	t.ownTimerFired(r)
	return t.cancelTimer(row)
}

// keysIn returns the first keys in [lo, hi), to be changed while no iterator is open.
func keysIn(tx *core.Tx, lo, hi []byte, limit int) ([][]byte, error) {
	it := tx.Scan(lo, hi, false)
	defer it.Close()
	var keys [][]byte
	for len(keys) < limit && it.Next() {
		keys = append(keys, bytes.Clone(it.Key()))
	}
	return keys, it.Err()
}

// runTimers sets and cancels the engine's timers in one transaction.
type runTimers struct {
	tx    *core.Tx
	table *timers.Table
	owner timers.Owner
}

// newRunTimers returns the timers that owner has in table.
func newRunTimers(tx *core.Tx, table *timers.Table, owner timers.Owner) runTimers {
	return runTimers{tx: tx, table: table, owner: owner}
}

// setPayload sets a timer whose payload the caller has encoded.
func (t *runTimers) setPayload(due int64, payload []byte) timers.Timer {
	return t.table.Set(t.tx, t.owner, due, payload)
}

// payloadOf returns the payload of a timer, or nil if the timer is no longer set.
func (t *runTimers) payloadOf(timer timers.Timer) ([]byte, error) {
	return t.table.Payload(t.tx, timer)
}

// unset removes a timer from the table.
func (t *runTimers) unset(timer timers.Timer) { t.table.Cancel(t.tx, timer) }
