package rows

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
)

// Layout versions, which are stored in the first byte of a row. Most rows use Version.
//
// A run's row has the layout that its fields need. Version 2 adds the counts of updates, and runVersion adds the counts
// of unread signals. From feature level 2 on, awaitingVersion adds the names of awaited signals, and markedVersion adds
// Run.Marks. keyedVersion adds Run.Key.
//
// The same holds for the row with a run's Details. rootedVersion adds Root, for a child. scheduledVersion adds the
// scheduled time (from feature level 2 on), and rankedVersion adds the priority. actorsVersion adds who paused or
// canceled the run. lineageVersion adds the Lineage after a retry or reset (from feature level 6 on).
// graceVersion adds the grace period (from feature level 7 on).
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
	graceVersion     = 7
	overdueVersion   = 8
	ancestorsVersion = 9
)

// ErrCorrupt is the error for a row that cannot be decoded or that breaks an invariant.
var ErrCorrupt = fmt.Errorf("%w: row of a workflow", store.ErrCorrupt)

// Status is the status of a run. Its values are those of the protobuf enum RunStatus.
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

// Statuses maps each Status to its public name.
var Statuses = [...]run.Status{
	"", run.Running, run.Completed, run.Failed, run.Canceled,
	run.Terminated, run.TimedOut, run.Continued,
}

// String returns the name of the status, which is also its value in the index.
func (s Status) String() string { return string(Statuses[s]) }

// These constants are the bits of Run.Flags.
const (
	FlagBusy      = 1 << iota // steps are running, or the code must be called
	FlagPaused                // the run is not given to workers
	FlagDelayed               // the run waits for its start delay or in a queue
	FlagCanceling             // the run was asked to end
	FlagReady                 // the run needs a worker (row 'b')
	FlagTimed                 // the run has a delay, timeout or retention timer (row 't', seq 0)
	FlagUpdated               // the run has received updates (rows 'u')
	FlagBlocked               // the run's code or a failed step has paused it
)

// These constants are the bits of Run.Marks, a second set of flags that exists from feature level 2 on. Several say
// which version of the replay algorithm (the "replay rules") the run needs.
const (
	MarkUnbegun  = 1 << iota // no worker has committed any progress of the run
	MarkFree                 // the start named no version, and the code was never called
	MarkMoved                // the run's version differs from the version in its first event
	MarkRules1               // the run uses replay rules 1, even before a worker's first commit
	MarkRules2               // the run's first worker chose replay rules 2
	MarkRepaired             // a person has repaired the run (replayrules.Repaired)
	MarkFailing              // the run has failing steps (rows 'F')
	MarkQueued               // the run may wait in a queue, or hold a place there
	MarkNewKinds             // the history has permits or sends (replayrules.Permits)
	MarkHashed               // the run's effect ids are hashes (replayrules.HashedIDs)
	MarkRetried              // the run may have rows from a retry or reset; see apply.clearKept
	MarkForgets              // a retry has discounted a failure (replayrules.Forgets)

	MarkCancelCarried // the previous run saw a cancel, and still continued as new
	MarkResolved      // the failure was dismissed or passed to the parent, or a new run repeats the work
	MarkDismissed     // a person has dismissed the run
	MarkOldChain      // the run knows updates from before its retry or reset (row 'I')
)

// These flags in Run.Marks exist from the level feature.KeepFailures on.
const (
	MarkUnfinished  = 1 << (16 + iota) // the run has unfinished work (row 'D')
	MarkOutlives                       // the run's failure stays listed when a later run takes its id
	MarkExpected                       // the run has failed with an error that its workflow expects
	MarkCompensated                    // the run has compensated, and may have a row 'E'
)

// MarkRules7 says that the run uses replayrules.Defaults07. It exists from the level feature.Defaults07 on.
const MarkRules7 = 1 << 20

// MarkOverdue says that the run has exceeded its timeout, and is in its grace period. It exists from the level
// feature.SettledEndings on.
const MarkOverdue = 1 << 24

// MarkRepeatsUnread says that the first unread failure of a child in the run's unfinished work is inherited from a
// repaired run. It exists from the level feature.Defaults07 on.
const MarkRepeatsUnread = 1 << 25

// These flags in Run.Marks exist from the level feature.IndexedWaits on.
const (
	MarkNewEvent = 1 << (26 + iota) // the run has got an event, and its code has yet to open the waits that follow
	MarkHolding                     // the run has held inputs; see held.go
)

// MarkKept holds the flags in Run.Marks that stay set when a worker commits the run's progress.
const MarkKept = MarkMoved | MarkRetried | MarkForgets | MarkRules1 | MarkRules2 | MarkRepaired | MarkFailing | MarkQueued | MarkNewKinds | MarkHashed |
	MarkUnfinished | MarkCancelCarried | MarkOldChain | MarkRules7 | MarkOverdue | MarkRepeatsUnread | MarkNewEvent | MarkHolding

// Run is the main row of a run. It has the fields that change when a worker commits the run's progress. The stored
// layout is:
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
	Key     ids.Hash // the source of effect ids; zero if the run began below feature.RunKeys

	Advance uint64 // the number of the last commit of progress (advance_run)
	Nonce   uint64 // identifies that commit, so that a repeat is recognized

	Last, Read uint64 // the numbers of the newest input (such as a signal) and of the last consumed input
	Mail       uint64 // unconsumed signals and updates, without signals from the previous run
	MailBytes  uint64 // the size of the entries that Mail counts

	Events         uint64 // the number of events in the history
	History        []run.Range
	Started, Ended int64 // commit stamps, in nanoseconds since 1970
	Parent, Seq    uint64
	First, Next    uint64         // the run's first predecessor (or itself), and its successor (or 0)
	Pin            event.Position // the position of the history's first event
	Open           uint64         // the number of open timers, requests, waits, children and queued steps

	Updates   uint64 // the number of stored updates (rows 'u')
	Answers   uint64 // the total size of the answers to updates
	Uncounted bool   // true for an old row that lacks Updates and Answers

	// Unreceived counts the signals in the history that the code has not received, as of the worker's last commit.
	// UnreceivedBytes is their approximate size. Before the first such commit, both fields describe the signals from
	// the previous run.
	Unreceived, UnreceivedBytes uint64

	ID, Type, Correlation []byte
	Signals               [][]byte // the signal names that the code waits for, as of the worker's last commit

	Dirty   bool
	Was     byte     // Flags when the row was loaded
	Counted Standing // Standing() when the row was loaded; zero for a new run
	Came    uint64   // the value of Last before the worker's current commit

	Demanded Demand // Demand() when the row was loaded
}

// Is reports whether the run has any of the given flags.
func (r *Run) Is(flag byte) bool { return r.Flags&flag != 0 }

// Marked reports whether the run has any of the given flags in r.Marks.
func (r *Run) Marked(mark uint32) bool { return r.Marks&mark != 0 }

// Rules returns the version of the replay algorithm that the run uses, or 0 if its first worker has yet to choose it.
func (r *Run) Rules() uint32 {
	switch {
	case r.Marked(MarkRules7):
		return replayrules.Defaults07
	case r.Marked(MarkHashed):
		return replayrules.HashedIDs
	case r.Marked(MarkRules2):
		return replayrules.AllInputs
	case r.Marked(MarkRules1), r.Advance > 0:
		return replayrules.EachInput
	}
	return 0
}

// Set sets or clears a flag. It does not set Dirty.
func (r *Run) Set(flag byte, on bool) {
	r.Flags &^= flag
	if on {
		r.Flags |= flag
	}
}

// Unread reports whether the run has inputs, such as signals, that no worker has consumed yet.
func (r *Run) Unread() bool { return r.Last > r.Read }

// Correlated returns the correlation id of the run's events. The default is the run's id.
func (r *Run) Correlated() []byte {
	if len(r.Correlation) == 0 {
		return r.ID
	}
	return r.Correlation
}

// Name returns the name under which users see the run: ID/number.
func (r *Run) Name() string { return fmt.Sprintf("%s/%d", r.ID, r.Number) }

// Append appends the encoded row to dst.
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

// ParseRun decodes a run's row. The result shares memory with row.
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
	r.History = make([]run.Range, ranges, ranges+1)
	for i := range r.History {
		from := event.Revision(b.Uvarint())
		r.History[i] = run.Range{From: from, To: from + event.Revision(b.Uvarint())}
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

// NeedsResume is the refusal to retry a run that a person has paused. Such a run has no failure to retry.
func (r *Run) NeedsResume() error {
	return event.Errorf(event.CodeCheckFailed, "run %s was paused by request and not by a failure: resume it", r.Name())
}
