package event

import "strings"

// Types and streams that are reserved for edri's own events. They are listed only here, so that
// CheckUnreserved refuses exactly the events that the state machines write.
const (
	// OwnTypePrefix is the prefix of the types of all events that edri itself makes.
	OwnTypePrefix = "edri."
	// KeyStreamPrefix is the prefix of the streams of buckets, which have the changes of their
	// keys.
	KeyStreamPrefix = "kv/"
	// RunStreamPrefix is the prefix of the streams of workflow runs, which have their histories.
	RunStreamPrefix = "run/"
	// TunnelStreamPrefix is the prefix of the streams that have the frames of kept tunnels. It is
	// reserved only if a digit from 1 to 9, or nothing, follows.
	TunnelStreamPrefix = "edri/tunnel/"
	// AuditStream has an event for each change of the cluster that a person has asked for.
	AuditStream = "edri/audit"
	// TypesStream has an event for each change of the event types.
	TypesStream = "edri/types"
)

// ownStreams are the prefixes of streams of which a reader takes every event for a state
// machine's word.
var ownStreams = [...]string{KeyStreamPrefix, RunStreamPrefix}

// CheckUnreserved returns an *Error if the type or the stream is reserved for edri itself. This
// applies to all clients, including imports and schedules. Nodes check it when an operation
// arrives, not in apply. So existing events stay in the history and in backups.
func CheckUnreserved[S, T ~string | ~[]byte](stream S, typ T) error {
	if strings.HasPrefix(string(typ), OwnTypePrefix) {
		return Errorf(CodeInvalid, "type %q: types that begin with %q are of events that edri makes itself", string(typ), OwnTypePrefix)
	}
	if string(stream) == AuditStream || string(stream) == TypesStream {
		return Errorf(CodeInvalid, "stream %q has only what edri itself appends", string(stream))
	}
	for _, prefix := range ownStreams {
		if strings.HasPrefix(string(stream), prefix) {
			return Errorf(CodeInvalid, "stream %q: streams that begin with %q have only what edri itself appends", string(stream), prefix)
		}
	}
	if rest, ok := strings.CutPrefix(string(stream), TunnelStreamPrefix); ok && (rest == "" || '1' <= rest[0] && rest[0] <= '9') {
		return Errorf(CodeInvalid, "stream %q: streams that begin with %q and a number have the frames of tunnels", string(stream), TunnelStreamPrefix)
	}
	return nil
}
