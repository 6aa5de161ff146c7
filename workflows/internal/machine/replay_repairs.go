package machine

import (
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// The type asked holds the latest history record that started an operation. It is kept so that the operation can be
// started again after a reset.
type asked struct {
	kind string
	data []byte
	do   run.Command
	at   event.Revision // the record's revision; 0 if the record is new, or the operation needs none
}

// applyReset continues the run at the point where a reset has cut the history. The open operations belonged to the
// old run, so the worker asks the cluster for them again.
//
// Steps restart without their heartbeats, and that does not count as an attempt. At-most-once steps restart too,
// because the purpose of a reset is to repeat work.
//
// The children in reset.Children are not started again, because their results follow the reset.
//
// After a retry of the run, the worker asks for the operations in the same way, but the cluster continues
// the earlier work instead of starting it again. Steps keep their heartbeats.
func (m *Machine) applyReset(cut event.Revision, reset *run.ResetRecord) {
	for _, seq := range slices.Sorted(maps.Keys(m.ops.open)) {
		o := m.ops.open[seq]
		if o == nil || o.done {
			continue // an earlier iteration of this loop has ended the operation
		}
		if o.awaitsRetry() || o.state == opHeld {
			continue
		}
		if !reset.Retry {
			o.heartbeat = nil
		}
		if o.kind == opStep && m.run.Rules >= replayrules.AllInputs {
			o.startTotalTimeout()
		}
		behind := o.opened.kind != "" && (o.opened.at == 0 || o.opened.at > cut)
		switch {
		case o.claims && (o.state == opAsked || !behind):
			// The step must wait in its queue again, because its permit or its place there belonged to the old run.
			o.leaveAsked(opBlocked)
			o.claims = false
			m.steps.begin(o)
		case behind: // the operation was opened after the reset, so it belongs to the new run
		case o.kind == opChild && slices.Contains(reset.Children, o.seq):
		case o.kind == opStep && o.state == opBackoff:
			o.attempt++
			m.steps.begin(o)
		case o.kind == opStep && o.state == opAsked && o.step.Once():
			m.steps.emitStarted(o)
		case o.kind == opRequest:
			if o.state == opBackoff {
				o.attempt++
				o.state = opAsked
			}
			m.send(o)
		case o.kind == opTimer, o.kind == opEvent, o.kind == opChild, o.kind == opSend:
			m.recorder.emitOpen(o, o.opened.kind, o.opened.data, o.opened.do)
			if o.kind == opChild && o.canceled {
				m.recorder.emitSeq(run.KindChildCanceled, o.seq, o.closing)
			}
		}
	}
	m.steps.applyRetry()
	m.releaseAll(cut)
}

// ReadRepairs reads the events of a history that change the meaning of earlier events: resets, which discard failures,
// and answers about changed calls. Call it before the replay.
func (m *Machine) ReadRepairs(history iter.Seq2[event.Recorded, error]) error {
	for e, err := range history {
		if err != nil {
			return fmt.Errorf("read resets of run %s: %w", m.run.ID, err)
		}
		switch strings.TrimPrefix(e.Type, run.HistoryPrefix) {
		case run.KindReset:
			err = m.readReset(&e)
		case run.KindChangesAnswered:
			err = m.calls.readAnswers(&e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readReset notes which earlier failures a reset discards. The workflow's code must not see these failures.
func (m *Machine) readReset(e *event.Recorded) error {
	var reset run.ResetRecord
	if err := json.Unmarshal(e.Data, &reset); err != nil {
		return fmt.Errorf("read history of run %s: revision %d: decode reset: %w", m.run.ID, e.Revision, err)
	}
	for _, failed := range reset.Failures {
		if m.replay.undone == nil {
			m.replay.undone = map[event.Revision]event.Revision{}
		}
		m.replay.undone[failed] = 1
		if reset.Retry {
			m.replay.undone[failed] = e.Revision
		}
	}
	return nil
}

// holdForRetry hides a replayed failure from the workflow's code, if a later retry of the run discards the failure.
// The failed operation stays open until that retry.
//
// It reports whether the input is fully handled. It reports false for a step's failure, which the caller must still
// apply so that the step waits.
func (m *Machine) holdForRetry(in input) bool {
	o := m.ops.open[identityOf(in.data).Seq]
	if o == nil {
		return false
	}
	o.retriedAt = m.replay.undone[in.at]
	if in.kind == run.KindStepFailed || in.kind == run.KindStepResolved {
		return false
	}
	o.attempt = 1
	return true
}

// awaitsRetry reports whether an operation has failed, and the replay has not reached the run's retry that
// discards the failure.
func (o *Op) awaitsRetry() bool { return o.retriedAt > max(o.m.replay.reset, 1) }

// restartsLater reports whether a blocked at-most-once step must wait for the retry that discards its failure. It
// covers the failures that name no operation, such as a lost worker.
//
// Such a step restarts at an earlier reset if the history allows that, because workers of all releases must record
// its start in the same place.
func (o *Op) restartsLater() bool {
	r := &o.m.replay
	if !o.step.Once() || o.restartsBy <= max(r.reset, 1) {
		return false
	}
	return r.expects() && !r.recorded(run.KindStepStarted, o.seq) && !r.recorded(run.KindPermitAsked, o.seq)
}
