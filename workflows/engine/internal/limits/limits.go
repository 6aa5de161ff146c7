package limits

import "github.com/edri-io/edri/event"

const (
	// MaxIDBytes limits the length of a run id. It leaves room for the prefix in the name of the run's stream.
	MaxIDBytes = 200
	// MaxPayload limits an input or a result. It leaves room for the other fields of the history event's data.
	MaxPayload = event.MaxDataBytes - 4096
	// MaxMemo limits the size of a run's memo, which is JSON that is shown with the run. MaxAttributeBytes limits its
	// search attributes, and is enough for all attributes that a workflow may declare. Both leave room for the input of
	// a successor, which inherits the memo and the attributes.
	MaxMemo           = 32 << 10
	MaxAttributeBytes = 32 << 10
	MaxNote           = 8 << 10
	// MaxWaited limits the size of the conditions (filter and match) with which a run waits for an event. These
	// conditions are parsed for each candidate event.
	MaxWaited = 64 << 10
	// MaxAwaited is how many signal names a worker may list when it reports which signals a run waits for.
	MaxAwaited  = 20
	MaxDuration = int64(100 * 365 * 24 * 3600 * 1e9)
)

// MaxNesting is how deeply JSON may nest. It is below the limits of parsers, because this JSON is embedded in other
// JSON.
const MaxNesting = 500

// MaxOpen is how many timers, requests, events and children a run may wait for at a time.
const MaxOpen = 2000

const (
	// MaxEvents limits the number of events in a history. Steps, results and the events that end the run may exceed it.
	MaxEvents = 50_000
	// A run refuses signals and updates once its history events and pending inputs add up to MaxMailEvents. This leaves
	// room in the history for the results that the run waits for, and for its end.
	MaxMailEvents = 45_000
)

// These constants limit the signals and updates that wait for a run's worker to take them. Results need no limit,
// because a run gets only the results that it has asked for.
const (
	MaxMail      = 2000
	MaxMailBytes = 16 << 20
)

// These constants limit the signals that a run's code has not read, whether or not they are in its history yet. All
// these signals move to the next run if the run continues as new.
const (
	MaxUnreceived      = 10_000
	MaxUnreceivedBytes = 64 << 20
)

// A run keeps its updates and their answers until it is deleted, so that a repeated update gets the same answer. The
// run refuses new updates when it reaches either limit. It may still answer all updates that it has accepted.
const (
	MaxUpdates     = 2000
	MaxAnswerBytes = 16 << 20
)

// MaxAttributes is how many attributes a workflow may declare.
const MaxAttributes = 20

// MaxAncestors is how many ancestors of a run are checked for a queue deadlock. It also limits how many levels of
// children the retry of a run can include.
const MaxAncestors = 100

// MaxClosed limits how many children of an ended run are canceled, terminated or abandoned in one transaction. The
// children's waits and unread signals count towards the limit. A timer handles the remaining children in a later Raft
// log entry.
const MaxClosed = 1000
