package live

import (
	"context"
	"net/http"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/sse"
)

// startPatience is how long a client waits for a hub that does not know the cluster yet.
const startPatience = 5 * time.Second

// Start is the value of the parameter last that asks for all remaining events.
const Start = "start"

// Options configure one connection.
type Options struct {
	// Lasts limits the life of the connection. The client then reconnects, is authorized again, and misses
	// nothing. 0 means no limit.
	Lasts time.Duration
}

// ServeEvents answers with the events of the channels, as text/event-stream:
//
//	id: EPOCH-POSITION
//	data: the event in the JSON of CloudEvents, with edristream and edriposition
//
// A client resumes by sending its last id in the header Last-Event-ID or the parameter last. With last=start,
// it begins at the oldest remaining event. Other clients get events from now on.
//
// If events may be missing, the stream begins with an event reset that has the
// reason. The client must then reload its data.
func (h *Hub) ServeEvents(w http.ResponseWriter, r *http.Request, o Options, channels ...Channel) {
	name := "events " + nameOf(channels)
	h.serve(w, r, o, channels, func(*viewer, bool) roomKeeper {
		return h.enter(name, channels, func() roomKeeper {
			return &feed{room: room{hub: h, name: name, channels: channels}}
		})
	})
}

// serve answers a request. enter returns the room of a viewer, who may be known by an id.
func (h *Hub) serve(w http.ResponseWriter, r *http.Request, o Options, channels []Channel, enter func(v *viewer, known bool) roomKeeper) {
	if !h.begun() {
		sse.Postpone(w) // the browser comes back to another gateway
		return
	}
	defer h.tasks.Done()
	if r.Method == http.MethodHead {
		sse.SetHeader(w.Header())
		return
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(h.ctx, cancel)()
	at, known, err := h.placeOf(ctx, r, channels)
	if event.CodeOf(err) == event.CodeInvalid {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	v := open(w, r)
	// Without a place the cluster cannot be reached. A browser would not come back after a status such
	// as 503, so the stream just ends.
	if greeted := v.out.write(sse.AppendGreeting(nil, sse.ID(at))); err != nil || greeted != nil {
		v.out.close()
		return
	}
	v.at = at
	if o.Lasts > 0 {
		v.until = time.Now().Add(o.Lasts)
	}
	v.room = enter(v, known)
	h.attend(ctx, v)
}

// placeOf returns after which place a client goes on, and whether it has named an id. An id that no
// hub of this cluster can have given out becomes the zero ID, which leads to a reset.
func (h *Hub) placeOf(ctx context.Context, r *http.Request, channels []Channel) (at ID, known bool, err error) {
	last := r.URL.Query().Get("last")
	if header := r.Header.Get("Last-Event-ID"); header != "" {
		at, _ = ParseID(header) // a browser sends the id of whatever was at this URL before
		known = true
	} else if last != "" && last != Start {
		if at, err = ParseID(last); err != nil {
			return at, true, err
		}
		known = true
	}
	ctx, cancel := context.WithTimeout(ctx, startPatience)
	defer cancel()
	now, err := h.Now(ctx)
	if err != nil {
		return ID{}, known, err
	}
	if !known && last == Start {
		at, err = h.journal.start(ctx, channels, now)
		return at, true, err
	}
	if !known {
		return now, false, nil
	}
	if at.Epoch != now.Epoch || at.Position <= now.Position {
		return at, true, nil
	}
	end, err := h.lastEvent(ctx) // another gateway may be further than this one
	if at.Position > end.Position {
		at = ID{}
	}
	return at, true, err
}
