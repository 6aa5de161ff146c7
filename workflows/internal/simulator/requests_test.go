package simulator

import (
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// quotes returns the handler of the current cluster's requests. It drops an attempt that overlaps the first one with
// its effect id. It books every other attempt without an id, because an answered request must not come again.
func (w *world) quotes() workflowstest.Handler {
	type request struct {
		hash string
		work *part
	}
	var answerTimes sync.Map // of each request's first attempt
	callOf := w.hooks.CallOf
	return func(e event.Event) (any, error) {
		p := w.code.flowOf(e.Data, runInput{})
		hash, err := callOf(e)
		if err != nil {
			w.t.Error(err)
		}
		answered, known := answerTimes.LoadOrStore(request{hash, p}, time.Now().Add(p.takes))
		if !known || hash == "" || time.Now().After(answered.(time.Time)) {
			w.bank.enter(call{work: p})
		}
		<-time.After(p.takes)
		return p.label, nil
	}
}
