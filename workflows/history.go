package workflows

import "github.com/edri-io/edri/internal/format/run"

// HistoryPrefix begins the type of each event in a run's history. A kind, such as KindStarted, follows the prefix.
const HistoryPrefix = run.HistoryPrefix

// HistoryStream returns the stream of a run's history.
func HistoryStream(id string) string { return run.HistoryStream(id) }

// These are the kinds of history events that the cluster gives to a run as inputs. They wait in the run's inbox
// until a worker consumes them.
const (
	KindStarted         = run.KindStarted         // the first event, which skips the inbox
	KindSignal          = run.KindSignal          // a signal has arrived
	KindUpdate          = run.KindUpdate          // an update has arrived
	KindTimerFired      = run.KindTimerFired      // a timer is due
	KindResponse        = run.KindResponse        // a request was answered
	KindRequestExpired  = run.KindRequestExpired  // a request has timed out
	KindEvent           = run.KindEvent           // an awaited event has arrived
	KindChildCompleted  = run.KindChildCompleted  // a child run has succeeded
	KindChildFailed     = run.KindChildFailed     // a child run has not succeeded
	KindCancelRequested = run.KindCancelRequested // the run is asked to end
	// KindWorkerLost says that the worker which had the run is gone. The attempt of each running step
	// ends.
	KindWorkerLost = run.KindWorkerLost
	// KindRetryRequested lets the steps that blocked the run start again. It also wakes a run for an answer about its wait.
	KindRetryRequested = run.KindRetryRequested
	// KindStepResolved says that a person gave a step its result or its error.
	KindStepResolved = run.KindStepResolved
	// These are a queue's answers. KindPermitGranted lets an attempt of a step begin, and KindPermitRefused
	// fails the step.
	KindPermitGranted = run.KindPermitGranted
	KindPermitRefused = run.KindPermitRefused
	// These kinds tell a run whether the cluster has started another run, sent a signal or accepted a delayed event
	// for it.
	KindSendCompleted = run.KindSendCompleted
	KindSendFailed    = run.KindSendFailed
	// KindCallDropped says that the cluster has ended a call, because a person has answered that new code does other work.
	KindCallDropped = run.KindCallDropped
	// KindReset marks the point of a reset in the new run's history. There the workflow's code asks again for the
	// operations that it was waiting for. The cluster writes this event directly to the history.
	KindReset = run.KindReset
)

// These are the kinds of history events that a worker makes.
const (
	KindStepStarted     = run.KindStepStarted   // an at-most-once step is about to run
	KindStepHeartbeat   = run.KindStepHeartbeat // a running step reports its progress
	KindStepCompleted   = run.KindStepCompleted // a step has succeeded
	KindStepFailed      = run.KindStepFailed    // an attempt failed
	KindTimerSet        = run.KindTimerSet      // the run sets a timer
	KindTimerCanceled   = run.KindTimerCanceled // the run cancels a timer
	KindRequestSent     = run.KindRequestSent   // the run sends a request
	KindRequestDropped  = run.KindRequestDropped
	KindEventAwaited    = run.KindEventAwaited // the run waits for an event
	KindEventDropped    = run.KindEventDropped
	KindChildStarted    = run.KindChildStarted    // the run starts a child
	KindChildCanceled   = run.KindChildCanceled   // the run cancels a child
	KindUpdateCompleted = run.KindUpdateCompleted // an update is answered
	KindVersionMarked   = run.KindVersionMarked   // the function Version has chosen a branch
	KindCalled          = run.KindCalled          // says how the code got the preceding inputs
	KindIDsRecorded     = run.KindIDsRecorded     // stores effect id hashes if no other event can carry them
	KindInputChanged    = run.KindInputChanged    // a call's input has changed; replays skip this
	KindAttributesSet   = run.KindAttributesSet   // the run sets search attributes
	KindPermitAsked     = run.KindPermitAsked     // queues a step
	KindPermitDropped   = run.KindPermitDropped   // a step leaves its queue
	KindRunStarted      = run.KindRunStarted      // the run starts another run
	KindSignalSent      = run.KindSignalSent      // the run sends a signal
	KindEventDelayed    = run.KindEventDelayed    // the run schedules an event
	KindCompleted       = run.KindCompleted       // the run has succeeded
	KindFailed          = run.KindFailed          // the run has failed
	KindCanceled        = run.KindCanceled        // the run has ended as canceled
	KindContinued       = run.KindContinued       // the run continues as a new run
)

// Kinds of events that the cluster adds for readers; a replay skips them.
const (
	KindPaused     = run.KindPaused     // the run was paused
	KindResumed    = run.KindResumed    // the run continues after a pause
	KindTerminated = run.KindTerminated // the run was ended from outside
	KindTimedOut   = run.KindTimedOut   // the run has exceeded its timeout
	KindUnhandled  = run.KindUnhandled  // the run has ended without handling an input
	// KindMoved says that the run begins with another version of its code than it was started with.
	KindMoved = run.KindMoved
)

// KindChangesAnswered says how a replay treats the unfinished calls that new code has changed; see ChangeAnswer. The
// cluster writes this event directly to the history. Its data lists the calls, each with seq, kind and name. A call
// that is the same work also has its new name, in the field becomes.
const KindChangesAnswered = run.KindChangesAnswered

// Block says why a run cannot go on.
type Block = run.Block
