package machine

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// A step with a queue asks the queue for a permit to run before each attempt. A replay follows the history
// and not the step's options, so a step may gain or lose its queue while runs are under way.

// answered is the data of the cluster's answer to an AskPermit or a Send command.
type answered struct {
	Seq     uint64     `json:"seq"`
	Error   *run.Error `json:"error"`
	ValidMs int64      `json:"valid_ms"`
	Run     uint64     `json:"run"`
	Blocks  bool       `json:"blocks"`
}

// permitRecord is the data of KindPermitAsked.
type permitRecord struct {
	Seq     uint64 `json:"seq"`
	Name    string `json:"name"`
	Attempt int    `json:"attempt"`
	Queue   string `json:"queue"`
	Key     string `json:"key,omitempty"`
	// TimeoutMs is the time left until the step's ScheduleToClose timeout. 0 means no limit.
	TimeoutMs int64 `json:"timeout_ms,omitempty"`
	// Pauses says that the run is paused, instead of the step failing, if the timeout expires in the queue.
	Pauses bool `json:"pauses,omitempty"`
}

func (s *stepStates) needsPermit(o *Op) bool {
	if s.replay.expects() {
		return s.replay.recorded(run.KindPermitAsked, o.seq)
	}
	return o.step.Options.Queue != nil
}

// askPermit makes a step wait for a permit to run from its queue. The step must not be counted in s.underway.
func (s *stepStates) askPermit(o *Op) {
	options := &o.step.Options
	queue := cmp.Or(options.Queue, new(run.Queue)) // Queue is nil only in a replay, which sends no command
	o.state, o.claims = opPermit, true
	left := o.timeLeft()
	pauses := left > 0 && options.Retry.Exhausted == Pause && !slices.Contains(options.Retry.NonRetryable, run.ErrorTimeout)
	data := run.MustMarshal(permitRecord{o.seq, o.name, o.attempt, queue.Name(), options.Key, left.Milliseconds(), pauses})
	s.recorder.emitOpen(o, run.KindPermitAsked, data, run.AskPermit{Seq: o.seq, Queue: queue, Key: options.Key, Priority: options.Priority})
}

// timeLeft returns how long a step may wait in its queue. 0 means no limit.
func (o *Op) timeLeft() time.Duration {
	limit := o.step.Options.ScheduleToClose
	if limit <= 0 || o.m.run.Rules < replayrules.Timeouts {
		return 0
	}
	return max(time.Millisecond, o.asked.Add(limit).Sub(o.m.clock.stamp()))
}

// timeOutInQueue fails or blocks a step whose ScheduleToClose timeout has expired while it waited in its queue.
func (s *stepStates) timeOutInQueue(o *Op, blocks bool) {
	err := NewTimeout(TimeoutScheduleToClose, nil)
	o.claims = false
	if !blocks {
		o.resolve(nil, err)
		return
	}
	o.block(err)
	s.blocks = append(s.blocks, stepBlocked{o.seq, o.name, err})
}

// checkQueue returns an error if the cluster would refuse the step's queue, key or priority.
func (o *StepOptions) checkQueue() error {
	if o.Queue == nil {
		return nil
	}
	l := o.Queue.Limits()
	switch {
	case o.Priority < 0 || o.Priority > run.LowestPriority:
		return run.Invalid("priority: %d is not within 1 and %d", o.Priority, run.LowestPriority)
	case max(l.AtOnce, l.AtOncePerKey, l.Rate, l.RatePerKey, l.MaxWaiting) > math.MaxInt32:
		return run.Invalid("queue %s: a count is above %d", o.Queue.Name(), math.MaxInt32)
	}
	if err := cmp.Or(event.CheckName("queue", o.Queue.Name()), event.CheckText("key", o.Key, event.MaxNameBytes)); err != nil {
		return run.Refusal(err)
	}
	return nil
}

// dropPermit takes a step out of its queue, whether the step holds a permit to run or still waits.
// Recording the result of an attempt does the same without dropPermit.
func (s *stepStates) dropPermit(o *Op) {
	if o.claims {
		o.claims = false
		s.recorder.emitSeq(run.KindPermitDropped, o.seq, run.DropPermit{Seq: o.seq})
	}
}

func (s *stepStates) applyPermit(in input, a answered) {
	switch o := s.recorder.find(in, a.Seq, opStep); {
	case o == nil || o.state != opPermit:
	case in.at != 0 && in.at < s.replay.reset:
		// Ignore the queue's answer, because it was meant for the old run, from before the reset.
	case a.Error != nil && a.Error.Type == run.ErrorTimeout:
		s.timeOutInQueue(o, a.Blocks)
	case a.Error != nil:
		o.claims, a.Error.Final = false, true
		o.resolve(nil, a.Error)
	default:
		s.proceed(o)
	}
}

// isStale reports whether a queue's new permit to run a step has expired before the worker could use it.
func (k *clock) isStale(in input) bool {
	var a answered
	_ = json.Unmarshal(in.data, &a) // Machine.apply reports invalid data later
	return a.ValidMs != 0 && k.call.at.Sub(in.time) > time.Duration(a.ValidMs)*time.Millisecond
}
