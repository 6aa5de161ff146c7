package run

import (
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/effect"
)

// Advance is the progress of a run in one atomic commit. It conflicts only with another advance
// that has the same number.
type Advance struct {
	Run    string
	Number uint64 // the run's number
	// Advance numbers the commits of the run's progress. It is the previous commit's number plus one.
	Advance uint64
	// Nonce lets the cluster tell a resent commit from another worker's commit with the same number.
	Nonce uint64
	// Records are the new events of the run's history, in the order in which a replay must see them.
	Records []Record
	// Busy says that the run needs a worker even without new inputs. Either steps are running, or the
	// workflow's code must be called when the run is resumed.
	Busy bool
	// Block pauses the run, until it is resumed or retried.
	Block *Block
	// When a run continues as new, Carry passes unread signals to the next run if they are too many for the End
	// command. CarryFrom is the number of signals that earlier commits have passed on; 0 restarts the transfer.
	Carry     []Signal
	CarryFrom int
	// Unreceived counts the signals in the history that the workflow's code has not received.
	// UnreceivedBytes is their approximate size. Both count toward the run's limits.
	Unreceived, UnreceivedBytes int
	// Unread counts the unreceived signals by name, for at most 100 names.
	Unread []SignalCount
	// Unfinished is the work that the run leaves undone if it ends now. ExpectedError says that this commit
	// fails the run with one of Options.ExpectedErrors.
	Unfinished    []Unfinished
	ExpectedError bool
	// Signals names the signals that the workflow's code waits for, for display.
	Signals []string
	// Rules sets the version of the replay algorithm that the run uses (see package replayrules); 0 sets nothing.
	// The field belongs in a run's first Advance.
	Rules uint32
	// Version is the code's version, and is sent with Rules. If the run has moved to another version, the
	// commit fails with revision_conflict, and the worker loses the run.
	Version uint32
	// GracePeriod is how long the run may clean up after its timeout; with 0 the timeout stops it at once. The field
	// belongs in a run's first Advance.
	GracePeriod time.Duration
	// Strict makes the commit fail with check_failed if signals, updates or a cancel have arrived that the
	// commit does not consume.
	Strict bool
	// TraceParent and TraceState are the trace of the runs that this commit starts, as in W3C Trace
	// Context.
	TraceParent, TraceState string
	// Effects are the effects of one step whose result is in Records. Their events have an id, a source and
	// the run's correlation.
	Effects effect.Effects

	// Sure says that the worker asked the leader for new inputs before the code got the step results. It is not sent.
	Sure bool
}

// Block says why a run cannot go on.
type Block struct {
	Reason  string // a short label, such as "divergence", "panic" or "step failed"
	Details []byte // more about the cause, such as a stack trace, as JSON
}

// Record is one event of a run's history. It is either an input that the cluster has queued for the run (an Entry),
// or an event that the worker has made.
type Record struct {
	// Entry is the number of the queued input, such as a signal, that this record consumes. It is 0 if the worker
	// made the event itself. Inputs are consumed in order, without gaps.
	Entry uint64
	// Reject refuses the consumed input: an update, an expired permit of a queue, or an outdated notice of a lost
	// worker. The history does not record a refused input.
	Reject *Error

	Kind string
	Time time.Time
	Data []byte // the event's data, as JSON
	// Do is the command that the cluster executes with the record, or nil.
	Do Command
	// CallIDs has the hashes from which new calls, such as steps, get their effect ids. It becomes the
	// event's attribute callids.
	CallIDs string
}

// Command is an action that a worker asks the cluster to execute together with a history record. It is one of
// SetTimer, CancelTimer, SendRequest, DropRequest, AwaitEvent, DropEvent, StartChild, CancelChild, FinishUpdate,
// SetAttributes, AskPermit, DropPermit, Send and End.
type Command interface{ command() }

// SetTimer sets a timer for the operation with the number Seq. When the timer is due, the run gets a
// KindTimerFired input.
type SetTimer struct {
	Seq   uint64
	After time.Duration
}

// CancelTimer cancels a timer. If the timer has already fired, the run still gets the KindTimerFired input.
type CancelTimer struct{ Seq uint64 }

// SendRequest sends a request through the router. The run gets one input in reply: KindResponse or KindRequestExpired.
type SendRequest struct {
	Seq     uint64
	Stream  string
	Event   event.Event // the request event
	Timeout time.Duration
	// Call is the hash behind the request's effect id, which all attempts share. It is nil in older runs, whose
	// effect ids are made from counters.
	Call []byte
}

// DropRequest ends the wait for a response.
type DropRequest struct{ Seq uint64 }

// AwaitEvent waits for the first event that has the type, matches the filter and has all values of Match. The run
// gets the event as a KindEvent input.
//
// The field After is the journal position after which the search starts; 0 means after this commit.
type AwaitEvent struct {
	Seq          uint64
	Type         string
	StreamPrefix string        // the event's stream must have this prefix
	Filter       *event.Filter // nil matches all events
	// Match has the values that the event must have. A key is "subject", "source", "stream", an extension's name
	// or a JSON pointer into the data, such as "/order/id".
	Match map[string]string
	After event.Position
}

// DropEvent ends the wait for an event.
type DropEvent struct{ Seq uint64 }

// StartChild starts a child run. When the child ends, the parent gets a KindChildCompleted or
// KindChildFailed input. A child that cannot be started counts as failed.
type StartChild struct {
	Seq   uint64
	Start Start
	// OnClose says what happens to the child when its parent ends.
	OnClose ClosePolicy
	// WaitForID delays the start if an ending child of this run's predecessor has the ID.
	WaitForID bool
}

// ClosePolicy says what happens to a child when its parent ends.
type ClosePolicy string

// When a parent ends, its child can be terminated, canceled or left running. If the parent continues as new, the
// next run does not inherit the children.
const (
	CloseTerminate ClosePolicy = "terminate" // the child is terminated; the default before 0.7
	CloseCancel    ClosePolicy = "cancel"
	CloseAbandon   ClosePolicy = "abandon"
	// CloseDefault is how a run records a child that has no close policy. A parent that
	// succeeds waits for the child, a terminated parent terminates it, and any other ending cancels it. To get it,
	// leave ChildOptions.OnClose empty.
	CloseDefault ClosePolicy = "default"
)

// CancelChild asks a child to end.
type CancelChild struct {
	Seq    uint64
	Reason string
}

// FinishUpdate answers an update.
type FinishUpdate struct {
	ID     string
	Result []byte // the handler's answer, as JSON
	Err    *Error
}

// SetAttributes sets search attributes of the run; a nil value removes one.
type SetAttributes struct{ Attributes map[string]any }

// AskPermit makes an attempt of a step wait in a queue. The run gets a KindPermitGranted or
// KindPermitRefused input.
type AskPermit struct {
	Seq      uint64
	Queue    *Queue
	Key      string
	Priority int
}

// DropPermit takes a step out of its queue, whether the step holds a permit to run or still waits.
// Recording the result of an attempt does the same without this command.
type DropPermit struct{ Seq uint64 }

// Send commits one effect for the workflow's code: the start of a run, a signal or a delayed event. The run
// gets a KindSendCompleted or KindSendFailed input.
type Send struct {
	Seq    uint64
	Start  *Start
	Run    string // ID of the run that gets Signal
	Signal *Signal
	Later  *effect.Append
}

// End ends the run.
type End struct {
	Status Status
	Result []byte // JSON; set if Status is Completed
	Err    *Error // set if Status is Failed or Canceled
	// Next has the input and the version of the new run, if Status is Continued. Version 0 keeps the current
	// version.
	//
	// The new run also gets the unread signals. Either they are in Signals, or they were sent earlier in
	// Advance.Carry, and Carried is their number.
	Next    *Start
	Signals []Signal
	Carried int
	// Insist ends the run even if inputs, such as signals, are still waiting for it. The cluster records these
	// inputs as unhandled, and answers the updates among them.
	Insist bool
}

func (SetTimer) command() {}

func (CancelTimer) command() {}

func (SendRequest) command() {}

func (DropRequest) command() {}

func (AwaitEvent) command() {}

func (DropEvent) command() {}

func (StartChild) command() {}

func (CancelChild) command() {}

func (FinishUpdate) command() {}

func (SetAttributes) command() {}

func (End) command() {}

func (AskPermit) command() {}

func (DropPermit) command() {}

func (Send) command() {}

// Size estimates the bytes that a record and its command need in a commit. The worker uses it to split a
// run's progress over several commits if one would be too large.
func (r *Record) Size() int {
	n := len(r.Data)
	switch c := r.Do.(type) {
	case SendRequest:
		n += len(c.Event.Data)
	case AwaitEvent:
		n += len(r.Data)
		if c.Filter != nil {
			n += len(MustMarshal(c.Filter))
		}
	case StartChild:
		n += len(c.Start.Input) + len(c.Start.Memo)
	case Send:
		n += c.size()
	case FinishUpdate:
		n += len(c.Result)
	case End:
		n += c.size()
	}
	return n
}

func (e *End) size() int {
	n := len(e.Result)
	if e.Next != nil {
		n += len(e.Next.Input)
	}
	signals := 0
	for i := range e.Signals {
		signals += SignalSize(&e.Signals[i])
	}
	return n + min(signals, MaxEndSignalBytes) // further signals are sent in earlier commits
}

// EffectsSize estimates the bytes that effects need in a commit.
func EffectsSize(e *effect.Effects) (n int) {
	for i := range e.Appends {
		n += len(e.Appends[i].Event.Data)
	}
	for i := range e.Keys {
		n += len(e.Keys[i].Value)
	}
	for i := range e.Runs {
		n += len(e.Runs[i].Input) + len(e.Runs[i].SignalInput)
	}
	return n
}

func (s *Send) size() (n int) {
	if s.Start != nil {
		n += len(s.Start.Input) + len(s.Start.Memo)
	}
	if signal := s.signal(); signal != nil {
		n += len(signal.Input)
	}
	if s.Later != nil {
		n += len(s.Later.Event.Data)
	}
	return n
}

func (s *Send) signal() *Signal {
	if s.Start != nil {
		return s.Start.Signal
	}
	return s.Signal
}

// When a run continues as new, its unreceived signals go to the next run. A few are sent with the End command. They
// become part of the next run's first event, so its code has them from the start.
//
// The rest are sent in commits before the end, in batches that fit a commit. All these signals are in the history,
// so another worker can restart the transfer.
const (
	MaxEndSignals     = 400
	MaxEndSignalBytes = 256 << 10
	MaxCarry          = 500
	MaxCarryBytes     = 512 << 10
)

// AddWords adds words to the event's attribute callids.
func (r *Record) AddWords(words string) {
	if r.CallIDs != "" {
		words = r.CallIDs + " " + words
	}
	r.CallIDs = words
}
