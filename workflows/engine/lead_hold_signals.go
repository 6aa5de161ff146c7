package engine

import (
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// holdTime is how long signals wait at most for a run whose code looks again.
const holdTime = time.Second

// signalHolds are the runs whose code looks again, by their ids.
type signalHolds struct {
	some atomic.Bool
	mu   sync.Mutex
	runs map[string]signalHold
}

type signalHold struct {
	number uint64
	until  int64
}

// advanced takes the result of an advance.
func (h *signalHolds) advanced(a *workflows.Advanced, now int64) {
	refused := a.Err != nil && a.Err.Code == event.CodeCheckFailed
	if !refused && !h.some.Load() {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for id, r := range h.runs {
		if r.number == a.Number || r.until < now {
			delete(h.runs, id)
		}
	}
	if refused {
		if h.runs == nil {
			h.runs = map[string]signalHold{}
		}
		h.runs[a.Err.Stream] = signalHold{a.Number, now + int64(holdTime)}
	}
	h.some.Store(len(h.runs) > 0)
}

func (h *signalHolds) has(stream string, now int64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	r, ok := h.runs[stream]
	return ok && now < r.until
}

// admits is of the leader's check: signals and updates are held while a run looks again.
func (e *Engine) admits(op uint32) bool {
	if op != ops.SignalRun && op != ops.UpdateRun && op != ops.StartRun {
		return false
	}
	d := e.leading.Load()
	return d != nil && d.signalHolds.some.Load()
}

func (e *Engine) admit(op uint32, body []byte) *event.Error {
	d := e.leading.Load()
	if d == nil {
		return nil
	}
	var id []byte
	switch op {
	case ops.SignalRun:
		o, _ := runop.DecodeSignalRun(body)
		id = o.ID
	case ops.UpdateRun:
		o, _ := runop.DecodeUpdate(body)
		id = o.ID
	case ops.StartRun:
		if o, _ := runop.DecodeStart(body); o.Signal != nil && o.Conflict == runop.ConflictUse {
			id = o.ID
		}
	}
	stream := workflows.HistoryStream(string(id))
	if !d.signalHolds.has(stream, d.node.Now()) {
		return nil
	}
	err := event.Errorf(event.CodeOverloaded, "run %s is about to end and looks at its last signals; send this one again", id)
	err.Stream = stream
	return err
}

// IsLooking reports whether an operation was held back for a moment: it is to be sent again.
func IsLooking(err error) bool {
	if err == nil {
		return false // before refused is allocated
	}
	refused := (*event.Error)(nil)
	if !errors.As(err, &refused) {
		return false
	}
	if len(refused.Violations) == 1 {
		refused = refused.Violations[0].Err
	}
	return refused.Code == event.CodeOverloaded && strings.HasPrefix(refused.Stream, workflows.HistoryStream(""))
}
