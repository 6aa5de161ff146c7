package engine

import (
	"strconv"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
)

const (
	// sourcePrefix and a workflow's name are the source of a history's events.
	sourcePrefix = "/edri/workflows/"
	// maxEvents limits a history, but for the events that end the run.
	maxEvents = 50_000
	// maxMailEvents limits a history together with the inbox when a signal or an update comes:
	// the run needs room for the answers that it waits for, and for its end.
	maxMailEvents = 45_000
)

// record appends an event to a run's history.
func (x *execution) record(r *run, kind string, at int64, data []byte) error {
	return x.recordWith(r, kind, at, data, nil)
}

// recordWith is record for an event with more attributes, which are encoded.
func (x *execution) recordWith(r *run, kind string, at int64, data, attributes []byte) error {
	return x.recordAs(x.tx.Principal(), r, kind, at, data, attributes)
}

// recordAs is recordWith for an event that an actor has asked for, perhaps in an earlier commit.
func (x *execution) recordAs(actor string, r *run, kind string, at int64, data, attributes []byte) error {
	r.dirty = true
	r.events++
	stream := workflows.HistoryStream(string(r.id))
	position, revision, err := x.tx.AppendAs(actor, stream, historyEvent(r, 0, kind, at, data, attributes))
	// Anyone may have appended an event of this source and id. A run must go on, and end,
	// nevertheless.
	for again := uint64(1); event.CodeOf(err) == event.CodeIDConflict || err == nil && revision == 0; again++ {
		position, revision, err = x.tx.AppendAs(actor, stream, historyEvent(r, again, kind, at, data, attributes))
	}
	if err != nil {
		return err
	}
	if n := len(r.history); n > 0 && r.history[n-1].To+1 == revision {
		r.history[n-1].To = revision
	} else {
		r.history = append(r.history, workflows.Range{From: revision, To: revision})
	}
	if r.pin == 0 {
		r.pin = position
		return x.tx.Pin(position, numberKey(kindRun, r.number))
	}
	return nil
}

// Fields of io.cloudevents.v1.CloudEvent, of an entry of its attributes, and of a value.
const (
	ceID          = 1
	ceSource      = 2
	ceSpecVersion = 3
	ceType        = 4
	ceAttributes  = 5
	ceText        = 7

	entryName  = 1
	entryValue = 2

	valueString    = 3
	valueTimestamp = 7
)

// historyEvent returns the last event of a run's history, encoded as event.AppendEvent
// does, with JSON as data and more attributes behind it. It is most of a run's cost to a node.
func historyEvent(r *run, again uint64, kind string, at int64, data, attributes []byte) []byte {
	const rest = 200 // more than the parts of fixed length
	b := make([]byte, 0, rest+len(r.id)+3*len(r.typ)+len(r.correlated())+len(data)+len(attributes))
	var space [3 * event.MaxNameBytes]byte
	b = wire.AppendBytes(b, ceID, appendEventID(space[:0], r, again))
	b = wire.AppendBytes(b, ceSource, appendSource(space[:0], r.typ))
	b = wire.AppendBytes(b, ceSpecVersion, "1.0")
	b = wire.AppendBytes(b, ceType, append(append(space[:0], workflows.HistoryPrefix...), kind...))
	b = appendTextAttribute(b, event.AttrCorrelation, r.correlated())
	if data != nil {
		b = appendTextAttribute(b, "datacontenttype", []byte("application/json"))
	}
	b = appendTextAttribute(b, "subject", r.id)
	seconds, nanos := at/1e9, at%1e9
	t := wire.AppendUint(wire.AppendUint(space[:0], 1, uint64(seconds)), 2, uint64(nanos))
	b = appendAttribute(b, "time", wire.AppendMessage(space[len(t):len(t)], valueTimestamp, t))
	if data != nil {
		b = wire.AppendMessage(b, ceText, data)
	}
	return append(b, attributes...)
}

func appendTextAttribute(dst []byte, name string, value []byte) []byte {
	var space [event.MaxNameBytes + 8]byte
	return appendAttribute(dst, name, wire.AppendMessage(space[:0], valueString, value))
}

func appendAttribute(dst []byte, name string, value []byte) []byte {
	var space [event.MaxNameBytes + 64]byte
	entry := wire.AppendBytes(space[:0], entryName, name)
	return wire.AppendMessage(dst, ceAttributes, wire.AppendMessage(entry, entryValue, value))
}

// appendEventID appends the id of the last event of a run's history: run/event, and /again
// where that is another's.
func appendEventID(dst []byte, r *run, again uint64) []byte {
	dst = append(strconv.AppendUint(dst, r.number, 10), '/')
	dst = strconv.AppendUint(dst, r.events, 10)
	if again > 0 {
		dst = strconv.AppendUint(append(dst, '/'), again, 10)
	}
	return dst
}

// appendSource appends the source of the events of a workflow's runs: its name, with the
// characters that a URI cannot have as %XX.
func appendSource(dst, typ []byte) []byte {
	const upper = "0123456789ABCDEF"
	dst = append(dst, sourcePrefix...)
	for _, c := range typ {
		if c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.IndexByte("-._~/:@", c) >= 0 {
			dst = append(dst, c)
		} else {
			dst = append(dst, '%', upper[c>>4], upper[c&15])
		}
	}
	return dst
}

// entryTime is the time of the entry, as that of an event.
func entryTime(tx *core.Tx) int64 { return max(tx.Now(), 0) }
