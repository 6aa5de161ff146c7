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

// looking are the runs whose code looks again, by their ids.
type looking struct {
	some atomic.Bool
	mu   sync.Mutex
	runs map[string]looks
}

type looks struct {
	number uint64
	until  int64
}

// advanced takes the result of an advance.
func (l *looking) advanced(a *workflows.Advanced, now int64) {
	refused := a.Err != nil && a.Err.Code == event.CodeCheckFailed
	if !refused && !l.some.Load() {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, r := range l.runs {
		if r.number == a.Number || r.until < now {
			delete(l.runs, id)
		}
	}
	if refused {
		if l.runs == nil {
			l.runs = map[string]looks{}
		}
		l.runs[a.Err.Stream] = looks{a.Number, now + int64(holdTime)}
	}
	l.some.Store(len(l.runs) > 0)
}

func (l *looking) has(stream string, now int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	r, ok := l.runs[stream]
	return ok && now < r.until
}

// admits is of the leader's check: signals and updates are held while a run looks again.
func (e *Engine) admits(op uint32) bool {
	if op != ops.SignalRun && op != ops.UpdateRun && op != ops.StartRun {
		return false
	}
	d := e.leading.Load()
	return d != nil && d.looking.some.Load()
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
	if !d.looking.has(stream, d.node.Now()) {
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
