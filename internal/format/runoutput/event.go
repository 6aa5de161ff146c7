package runoutput

import (
	"encoding/json"
	"strconv"

	"github.com/edri-io/edri/event"
)

// The names of output's streams and events. None of them is reserved.
const (
	StreamPrefix = "output/"
	Source       = "/output"
	TypePart     = "output.part"
	TypeDone     = "output.done"
)

// Range has the first and the last revision of a part of a run's history.
type Range [2]event.Revision

// Origin says to which call of which run an attempt belongs.
type Origin struct {
	Run uint64 `json:"run,string"`
	// Call is FIRSTREVISION/SEQ. Unlike the effect id, it stays the same if a reset repeats the call.
	Call string `json:"call"`
	// History is the run's history when the attempt began. In output.done, it ends with the step's result.
	History []Range `json:"history"`
}

func (o Origin) lastRevision() event.Revision { return o.History[len(o.History)-1][1] }

// Data is the data of both types of events.
type Data struct {
	Origin Origin `json:"origin"`
	Step   string `json:"step"`
	Try    string `json:"try"`
	// Index counts the try's items before this event.
	Index int               `json:"index"`
	Items []json.RawMessage `json:"items,omitempty"`
}

// Part returns the event that carries the items, which must be valid JSON.
func (d Data) Part() event.Event { return d.event(TypePart, strconv.Itoa(d.Index)) }

// Done returns the event that names the try as the winner.
func (d Data) Done() event.Event { return d.event(TypeDone, "done") }

func (d Data) event(typ, suffix string) event.Event {
	data, _ := json.Marshal(d) // only invalid items could fail
	return event.Event{ID: d.Try + "/" + suffix, Source: Source, Type: typ, DataContentType: "application/json", Data: data}
}

// Parse returns the data of an output event. It reports false for any other event.
func Parse(e *event.Event) (d Data, ok bool) {
	if e.Type != TypePart && e.Type != TypeDone || json.Unmarshal(e.Data, &d) != nil {
		return Data{}, false
	}
	return d, d.Try != "" && len(d.Origin.History) > 0
}
