package live

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/sse"
)

// ServeOutput answers with the output of the latest run with an id, as text/event-stream. Each message has a
// workflows.OutputPart as its data, and the part's position as its id. A client resumes as with ServeEvents.
//
// After the event reset, the client must discard its output, which then comes again. The event end is the last.
// Its data is "ended", or the code of an error that a new connection would meet again.
//
// Unlike events, output is read from the cluster for each client.
func (h *Hub) ServeOutput(w http.ResponseWriter, r *http.Request, o Options, run string) {
	if !h.begun() {
		sse.Postpone(w)
		return
	}
	defer h.tasks.Done()
	sse.SetHeader(w.Header())
	out := response{w, http.NewResponseController(w)}
	if r.Method == http.MethodHead || out.write(sse.AppendGreeting(nil, sse.ID{})) != nil {
		return
	}
	after := r.Header.Get("Last-Event-ID")
	if last := r.URL.Query().Get("last"); after == "" && last != Start {
		after = last
	}
	var reader sync.WaitGroup
	defer reader.Wait()
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(h.ctx, cancel)()
	messages := make(chan []byte)
	reader.Go(func() {
		defer close(messages)
		h.readOutput(ctx, run, after, func(message []byte) bool {
			select {
			case messages <- message:
				return true
			case <-ctx.Done():
				return false
			}
		})
	})
	h.relay(out, messages, o)
}

// relay writes messages and beats until the messages, the connection or its time end.
func (h *Hub) relay(out output, messages <-chan []byte, o Options) {
	var over <-chan time.Time
	if o.Lasts > 0 {
		over = time.After(o.Lasts)
	}
	beats := time.Tick(h.cfg.Beat)
	for more := true; more; {
		var message []byte
		select {
		case message, more = <-messages:
		case <-beats:
			message = []byte(beat)
		case <-over:
			message, more = []byte(comeBack), false
		}
		if out.write(message) != nil {
			return
		}
	}
}

// readOutput sends the messages of a run's output. After an error that may pass it sends nothing, so that the
// browser reconnects.
func (h *Hub) readOutput(ctx context.Context, run, after string, send func([]byte) bool) {
	for part, err := range h.cfg.Client.Output(ctx, client.RunID{ID: run}, after) {
		if err == nil {
			data, _ := json.Marshal(part) // the items were JSON
			if !send(fmt.Appendf(nil, "id: %s\ndata: %s\n\n", part.Position, data)) {
				return
			}
			continue
		}
		switch code := event.CodeOf(err); {
		case code == event.CodeDenied:
			h.cfg.Logger.Error("the gateway may not read a run's output", "error", err)
			send(endOfOutput(string(code)))
		case code != event.CodeCompacted && code != event.CodeNotFound && code != event.CodeInvalid:
		case after == "":
			send(endOfOutput(string(code)))
		case send(fmt.Appendf(nil, "event: reset\nid:\ndata: %s\n\n", code)):
			h.readOutput(ctx, run, "", send)
		}
		return
	}
	send(endOfOutput("ended"))
}

func endOfOutput(why string) []byte { return []byte("event: end\ndata: " + why + "\n\n") }
