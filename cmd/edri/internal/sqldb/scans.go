package sqldb

import (
	"time"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/cmd/edri/internal/eventrow"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run/runwire"
)

// encodedEvent is a row of the table events: an edri.v1.RecordedEvent. Its bytes never change. It is checked by scans.scan
// before SQLite gets it. A statement reads few columns, so decoding all of them would be its largest cost.
type encodedEvent []byte

// scannedEvent is an event whose fields have been found, but not copied.
type scannedEvent struct {
	encoded encodedEvent
	wire.Recorded
	header  event.Header
	decoded *event.Recorded // nil until whole is called
}

// scans remembers the last few events, so that the columns of a row share one scan.
type scans struct {
	recent [4]scannedEvent
	newest uint
}

// scan checks an event. The result is valid until the next call of scan or of.
func (ss *scans) scan(encoded []byte) (_ *scannedEvent, err error) {
	ss.newest++
	e := &ss.recent[ss.newest%uint(len(ss.recent))]
	e.encoded = encoded
	e.decoded = nil
	if err = e.Decode(encoded); err == nil {
		e.header, err = event.ScanHeader(e.Event)
	}
	if err != nil {
		return nil, event.Errorf(event.CodeInternal, "decode event at position %d: %v", e.Position, err)
	}
	return e, nil
}

// of returns the fields of a row. The result is valid until the next call of scan or of.
func (ss *scans) of(row encodedEvent) *scannedEvent {
	for age := range uint(len(ss.recent)) {
		if e := &ss.recent[(ss.newest-age)%uint(len(ss.recent))]; len(e.encoded) == len(row) && &e.encoded[0] == &row[0] {
			return e
		}
	}
	e, _ := ss.scan(row) // it has accepted the row before
	return e
}

func (e *scannedEvent) whole() *event.Recorded {
	if e.decoded == nil {
		decoded, _ := runwire.DecodeRecorded(e.encoded) // it accepts the same events as scan
		e.decoded = &decoded
	}
	return e.decoded
}

func (e *scannedEvent) stamp() time.Time { return time.Unix(0, e.Stamp).UTC() }

func (e *scannedEvent) timeOrStamp() any {
	if t := e.header.Time(); !t.IsZero() {
		return t
	}
	return e.stamp()
}

func (e *scannedEvent) correlation() any {
	if e.header.Correlation != nil {
		return (*rawName)(&e.header.Correlation)
	}
	return eventrow.Correlation(e.whole()) // the header has only a correlation that is a string
}
