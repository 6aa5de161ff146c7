package limits

import "github.com/edri-io/edri/event"

const (
	// MaxIDBytes leaves room for the prefix in the name of a run's stream.
	MaxIDBytes = 200
	// MaxPayload limits an input or result, which becomes the data of an event with some more.
	MaxPayload = event.MaxDataBytes - 4096
	// MaxMemo and MaxAttributeBytes limit those of a run that continues as new, so that there is
	// room for its input. All attributes that a workflow may declare fit.
	MaxMemo           = 32 << 10
	MaxAttributeBytes = 32 << 10
	MaxNote           = 8 << 10
	// MaxWaited limits the filter and match of a wait, which are read at each event of its type.
	MaxWaited = 64 << 10
	// MaxAwaited is how many signals an advance names that the code waits for.
	MaxAwaited  = 20
	MaxDuration = int64(100 * 365 * 24 * 3600 * 1e9)
)

// MaxNesting is how deep JSON may nest. Readers have their limits, and this JSON is put into
// other JSON before it is read.
const MaxNesting = 500

// MaxOpen is how many timers, requests, events and children a run may wait for at a time.
const MaxOpen = 2000

const (
	// MaxEvents limits a history, but for the events that end the run.
	MaxEvents = 50_000
	// MaxMailEvents limits a history together with the inbox when a signal or an update comes:
	// the run needs room for the answers that it waits for, and for its end.
	MaxMailEvents = 45_000
)

// Of signals and updates a run keeps so many that it has not consumed. Of results there
// are never more than the run has asked for.
const (
	MaxMail      = 2000
	MaxMailBytes = 16 << 20
)

// Of signals a run keeps so many, with those that it has consumed and its code has not
// received: they all go on to the run that continues it.
const (
	MaxUnreceived      = 10_000
	MaxUnreceivedBytes = 64 << 20
)

// Updates and their answers are kept until a run is forgotten, so that the same again is
// answered as it was. A run therefore takes so many, and none once it keeps answers of so
// many bytes. It may answer all that it has taken.
const (
	MaxUpdates     = 2000
	MaxAnswerBytes = 16 << 20
)

// MaxAttributes is how many attributes a workflow may declare.
const MaxAttributes = 20

// MaxAncestors is how far up a deadlock is looked for.
const MaxAncestors = 100

// MaxClosed limits the children that are closed in one transaction, with their waits and unread
// signals. The others wait for the next entry's timers.
const MaxClosed = 1000
