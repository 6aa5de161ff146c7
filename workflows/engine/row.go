package engine

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
	"github.com/edri-io/edri/workflows"
)

// rowVersion begins the rows that may get another layout one day, and runVersion that of a
// run, which was of version 1 when updates were not counted, and of version 2 when signals
// that were not received were not. awaitingVersion is that of a run whose code waits for
// signals, from feature level 2 on, and markedVersion that of a run with marks, from there on
// too. keyedVersion is that of a run with a key. A run's details have rootedVersion if the run is a child,
// scheduledVersion if a schedule started it (from feature level 2 on), and rankedVersion
// if it has a priority. From feature level 6 on, they have lineageVersion after a retry or reset.
const (
	rowVersion       = 1
	runVersion       = 3
	awaitingVersion  = 4
	markedVersion    = 5
	keyedVersion     = 6
	rootedVersion    = 2
	scheduledVersion = 3
	rankedVersion    = 4
	actorsVersion    = 5
	lineageVersion   = 6
)

var errRow = fmt.Errorf("%w: row of a workflow", store.ErrCorrupt)

// status is a RunStatus of the schema.
type status byte

const (
	statusRunning    status = 1
	statusCompleted  status = 2
	statusFailed     status = 3
	statusCanceled   status = 4
	statusTerminated status = 5
	statusTimedOut   status = 6
	statusContinued  status = 7
)

var statuses = [...]workflows.Status{
	"", workflows.Running, workflows.Completed, workflows.Failed, workflows.Canceled,
	workflows.Terminated, workflows.TimedOut, workflows.Continued,
}

// String is the status' name, by which runs are found.
func (s status) String() string { return string(statuses[s]) }

// Flags of a run.
const (
	flagBusy      = 1 << iota // steps are under way, or its code is to be called
	flagPaused                // it is not given to workers
	flagDelayed               // its begin is still to come
	flagCanceling             // it was asked to end
	flagReady                 // it has a row 'b'
	flagTimed                 // it has a timer of its own: row 't', seq 0
	flagUpdated               // it has rows 'u'
	flagBlocked               // it is paused by its own code, or a step of it
)

// Marks of a run, which say how it stands to its version, and by which rules its code is called.
// Only runs that began or were reset at feature level 2 or above have them.
const (
	markUnbegun  = 1 << iota // no worker has committed an advance of it
	markFree                 // nobody asked for its version, and its code was never called
	markMoved                // its version is not that of its first event
	markRules1               // it has rules 1, even before its first advance
	markRules2               // the worker that began it calls the code by rules 2
	markRepaired             // only workers that know rules 3 can replay its history
	markFailing              // it has rows 'F'
	markQueued               // its chain may have a claim of a permit
	markNewKinds             // only workers that know rules 4 can replay its history
	markHashed               // its calls have hashed ids, by rules 5
	markRetried              // it may have the rows of clearKept
	markForgets              // only workers that know replayrules.Forgets can replay its history

	markCancelCarried // the run before it has seen a cancel, and has continued
	markResolved      // it has failed, and a person has dismissed that, or its parent has the error
	markDismissed     // a person has dismissed it
	markOldChain      // it has a row 'I'
)

// Marks from feature.KeepFailures on.
const (
	markUnfinished  = 1 << (16 + iota) // it has a row 'D'
	markOutlives                       // its failure stays unresolved when its id has a later run
	markExpected                       // it has failed with an error that its workflow expects
	markCompensated                    // it may have a row 'E'
)

// markKept are those that hold for good.
const markKept = markMoved | markRetried | markForgets | markRules1 | markRules2 | markRepaired | markFailing | markQueued | markNewKinds | markHashed |
	markUnfinished | markCancelCarried | markOldChain

// run is the row of a run, all that an advance changes:
//
//	version | status | flags | uvarints: version, advance, nonce, last, read, mail, bytes,
//	events, started, ended, parent, seq, first, next, pin, open, from version 2 on updates,
//	answers, from version 3 on unreceived, its bytes | count of ranges, each from, length | texts: id, type, correlation |
//	from version 4 on uvarint count, texts: names of signals | from version 5 on uvarint marks |
//	in version 6 text: key
type run struct {
	number  uint64
	status  status
	flags   byte
	marks   uint32
	version uint32
	key     ids.Hash // zero: it began below feature.RunKeys

	advance uint64 // the last one
	nonce   uint64 // of it

	last, read uint64 // entries that have come, that were consumed
	mail       uint64 // signals and updates among those that were not consumed nor carried,
	mailBytes  uint64 // and their data

	events         uint64 // of its history
	history        []workflows.Range
	started, ended int64 // nanoseconds since 1970, by the stamp
	parent, seq    uint64
	first, next    uint64         // of its chain, see chain.go
	pin            event.Position // of its first event
	open           uint64         // timers, requests, events and children that it waits for, and claims of its steps

	updates   uint64 // rows 'u'
	answers   uint64 // bytes in them
	uncounted bool   // the row does not say how many these are

	// Signals of its history that its code has not received, as the last advance says, and
	// about their bytes. Before the first advance they are those of the run before.
	unreceived, unreceivedBytes uint64

	id, typ, correlation []byte
	signals              [][]byte // names of those that its code waits for, as the last advance says

	dirty   bool
	was     byte     // flags of the row as it stands
	counted standing // of the row as it stands; zero: there is none yet
	came    uint64   // last, before the advance in execution

	demanded demand // of the row as it stands
}

func (r *run) is(flag byte) bool { return r.flags&flag != 0 }

func (r *run) marked(mark uint32) bool { return r.marks&mark != 0 }

// rules are those by which the run's code is called; 0: its first advance says it.
func (r *run) rules() uint32 {
	switch {
	case r.marked(markHashed):
		return replayrules.HashedIDs
	case r.marked(markRules2):
		return replayrules.AllInputs
	case r.marked(markRules1), r.advance > 0:
		return replayrules.EachInput
	}
	return 0
}

// needs are the rules that a worker must know to have the run; 0: any worker does.
func (r *run) needs() uint32 {
	switch {
	case r.marked(markHashed):
		return replayrules.HashedIDs
	case r.marked(markForgets):
		return replayrules.Forgets
	case r.marked(markNewKinds):
		return replayrules.Permits
	case r.marked(markRepaired):
		return replayrules.Repaired
	case r.rules() >= replayrules.AllInputs:
		return replayrules.AllInputs
	}
	return 0
}

func (r *run) set(flag byte, on bool) {
	r.flags &^= flag
	if on {
		r.flags |= flag
	}
}

// unread reports whether something has come that was not consumed.
func (r *run) unread() bool { return r.last > r.read }

// correlated returns the correlation by which the run's events are found together.
func (r *run) correlated() []byte {
	if len(r.correlation) == 0 {
		return r.id
	}
	return r.correlation
}

// name returns the run's name for others: ID/number.
func (r *run) name() string { return fmt.Sprintf("%s/%d", r.id, r.number) }

func (r *run) append(dst []byte) []byte {
	layout := byte(runVersion)
	switch {
	case !r.key.IsZero():
		layout = keyedVersion
	case r.marks != 0:
		layout = markedVersion
	case len(r.signals) > 0:
		layout = awaitingVersion
	}
	dst = append(dst, layout, byte(r.status), r.flags)
	for _, v := range [...]uint64{
		uint64(r.version), r.advance, r.nonce, r.last, r.read, r.mail, r.mailBytes, r.events,
		uint64(r.started), uint64(r.ended), r.parent, r.seq, r.first, r.next, uint64(r.pin), r.open,
		r.updates, r.answers, r.unreceived, r.unreceivedBytes, uint64(len(r.history)),
	} {
		dst = binary.AppendUvarint(dst, v)
	}
	for _, h := range r.history {
		dst = binary.AppendUvarint(dst, uint64(h.From))
		dst = binary.AppendUvarint(dst, uint64(h.To-h.From))
	}
	dst = wire.AppendText(dst, r.id)
	dst = wire.AppendText(dst, r.typ)
	dst = wire.AppendText(dst, r.correlation)
	if layout >= awaitingVersion {
		dst = binary.AppendUvarint(dst, uint64(len(r.signals)))
		for _, name := range r.signals {
			dst = wire.AppendText(dst, name)
		}
	}
	if layout >= markedVersion {
		dst = binary.AppendUvarint(dst, uint64(r.marks))
	}
	if layout == keyedVersion {
		dst = wire.AppendText(dst, r.key[:])
	}
	return dst
}

// parseRun reads a row. The run aliases it.
func parseRun(number uint64, row []byte) (*run, error) {
	b := wire.ReadRow(row)
	layout := b.Byte()
	r := &run{number: number, status: status(b.Byte()), flags: b.Byte()}
	r.was, r.counted = r.flags, r.standing()
	r.version = uint32(b.Uvarint())
	r.advance, r.nonce, r.last, r.read = b.Uvarint(), b.Uvarint(), b.Uvarint(), b.Uvarint()
	r.mail, r.mailBytes, r.events = b.Uvarint(), b.Uvarint(), b.Uvarint()
	r.started, r.ended = int64(b.Uvarint()), int64(b.Uvarint())
	r.parent, r.seq, r.first, r.next = b.Uvarint(), b.Uvarint(), b.Uvarint(), b.Uvarint()
	r.pin, r.open = event.Position(b.Uvarint()), b.Uvarint()
	switch layout {
	case 1:
		r.uncounted = r.is(flagUpdated)
	case 2:
		r.updates, r.answers = b.Uvarint(), b.Uvarint()
	case runVersion, awaitingVersion, markedVersion, keyedVersion:
		r.updates, r.answers = b.Uvarint(), b.Uvarint()
		r.unreceived, r.unreceivedBytes = b.Uvarint(), b.Uvarint()
	default:
		b.Fail()
	}
	ranges := b.Uvarint()
	if ranges > uint64(len(row)) || r.status == 0 || int(r.status) >= len(statuses) {
		b.Fail()
		ranges = 0
	}
	r.history = make([]workflows.Range, ranges, ranges+1)
	for i := range r.history {
		from := event.Revision(b.Uvarint())
		r.history[i] = workflows.Range{From: from, To: from + event.Revision(b.Uvarint())}
	}
	r.id, r.typ, r.correlation = b.Text(), b.Text(), b.Text()
	if layout >= awaitingVersion {
		names := b.Uvarint()
		if names > maxAwaited {
			b.Fail()
			names = 0
		}
		for range names {
			r.signals = append(r.signals, b.Text())
		}
	}
	if layout >= markedVersion {
		r.marks = uint32(b.Uvarint())
	}
	if layout == keyedVersion && copy(r.key[:], b.Text()) != len(r.key) {
		b.Fail()
	}
	r.demanded = r.demand()
	return r, b.Done(errRow, "run")
}

func pair(a, b uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(make([]byte, 0, 16), a), b)
}

func parsePair(row []byte, what string) (first, second uint64, err error) {
	b := wire.ReadRow(row)
	first, second = b.BE8(), b.BE8()
	return first, second, b.Done(errRow, what)
}

func flag(on bool) byte {
	if on {
		return 1
	}
	return 0
}
