package limits

import "github.com/edri-io/edri/event"

const (
	// MaxIDBytes leaves room for the prefix in the name of a run's stream.
	MaxIDBytes = 200
	// MaxPayload limits an input or a result. It leaves room for the other fields of the history event's data.
	MaxPayload = event.MaxDataBytes - 4096
	// MaxMemo and MaxAttributeBytes limit a run's memo and attributes. A run that continues as new passes both on, and
	// still needs room for the input. All attributes that a workflow may declare fit.
	MaxMemo           = 32 << 10
	MaxAttributeBytes = 32 << 10
	MaxNote           = 8 << 10
	// MaxWaited limits the bytes of a wait's filter and match, which are parsed for each candidate event.
	MaxWaited = 64 << 10
	// MaxAwaited is how many names of awaited signals an advance may report.
	MaxAwaited  = 20
	MaxDuration = int64(100 * 365 * 24 * 3600 * 1e9)
)

// MaxNesting is how deeply JSON may nest. It is below the limits of parsers, because this JSON is embedded in other
// JSON.
const MaxNesting = 500

// MaxOpen is how many timers, requests, events and children a run may wait for at a time.
const MaxOpen = 2000

const (
	// MaxEvents limits the number of events in a history. The events that end the run may exceed it.
	MaxEvents = 50_000
	// MaxMailEvents is the number of history events plus inbox entries at which a run refuses signals and updates. The
	// remaining room is for the results that the run waits for, and for its end.
	MaxMailEvents = 45_000
)

// These constants limit the unconsumed signals and updates in a run's inbox. Results need no limit, because a run gets
// only the results that it has asked for.
const (
	MaxMail      = 2000
	MaxMailBytes = 16 << 20
)

// These constants limit the signals that a run's code has not received, in the inbox and the history together. All
// these signals move to the next run if the run continues as new.
const (
	MaxUnreceived      = 10_000
	MaxUnreceivedBytes = 64 << 20
)

// A run keeps its updates and their answers until it is forgotten, so that a repeated update gets the same answer. The
// run refuses new updates when it reaches either limit. It may still answer all updates that it has accepted.
const (
	MaxUpdates     = 2000
	MaxAnswerBytes = 16 << 20
)

// MaxAttributes is how many attributes a workflow may declare.
const MaxAttributes = 20

// MaxAncestors is how many ancestors of a run are checked for a queue deadlock. It also limits the depth of a retry
// plan.
const MaxAncestors = 100

// MaxClosed limits the children that are closed in one transaction. Their waits and unread signals count towards the
// limit. A timer closes the remaining children in a later log entry.
const MaxClosed = 1000
