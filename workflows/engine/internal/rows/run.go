package rows

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
)

// Version begins the rows that may get another layout one day, and runVersion that of a
// run, which was of version 1 when updates were not counted, and of version 2 when signals
// that were not received were not. awaitingVersion is that of a run whose code waits for
// signals, from feature level 2 on, and markedVersion that of a run with marks, from there on
// too. keyedVersion is that of a run with a key. A run's details have rootedVersion if the run is a child,
// scheduledVersion if a schedule started it (from feature level 2 on), and rankedVersion
// if it has a priority. From feature level 6 on, they have lineageVersion after a retry or reset.
const (
	Version          = 1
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

var ErrCorrupt = fmt.Errorf("%w: row of a workflow", store.ErrCorrupt)

// Status is a RunStatus of the schema.
type Status byte

const (
	StatusRunning    Status = 1
	StatusCompleted  Status = 2
	StatusFailed     Status = 3
	StatusCanceled   Status = 4
	StatusTerminated Status = 5
	StatusTimedOut   Status = 6
	StatusContinued  Status = 7
)

var Statuses = [...]workflows.Status{
	"", workflows.Running, workflows.Completed, workflows.Failed, workflows.Canceled,
	workflows.Terminated, workflows.TimedOut, workflows.Continued,
}

// String is the status' name, by which runs are found.
func (s Status) String() string { return string(Statuses[s]) }

// Flags of a run.
const (
	FlagBusy      = 1 << iota // steps are under way, or its code is to be called
	FlagPaused                // it is not given to workers
	FlagDelayed               // its begin is still to come
	FlagCanceling             // it was asked to end
	FlagReady                 // it has a row 'b'
	FlagTimed                 // it has a timer of its own: row 't', seq 0
	FlagUpdated               // it has rows 'u'
	FlagBlocked               // it is paused by its own code, or a step of it
)

// Marks of a run, which say how it stands to its version, and by which rules its code is called.
// Only runs that began or were reset at feature level 2 or above have them.
const (
	MarkUnbegun  = 1 << iota // no worker has committed an advance of it
	MarkFree                 // nobody asked for its version, and its code was never called
	MarkMoved                // its version is not that of its first event
	MarkRules1               // it has rules 1, even before its first advance
	MarkRules2               // the worker that began it calls the code by rules 2
	MarkRepaired             // only workers that know rules 3 can replay its history
	MarkFailing              // it has rows 'F'
	MarkQueued               // its chain may have a claim of a permit
	MarkNewKinds             // only workers that know rules 4 can replay its history
	MarkHashed               // its calls have hashed ids, by rules 5
	MarkRetried              // it may have the rows of apply.clearKept
	MarkForgets              // only workers that know replayrules.Forgets can replay its history

	MarkCancelCarried // the run before it has seen a cancel, and has continued
	MarkResolved      // it has failed, and a person has dismissed that, or its parent has the error
	MarkDismissed     // a person has dismissed it
	MarkOldChain      // it has a row 'I'
)

// Marks from feature.KeepFailures on.
const (
	MarkUnfinished  = 1 << (16 + iota) // it has a row 'D'
	MarkOutlives                       // its failure stays unresolved when its id has a later run
	MarkExpected                       // it has failed with an error that its workflow expects
	MarkCompensated                    // it may have a row 'E'
)

// MarkKept are those that hold for good.
const MarkKept = MarkMoved | MarkRetried | MarkForgets | MarkRules1 | MarkRules2 | MarkRepaired | MarkFailing | MarkQueued | MarkNewKinds | MarkHashed |
	MarkUnfinished | MarkCancelCarried | MarkOldChain

// Run is the row of a run, all that an advance changes:
//
//	version | status | flags | uvarints: version, advance, nonce, last, read, mail, bytes,
//	events, started, ended, parent, seq, first, next, pin, open, from version 2 on updates,
//	answers, from version 3 on unreceived, its bytes | count of ranges, each from, length | texts: id, type, correlation |
//	from version 4 on uvarint count, texts: names of signals | from version 5 on uvarint marks |
//	in version 6 text: key
type Run struct {
	Number  uint64
	Status  Status
	Flags   byte
	Marks   uint32
	Version uint32
	Key     ids.Hash // zero: it began below feature.RunKeys

	Advance uint64 // the last one
	Nonce   uint64 // of it

	Last, Read uint64 // entries that have come, that were consumed
	Mail       uint64 // signals and updates among those that were not consumed nor carried,
	MailBytes  uint64 // and their data

	Events         uint64 // of its history
	History        []workflows.Range
	Started, Ended int64 // nanoseconds since 1970, by the stamp
	Parent, Seq    uint64
	First, Next    uint64         // of its chain, see ../apply/chain.go
	Pin            event.Position // of its first event
	Open           uint64         // timers, requests, events and children that it waits for, and claims of its steps

	Updates   uint64 // rows 'u'
	Answers   uint64 // bytes in them
	Uncounted bool   // the row does not say how many these are

	// Signals of its history that its code has not received, as the last advance says, and
	// about their bytes. Before the first advance they are those of the run before.
	Unreceived, UnreceivedBytes uint64

	ID, Type, Correlation []byte
	Signals               [][]byte // names of those that its code waits for, as the last advance says

	Dirty   bool
	Was     byte     // flags of the row as it stands
	Counted Standing // of the row as it stands; zero: there is none yet
	Came    uint64   // last, before the advance in execution

	Demanded Demand // of the row as it stands
}

func (r *Run) Is(flag byte) bool { return r.Flags&flag != 0 }

func (r *Run) Marked(mark uint32) bool { return r.Marks&mark != 0 }

// Rules are those by which the run's code is called; 0: its first advance says it.
func (r *Run) Rules() uint32 {
	switch {
	case r.Marked(MarkHashed):
		return replayrules.HashedIDs
	case r.Marked(MarkRules2):
		return replayrules.AllInputs
	case r.Marked(MarkRules1), r.Advance > 0:
		return replayrules.EachInput
	}
	return 0
}

// Needs are the rules that a worker must know to have the run; 0: any worker does.
func (r *Run) Needs() uint32 {
	switch {
	case r.Marked(MarkHashed):
		return replayrules.HashedIDs
	case r.Marked(MarkForgets):
		return replayrules.Forgets
	case r.Marked(MarkNewKinds):
		return replayrules.Permits
	case r.Marked(MarkRepaired):
		return replayrules.Repaired
	case r.Rules() >= replayrules.AllInputs:
		return replayrules.AllInputs
	}
	return 0
}

func (r *Run) Set(flag byte, on bool) {
	r.Flags &^= flag
	if on {
		r.Flags |= flag
	}
}

// Unread reports whether something has come that was not consumed.
func (r *Run) Unread() bool { return r.Last > r.Read }

// Correlated returns the correlation by which the run's events are found together.
func (r *Run) Correlated() []byte {
	if len(r.Correlation) == 0 {
		return r.ID
	}
	return r.Correlation
}

// Name returns the run's name for others: ID/number.
func (r *Run) Name() string { return fmt.Sprintf("%s/%d", r.ID, r.Number) }

func (r *Run) Append(dst []byte) []byte {
	layout := byte(runVersion)
	switch {
	case !r.Key.IsZero():
		layout = keyedVersion
	case r.Marks != 0:
		layout = markedVersion
	case len(r.Signals) > 0:
		layout = awaitingVersion
	}
	dst = append(dst, layout, byte(r.Status), r.Flags)
	for _, v := range [...]uint64{
		uint64(r.Version), r.Advance, r.Nonce, r.Last, r.Read, r.Mail, r.MailBytes, r.Events,
		uint64(r.Started), uint64(r.Ended), r.Parent, r.Seq, r.First, r.Next, uint64(r.Pin), r.Open,
		r.Updates, r.Answers, r.Unreceived, r.UnreceivedBytes, uint64(len(r.History)),
	} {
		dst = binary.AppendUvarint(dst, v)
	}
	for _, h := range r.History {
		dst = binary.AppendUvarint(dst, uint64(h.From))
		dst = binary.AppendUvarint(dst, uint64(h.To-h.From))
	}
	dst = wire.AppendText(dst, r.ID)
	dst = wire.AppendText(dst, r.Type)
	dst = wire.AppendText(dst, r.Correlation)
	if layout >= awaitingVersion {
		dst = binary.AppendUvarint(dst, uint64(len(r.Signals)))
		for _, name := range r.Signals {
			dst = wire.AppendText(dst, name)
		}
	}
	if layout >= markedVersion {
		dst = binary.AppendUvarint(dst, uint64(r.Marks))
	}
	if layout == keyedVersion {
		dst = wire.AppendText(dst, r.Key[:])
	}
	return dst
}

// ParseRun reads a row. The run aliases it.
func ParseRun(number uint64, row []byte) (*Run, error) {
	b := wire.ReadRow(row)
	layout := b.Byte()
	r := &Run{Number: number, Status: Status(b.Byte()), Flags: b.Byte()}
	r.Was, r.Counted = r.Flags, r.Standing()
	r.Version = uint32(b.Uvarint())
	r.Advance, r.Nonce, r.Last, r.Read = b.Uvarint(), b.Uvarint(), b.Uvarint(), b.Uvarint()
	r.Mail, r.MailBytes, r.Events = b.Uvarint(), b.Uvarint(), b.Uvarint()
	r.Started, r.Ended = int64(b.Uvarint()), int64(b.Uvarint())
	r.Parent, r.Seq, r.First, r.Next = b.Uvarint(), b.Uvarint(), b.Uvarint(), b.Uvarint()
	r.Pin, r.Open = event.Position(b.Uvarint()), b.Uvarint()
	switch layout {
	case 1:
		r.Uncounted = r.Is(FlagUpdated)
	case 2:
		r.Updates, r.Answers = b.Uvarint(), b.Uvarint()
	case runVersion, awaitingVersion, markedVersion, keyedVersion:
		r.Updates, r.Answers = b.Uvarint(), b.Uvarint()
		r.Unreceived, r.UnreceivedBytes = b.Uvarint(), b.Uvarint()
	default:
		b.Fail()
	}
	ranges := b.Uvarint()
	if ranges > uint64(len(row)) || r.Status == 0 || int(r.Status) >= len(Statuses) {
		b.Fail()
		ranges = 0
	}
	r.History = make([]workflows.Range, ranges, ranges+1)
	for i := range r.History {
		from := event.Revision(b.Uvarint())
		r.History[i] = workflows.Range{From: from, To: from + event.Revision(b.Uvarint())}
	}
	r.ID, r.Type, r.Correlation = b.Text(), b.Text(), b.Text()
	if layout >= awaitingVersion {
		names := b.Uvarint()
		if names > limits.MaxAwaited {
			b.Fail()
			names = 0
		}
		for range names {
			r.Signals = append(r.Signals, b.Text())
		}
	}
	if layout >= markedVersion {
		r.Marks = uint32(b.Uvarint())
	}
	if layout == keyedVersion && copy(r.Key[:], b.Text()) != len(r.Key) {
		b.Fail()
	}
	r.Demanded = r.Demand()
	return r, b.Done(ErrCorrupt, "run")
}
