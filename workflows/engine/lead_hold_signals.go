package engine

import (
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// holdTime limits how long the leader refuses new signals to a run that is trying to end.
const holdTime = time.Second

// signalHolds lets runs end despite a steady flow of signals. A run may not end while its code has unseen inputs. So
// the leader refuses new signals and updates for such a run, while the worker calls the code again. The map's key is
// the name of the run's history stream.
type signalHolds struct {
	some atomic.Bool
	mu   sync.Mutex
	runs map[string]signalHold
}

type signalHold struct {
	number uint64
	until  int64
}

// advanced handles the result of a commit of a run's progress. If the commit was refused with check_failed, it starts a
// hold: the leader briefly refuses new signals, so that the run can end. Any other result ends the run's hold. It also
// removes expired holds.
func (h *signalHolds) advanced(a *run.Advanced, now int64) {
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

// admits reports whether the leader must check an operation with Engine.admit. That check refuses new signals and
// updates for runs that are trying to end. It is needed only if there is such a run, and the operation can carry a
// signal or an update.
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
	stream := run.HistoryStream(string(id))
	if !d.signalHolds.has(stream, d.node.Now()) {
		return nil
	}
	err := event.Errorf(event.CodeOverloaded, "run %s is about to end and looks at its last signals; send this one again", id)
	err.Stream = stream
	return err
}

// IsLooking reports whether an operation was refused because its run is reading its last signals before it ends.
// The caller should send the operation again.
func IsLooking(err error) bool {
	if err == nil {
		return false // return early to avoid the allocation below
	}
	refused := (*event.Error)(nil)
	if !errors.As(err, &refused) {
		return false
	}
	if len(refused.Violations) == 1 {
		refused = refused.Violations[0].Err
	}
	return refused.Code == event.CodeOverloaded && strings.HasPrefix(refused.Stream, run.HistoryStream(""))
}
