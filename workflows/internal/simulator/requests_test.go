package simulator

import (
	"encoding/json"
	"errors"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// quote is the data of a request.
type quote struct {
	Label string
	Input int
}

// handleQuotes sets the handler of requests, under their old and their new name.
func (w *world) handleQuotes(h workflowstest.Handler) {
	w.cluster.Handle("quote", h)
	w.cluster.Handle(newName("quote"), h)
}

// quotes returns the handler of the current cluster's requests. It drops an attempt that overlaps the first one with
// its effect id. It books every other attempt without an id, because an answered request must not come again.
// The exception is a request that a person's answer has dropped.
func (w *world) quotes() workflowstest.Handler {
	type request struct {
		hash string
		work *part
	}
	var answerTimes sync.Map // of each request's first attempt
	callOf := w.hooks.CallOf
	return func(e event.Event) (any, error) {
		var asked quote
		hash, err := callOf(e)
		if err := errors.Join(err, json.Unmarshal(e.Data, &asked)); err != nil {
			w.t.Error(err)
		}
		p := w.code.parts[asked.Label]
		answered, known := answerTimes.LoadOrStore(request{hash, p}, time.Now().Add(p.takes))
		if !known || hash == "" || time.Now().After(answered.(time.Time)) && !w.facts.has(fact{kind: answeredChanges}) {
			w.bank.enter(call{work: p})
		}
		<-time.After(p.takes)
		return p.label, nil
	}
}
