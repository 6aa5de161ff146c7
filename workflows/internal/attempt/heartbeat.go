package attempt

import (
	"context"
	"encoding/json"
	"time"

	"github.com/edri-io/edri/internal/base/jsonwalk"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
	"github.com/edri-io/edri/workflows/internal/machine"
)

const (
	// maxHeartbeat limits the size of a heartbeat's details, because a history may store them many times.
	maxHeartbeat = 64 << 10
	// maxHeartbeatNesting leaves room for the record and the errors that enclose the details; see maxResultNesting.
	maxHeartbeatNesting = 490
	// heartbeatPace is how long the worker waits before it first records the progress details of an attempt's
	// heartbeats. The wait grows by 1/heartbeatPart with each record. An attempt makes about 100 records in its
	// first hour, and 260 in its first day.
	//
	// So a crash loses the progress of ten seconds plus a fiftieth of the attempt's running time.
	heartbeatPace = 10 * time.Second
	heartbeatPart = 50
)

// Heartbeat implements workflows.Heartbeat.
func Heartbeat(ctx context.Context, details any) error {
	a := attemptOf(ctx)
	a.alive()
	if details == nil {
		return nil
	}
	data, err := run.EncodeWithin("details of a heartbeat", details, maxHeartbeat)
	if err != nil || data == nil {
		return err
	}
	if err := a.checkSent("details of a heartbeat", details, lossless.OwnType); err != nil {
		return err
	}
	if depth := jsonwalk.Depth(data); depth > maxHeartbeatNesting {
		return run.Invalid("details of a heartbeat: arrays and objects nest %d levels deep, and the limit is %d", depth, maxHeartbeatNesting)
	}
	a.setDetails(data)
	return nil
}

// HeartbeatDetails implements workflows.HeartbeatDetails.
func HeartbeatDetails[T any](ctx context.Context) (details T, ok bool) {
	a := attemptOf(ctx)
	if a.Before == nil {
		return details, false
	}
	if err := jsonvalue.Decode(a.Before, &details); err != nil {
		a.worker.Log.Warn(warnings.HeartbeatDetailsLost, "details of a heartbeat are not of the type", "run", a.run.ID, "step", a.Call.Name, "error", err)
		return *new(T), false
	}
	return details, true
}

// alive restarts the heartbeat timeout.
func (a *attempt) alive() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.beat != nil && a.beat.Stop() { // Stop fails if the timeout has already expired
		a.beat.Reset(a.Call.Options.Heartbeat)
	}
}

// setDetails stores a heartbeat's details, and sets a timer that records the latest details. An at-most-once step needs
// no timer, because it has no next attempt that could read them.
func (a *attempt) setDetails(details json.RawMessage) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.due == nil && !a.Call.Once() && string(details) != string(a.details) {
		a.pace = max(heartbeatPace, a.pace+a.pace/heartbeatPart)
		a.due = time.AfterFunc(a.pace, func() {
			a.set.post(func() {
				if a.set.bySeq[a.Seq] == a {
					a.recordHeartbeat()
				}
			})
		})
	}
	a.details = details
}

// lastDetails returns the latest progress details that the step has passed to Heartbeat, or nil.
func (a *attempt) lastDetails() json.RawMessage {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.details
}

// recordHeartbeat queues any unrecorded heartbeat details for the run's next commit.
func (a *attempt) recordHeartbeat() {
	a.mu.Lock()
	due := a.due
	a.due = nil
	a.mu.Unlock()
	if due == nil {
		return
	}
	due.Stop()
	a.set.owner.Driver().AddHeartbeat(&machine.Result{
		Seq: a.Seq, Attempt: a.Attempt, Began: a.began, Ended: a.worker.Clock.Now(), Heartbeat: a.lastDetails(), GoesOn: true,
	})
}

// stopHeartbeats stops the timer that records heartbeat details. It leaves a.due set, so that
// recordHeartbeat can still record the details.
func (a *attempt) stopHeartbeats() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.due != nil {
		a.due.Stop()
	}
}
