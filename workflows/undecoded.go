package workflows

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// Code that cannot decode a new value gets an error, and may catch it. But if earlier code has decoded
// the value, that error would send the run down a path that it never took. Then the run is paused.
//
// To tell the two apart, a call records how many values it could not decode (CallRecord.Undecoded).
// Older workers and SDKs do not. So a history says from where on the counts are complete (ids.CountsUndecoded).
// Before that place, a failure pauses the run only if it leads to work, or to an end, that the history lacks.

const reasonUndecodable = "undecodable history"

// decoding is what a machine knows about the values that the code could not decode.
type decoding struct {
	countedFrom event.Revision // 0: the replayed history does not say so
	announced   bool           // an advance of this machine says so
	doubt       *doubt         // the last uncounted failure before countedFrom
}

type doubt struct {
	foreign.Undecoded
	seq uint64 // of the last operation before it
}

// cannotDecode takes a failure of Go code, and returns its error. It does not return if the run is paused.
func (m *machine) cannotDecode(of, what string, err error) *Error {
	m.co.leaveIfAbandoned()
	e := undecodable(what, err)
	if !m.co.current.looks {
		m.takeUndecoded(foreign.Undecoded{Of: of, Message: e.Message})
	}
	return e
}

func (m *machine) takeUndecoded(u foreign.Undecoded) {
	c, from := &m.call, m.decoding.countedFrom
	c.undecoded++
	switch {
	case c.undecoded <= c.wasUndecoded:
	case c.replays == 0 && (m.run.Advance > 0 || !m.hasPassed()): // the first call after a retry may repeat a recorded one
	case u.Of == foreign.OfUpdate, from != 0 && (c.replays == 0 || c.replays >= from): // an update was decoded when it was accepted
		m.pauseByValue(u.Message)
	case c.replays != 0:
		m.decoding.doubt = &doubt{u, m.seq}
	}
}

// judgeDoubt is called at the end of a replay.
func (m *machine) judgeDoubt() {
	d := m.decoding.doubt
	if d == nil {
		return
	}
	fails := m.end != nil && m.endAt == 0 && m.end.Status == Failed
	// Code often catches a bad signal, and the step that it then began may be under way.
	works := m.end != nil || m.seq > d.seq && d.Of != foreign.OfSignal
	diverges := m.halt != nil && m.halt.reason == reasonDivergence
	wentOn := m.replay.matched > d.seq || m.endAt != 0
	if diverges && !wentOn || m.halt == nil && (fails || works && !wentOn) {
		m.halt = nil
		m.pauseByValue(d.Message)
	}
}

func (m *machine) pauseByValue(message string) {
	e := invalid("the code cannot decode the recorded %s", cut(message, maxMessage))
	m.fail(&fault{reason: reasonUndecodable, details: Note{Reason: e.Message}, err: e})
}

// announcesCounts reports, once, that the next advance has to say that failures are counted.
func (m *machine) announcesCounts() bool {
	d := &m.decoding
	due := !d.announced && d.countedFrom == 0 && m.hashed() && !m.def.olderSDK
	d.announced = true
	return due
}
