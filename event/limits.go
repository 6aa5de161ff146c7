package event

const (
	// MaxDataBytes is the maximum size of an event's data.
	MaxDataBytes = 1 << 20
	// MaxNameBytes is the maximum length of a name, except a stream name.
	MaxNameBytes = 255
	// MaxStreamBytes is the maximum length of a stream name. It also applies to subject and source,
	// after which streams are named, and to id, correlationid and causationid. It leaves room for
	// object names in cloud storage, which have up to 1,024 bytes.
	MaxStreamBytes = 2048
	// MaxAttributes is the maximum number of an event's attributes besides id, source, specversion
	// and type. It also bounds the work of finding a duplicate.
	MaxAttributes = 64
	// MaxAttributesBytes is the maximum encoded size of those attributes together.
	MaxAttributesBytes = 64 << 10
)

// Limits are the bounds that a node enforces. Settings can lower them, but not raise them.
type Limits struct {
	// EventData is the maximum size in bytes of one event's data.
	EventData int
	// Commit is the maximum size in bytes of one encoded commit.
	Commit int
	// Ops is the maximum number of operations in one commit.
	Ops int
	// Name is the maximum length in bytes of a name, except a stream name.
	Name int
}

// DefaultLimits returns the default limits, which are also the highest allowed.
func DefaultLimits() Limits {
	return Limits{EventData: MaxDataBytes, Commit: 4 << 20, Ops: 1000, Name: MaxNameBytes}
}
