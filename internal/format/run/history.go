package run

// HistoryPrefix begins the type of each event in a run's history. A kind, such as KindStarted, follows the prefix.
const HistoryPrefix = "edri.workflow."

// HistoryStream returns the stream of a run's history.
func HistoryStream(id string) string { return "run/" + id }

// These are the kinds of history events that the cluster gives to a run as inputs. They wait in the run's inbox
// until a worker consumes them.
const (
	KindStarted         = "started"           // the first event, which skips the inbox; the data has type Started
	KindSignal          = "signal.received"   // a signal has arrived; the data is a SignalReceived
	KindUpdate          = "update.accepted"   // an update has arrived; the data is an UpdateReceived
	KindTimerFired      = "timer.fired"       // a timer is due; the data is its number (type Seq)
	KindResponse        = "request.completed" // a request was answered; the data is a ResponseReceived
	KindRequestExpired  = "request.expired"   // a request has timed out; the data is its number (type Seq)
	KindEvent           = "event.received"    // an awaited event has arrived; the data is an EventReceived
	KindChildCompleted  = "child.completed"   // a child run has succeeded; the data is a ChildEnded
	KindChildFailed     = "child.failed"      // a child run has not succeeded; the data is a ChildEnded
	KindCancelRequested = "cancel.requested"  // the run is asked to end; the data is a CancelRecord
	// KindWorkerLost says that the worker which had the run is gone. The attempt of each running step
	// ends.
	KindWorkerLost = "worker.lost" // the event's data has type Note
	// KindRetryRequested lets the steps that blocked the run start again. It also wakes a run for an answer about its wait.
	KindRetryRequested = "retry.requested" // the event's data has type Note
	// KindStepResolved says that a person gave a step its result or its error.
	KindStepResolved = "step.resolved" // the event's data has type StepResolved
	// These are a queue's answers. KindPermitGranted lets an attempt of a step begin, and KindPermitRefused
	// fails the step.
	KindPermitGranted = "permit.granted" // the data has the fields seq, queue, and valid_ms if the permit expires
	KindPermitRefused = "permit.refused" // the data has the step's number (seq) and the error
	// These kinds tell a run whether the cluster has started another run, sent a signal or accepted a delayed event
	// for it. The cluster answers in the same commit that executes the Send command.
	KindSendCompleted = "send.completed" // the data has the numbers of the operation (seq) and the other run (run)
	KindSendFailed    = "send.failed"    // the data has the operation's number (seq) and the error
	// KindCallDropped says that the cluster has ended a call, because a person has answered that new code does other work.
	KindCallDropped = "call.dropped" // the data is the call's number (type Seq)
	// KindReset marks the point of a reset in the new run's history. There the workflow's code asks again for the
	// operations that it was waiting for. The cluster writes this event directly to the history.
	KindReset = "reset" // the event's data has type ResetRecord
)

// These are the kinds of history events that a worker makes. The parentheses give the type or the fields of the
// event's data, and any command that the cluster executes with the event.
const (
	KindStepStarted     = "step.started"   // an at-most-once step is about to run (data: StepRecord)
	KindStepHeartbeat   = "step.heartbeat" // a running step reports its progress (data: StepRecord)
	KindStepCompleted   = "step.completed" // a step has succeeded (data: StepRecord)
	KindStepFailed      = "step.failed"    // an attempt failed (data: StepRecord; command: SetTimer for a retry)
	KindTimerSet        = "timer.set"      // the run sets a timer (data: TimerRecord; command: SetTimer)
	KindTimerCanceled   = "timer.canceled" // the run cancels a timer (data: Seq; command: CancelTimer)
	KindRequestSent     = "request.sent"   // the run sends a request (data: RequestRecord; command: SendRequest)
	KindRequestDropped  = "request.dropped"
	KindEventAwaited    = "event.awaited" // the run waits for an event (data: AwaitRecord; command: AwaitEvent)
	KindEventDropped    = "event.dropped"
	KindChildStarted    = "child.started"    // the run starts a child (data: ChildRecord; command: StartChild)
	KindChildCanceled   = "child.canceled"   // the run cancels a child (data: Seq; command: CancelChild)
	KindUpdateCompleted = "update.completed" // an update is answered (data: UpdateRecord; command: FinishUpdate)
	KindVersionMarked   = "version.marked"   // the function Version has chosen a branch (data: VersionRecord)
	KindCalled          = "code.called"      // says how the code got the preceding inputs (data: CallRecord)
	KindIDsRecorded     = "ids.recorded"     // stores effect id hashes if no other event can carry them (no data)
	KindInputChanged    = "input.changed"    // a call's input has changed; replays skip this (data: InputChange)
	KindAttributesSet   = "attributes.set"   // the data has new search attributes (command: SetAttributes)
	KindPermitAsked     = "permit.asked"     // queues a step with AskPermit (data: seq, name, attempt, queue, key)
	KindPermitDropped   = "permit.dropped"   // a step leaves its queue (data: Seq; command: DropPermit)
	KindRunStarted      = "run.started"      // the run starts another run (data: seq, type, id; command: Send)
	KindSignalSent      = "signal.sent"      // the run sends a signal (data: seq, name, id; command: Send)
	KindEventDelayed    = "event.delayed"    // the run schedules an event (data: seq, type, at; command: Send)
	KindCompleted       = "completed"        // the run has succeeded (data: EndRecord; command: End)
	KindFailed          = "failed"           // the run has failed (data: EndRecord; command: End)
	KindCanceled        = "canceled"         // the run has ended as canceled (data: EndRecord; command: End)
	KindContinued       = "continued"        // the run continues as a new run (data: EndRecord; command: End)
)

// Kinds of events that the cluster adds for readers; a replay skips them.
const (
	KindPaused     = "paused"     // the run was paused; the data is the reason (type Note)
	KindResumed    = "resumed"    // the run continues after a pause; the data has type Note
	KindTerminated = "terminated" // the run was ended from outside; the data is the reason (type Note)
	KindTimedOut   = "timed_out"  // the run has exceeded its timeout; the data has type Note
	KindUnhandled  = "unhandled"  // the run has ended without handling an input; the data has type Unhandled
	// KindMoved says that the run begins with another version of its code than it was started with.
	KindMoved = "moved" // the event's data has type MoveRecord
)

// KindChangesAnswered says how a replay treats the unfinished calls that new code has changed; see ChangeAnswer. The
// cluster writes this event directly to the history. Its data lists the calls, each with seq, kind and name. A call
// that is the same work also has its new name, in the field becomes.
const KindChangesAnswered = "changes.answered"
