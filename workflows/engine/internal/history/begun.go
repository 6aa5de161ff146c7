package history

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
)

// OpenStep is a step that has no result yet.
type OpenStep struct {
	Seq     uint64
	Name    string
	Attempt uint64
}

// Begun are the steps of which a history has something, in the order in which they began.
type Begun struct {
	Steps []BegunStep
	BySeq map[uint64]int
}

type BegunStep struct {
	OpenStep
	last  event.Revision // its last event
	once  bool           // it runs at most once, and has begun
	Ended bool
}

// Add takes the next event of a history, or an entry that is to be one.
func (s *Begun) Add(at event.Revision, kind string, data []byte) {
	switch kind {
	case workflows.KindWorkerLost:
		for i := range s.Steps {
			s.Steps[i].Ended = s.Steps[i].Ended || s.Steps[i].once // whether it took effect is not known
		}
	case workflows.KindReset:
		failures := ReadRecord(data).Failures
		for i := range s.Steps {
			s.Steps[i].Ended = s.Steps[i].Ended && !slices.Contains(failures, uint64(s.Steps[i].last))
		}
	case workflows.KindTimerCanceled: // that of a step's next attempt, maybe
		if i, ok := s.BySeq[ReadRecord(data).Seq]; ok {
			s.Steps[i].Ended = true
		}
	case workflows.KindStepResolved:
		r := ReadRecord(data)
		if r.Seq == 0 {
			if i := slices.IndexFunc(s.Steps, func(b BegunStep) bool { return !b.Ended && b.Name == r.Name }); i >= 0 {
				s.Steps[i].Ended = true
			}
			return
		}
		b := s.step(&r)
		b.last, b.Ended = at, true
	case workflows.KindStepStarted, workflows.KindStepHeartbeat, workflows.KindStepFailed, workflows.KindStepCompleted:
		r := ReadRecord(data)
		b := s.step(&r)
		b.last, b.Attempt = at, jsonread.NumberOf(data, "attempt")
		b.once = kind == workflows.KindStepStarted || b.once && kind == workflows.KindStepHeartbeat
		b.Ended = kind == workflows.KindStepCompleted || kind == workflows.KindStepFailed && !r.Retries && !r.Blocks
	}
}

func (s *Begun) step(r *Record) *BegunStep {
	i, ok := s.BySeq[r.Seq]
	if !ok {
		i = len(s.Steps)
		s.BySeq[r.Seq] = i
		s.Steps = append(s.Steps, BegunStep{OpenStep: OpenStep{Seq: r.Seq, Name: r.Name}})
	}
	return &s.Steps[i]
}
