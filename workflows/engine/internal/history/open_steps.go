package history

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
)

// OpenStep is a step that has no result yet.
type OpenStep struct {
	Seq     uint64
	Name    string
	Attempt uint64
}

// Begun collects the steps that appear in a history, in the order in which they began.
type Begun struct {
	Steps []BegunStep
	BySeq map[uint64]int
}

// BegunStep is the state of one step in Begun.
type BegunStep struct {
	OpenStep
	last  event.Revision // the revision of the step's last event
	once  bool           // true for an at-most-once step whose attempt has started
	Ended bool
}

// Add updates the states of the steps from the next event of a history. It also accepts a pending input of the run,
// which will become an event later.
func (s *Begun) Add(at event.Revision, kind string, data []byte) {
	switch kind {
	case run.KindWorkerLost:
		for i := range s.Steps {
			// An at-most-once step ends here, and nobody knows whether it took effect.
			s.Steps[i].Ended = s.Steps[i].Ended || s.Steps[i].once
		}
	case run.KindReset:
		failures := ReadRecord(data).Failures
		for i := range s.Steps {
			s.Steps[i].Ended = s.Steps[i].Ended && !slices.Contains(failures, uint64(s.Steps[i].last))
		}
	case run.KindTimerCanceled: // The timer may be the retry delay of a step.
		if i, ok := s.BySeq[ReadRecord(data).Seq]; ok {
			s.Steps[i].Ended = true
		}
	case run.KindStepResolved:
		r := ReadRecord(data)
		if r.Seq == 0 {
			if i := slices.IndexFunc(s.Steps, func(b BegunStep) bool { return !b.Ended && b.Name == r.Name }); i >= 0 {
				s.Steps[i].Ended = true
			}
			return
		}
		b := s.step(&r)
		b.last, b.Ended = at, true
	case run.KindStepStarted, run.KindStepHeartbeat, run.KindStepFailed, run.KindStepCompleted:
		r := ReadRecord(data)
		b := s.step(&r)
		b.last, b.Attempt = at, jsonread.NumberOf(data, "attempt")
		b.once = kind == run.KindStepStarted || b.once && kind == run.KindStepHeartbeat
		b.Ended = kind == run.KindStepCompleted || kind == run.KindStepFailed && !r.Retries && !r.Blocks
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
