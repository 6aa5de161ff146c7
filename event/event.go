package event

import "time"

// Event is a CloudEvent 1.0. An empty string, the zero time or nil data means that the attribute or
// the data is absent. Empty data that is not nil counts as present.
type Event struct {
	// ID and Source together are the event's identity.
	ID     string
	Source string
	Type   string

	Subject         string
	Time            time.Time
	DataContentType string
	DataSchema      string
	Data            []byte

	// Extensions are the other attributes, edri's own included.
	Extensions map[string]Value
}

// Recorded is an event with its place in the history.
type Recorded struct {
	Event
	Position Position
	Revision Revision
	Stream   string
	// Stamp is when the event was committed.
	Stamp time.Time
	// Actor is the principal who appended the event; empty: anonymous, or the cluster itself.
	Actor string
	// Cause is the position of the event whose delivery was settled by the same commit; 0: none.
	Cause Position
	// Origin is set if the event came over a link: its first cluster's id and its position there, as
	// CLUSTER:POSITION. Route has the ids of the clusters that it has passed, the first cluster first.
	Origin string
	Route  []string
}

// edri's attributes that producers may set.
const (
	AttrKind         = "edrikind"
	AttrCorrelation  = "correlationid"
	AttrCausation    = "causationid"
	AttrPartitionKey = "partitionkey"
	AttrTraceParent  = "traceparent"
	AttrTraceState   = "tracestate"
	// AttrDecided marks the events of a decider. If such an event does not find its expected revision, its handler or
	// step is called again, and uses up no attempt.
	AttrDecided = "edridecided"
)

// edri's attributes that the server sets. It refuses them from producers, except AttrActor and
// AttrCause: an event may have extensions with these names, but JSON does not show them. For
// AttrOrigin and AttrRoute, see Event.NamesOrigin.
const (
	AttrStream   = "edristream"
	AttrActor    = "edriactor"
	AttrCause    = "edricause"
	AttrOrigin   = "edriorigin"
	AttrRoute    = "edriroute"
	AttrPosition = "edriposition"
	AttrRevision = "edrirevision"
	AttrStamp    = "edristamp"
)

// The values of AttrKind.
const (
	KindNotification = "notification"
	KindRequest      = "request"
	KindResponse     = "response"
	KindTunnel       = "tunnel"
)

// Names of the attributes that CloudEvents defines.
const (
	attrID              = "id"
	attrSource          = "source"
	attrType            = "type"
	attrSpecVersion     = "specversion"
	attrSubject         = "subject"
	attrTime            = "time"
	attrDataContentType = "datacontenttype"
	attrDataSchema      = "dataschema"

	specVersion = "1.0"
)

// isCoreName reports whether CloudEvents itself defines or reserves the attribute name.
func isCoreName(name string) bool {
	switch name {
	case attrID, attrSource, attrType, attrSpecVersion, attrSubject, attrTime,
		attrDataContentType, attrDataSchema, "data":
		return true
	}
	return false
}

// isServerName reports whether the attribute is the server's in JSON. Producers may have
// extensions called edriactor and edricause, since they always could: JSON does not show them.
func isServerName[T text](name T) bool {
	switch string(name) {
	case AttrStream, AttrPosition, AttrRevision, AttrStamp, AttrActor, AttrCause:
		return true
	}
	return false
}

// Validate returns an *Error, invalid or too_large, unless a server with the default
// limits would accept the event. It is CheckEncoded on the output of AppendEvent.
func (e *Event) Validate() error {
	if err := e.validate(); err != nil {
		return err
	}
	return nil
}

func (e *Event) validate() *Error {
	if err := e.checkUnencoded(); err != nil {
		return err
	}
	// The data has no rule but its size, so it need not be encoded.
	var space [512]byte
	var h Header
	return h.check(appendAttributes(space[:0], e), MaxDataBytes, MaxStreamBytes)
}

// checkUnencoded reports mistakes that an encoded event hides or shows only at a cost.
func (e *Event) checkUnencoded() *Error {
	for name := range e.Extensions {
		if isCoreName(name) {
			return Errorf(CodeInvalid, "extension %s: the name is reserved", quote(name))
		}
	}
	if len(e.Data) > MaxDataBytes {
		return tooMuchData(len(e.Data), MaxDataBytes)
	}
	return nil
}
