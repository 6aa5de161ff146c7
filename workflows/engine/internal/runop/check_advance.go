package runop

import (
	"cmp"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// kinds maps each kind of history event that workers may send to the command that belongs to it.
var kinds = map[string]CommandKind{
	run.KindStepStarted: DoNothing, run.KindStepHeartbeat: DoNothing, run.KindStepCompleted: DoNothing, run.KindStepFailed: DoSetTimer,
	run.KindTimerSet: DoSetTimer, run.KindTimerCanceled: DoCancelTimer,
	run.KindRequestSent: DoSendRequest, run.KindRequestDropped: DoDropRequest,
	run.KindEventAwaited: DoAwaitEvent, run.KindEventDropped: DoDropEvent,
	run.KindChildStarted: DoStartChild, run.KindChildCanceled: DoCancelChild,
	run.KindUpdateCompleted: DoFinishUpdate, run.KindVersionMarked: DoNothing, run.KindCalled: DoNothing,
	run.KindPermitAsked: DoAskPermit, run.KindPermitDropped: DoDropPermit,
	run.KindRunStarted: DoSend, run.KindSignalSent: DoSend, run.KindEventDelayed: DoSend,
	run.KindAttributesSet: DoSetAttributes, run.KindIDsRecorded: DoNothing, run.KindInputChanged: DoNothing,
	run.KindCompleted: DoEnd, run.KindFailed: DoEnd, run.KindCanceled: DoEnd, run.KindContinued: DoEnd,
}

// AdvanceChecker validates the operation advance_run, by which a worker commits a run's progress. Unlike the other
// checks, it depends on a node's settings.
type AdvanceChecker struct {
	Limits  *event.Limits
	Delayer *core.StateMachine // checks the events that a run appends later
}

// Check validates a worker's commit of a run's progress, with all its history events and commands.
func (a AdvanceChecker) Check(o Advance) error {
	switch {
	case o.Advance == 0:
		return check.Invalid("advance: is missing")
	case o.Unreceived > 1<<32 || o.UnreceivedBytes > 1<<48:
		return check.Invalid("unreceived: no history has %d signals of %d bytes", o.Unreceived, o.UnreceivedBytes)
	case o.Rules > replayrules.AllInputs && o.Rules != replayrules.HashedIDs && o.Rules != replayrules.Defaults07 || o.Rules != 0 && o.Advance != 1:
		return check.Invalid("rules: %d are not known, or do not come with the first advance", o.Rules)
	case o.Version != 0 && o.Rules == 0:
		return check.Invalid("version: comes with rules")
	case o.GracePeriod != 0 && o.Advance != 1:
		return check.Invalid("grace_period: comes with the first advance")
	}
	if err := cmp.Or(checkUnread(&o), checkUnfinished(o.Unfinished), check.Duration("grace_period", o.GracePeriod)); err != nil {
		return err
	}
	for i := range o.Records {
		if err := a.checkRecord(&o.Records[i]); err != nil {
			return within(fmt.Sprintf("record %d", i), err)
		}
	}
	if o.Block != nil {
		if err := cmp.Or(check.Note("block", o.Block.Reason), check.JSON("block", o.Block.Details)); err != nil {
			return err
		}
		if size := 2*len(o.Block.Reason) + len(o.Block.Details); size > limits.MaxPayload {
			return event.TooLarge("block in bytes", int64(size), limits.MaxPayload)
		}
	}
	if len(o.Signals) > limits.MaxAwaited {
		return event.TooLarge("number of signals that are awaited", int64(len(o.Signals)), limits.MaxAwaited)
	}
	for _, name := range o.Signals {
		if err := event.CheckName("signal that is awaited", name); err != nil {
			return err
		}
	}
	return cmp.Or(checkTarget(o.Target), checkSignals(o.Carry))
}

func (a AdvanceChecker) checkRecord(r *Record) error {
	if len(r.Calls) > 0 && !ids.ValidCalls(string(r.Calls)) {
		return check.Invalid("call_ids: is no list of SEQ:HASH:NAME:INPUT within %d bytes", ids.MaxRecordedBytes)
	}
	if r.Entry != 0 {
		if len(r.Kind) > 0 || len(r.Data) > 0 || r.Do != DoNothing {
			return check.Invalid("an entry says by itself what it is")
		}
		return check.JSON("reject", r.Reject)
	}
	does, ok := kinds[string(r.Kind)]
	switch {
	case !ok:
		return check.Invalid("kind: workers record no %q", r.Kind)
	case r.Do != does && (r.Do != DoNothing || does != DoSetTimer || string(r.Kind) != run.KindStepFailed):
		return check.Invalid("kind: %s does not go with %d", r.Kind, r.Do)
	case r.Time <= 0:
		return check.Invalid("time: is missing")
	case len(r.Data) > event.MaxDataBytes:
		return event.TooLarge("data in bytes", int64(len(r.Data)), event.MaxDataBytes)
	}
	if err := check.Text("data", r.Data); err != nil {
		return err
	}
	return a.checkCommand(r)
}

func (a AdvanceChecker) checkCommand(r *Record) error {
	switch r.Do {
	case DoCancelTimer, DoDropRequest, DoDropEvent, DoDropPermit:
		if r.Seq == 0 {
			return check.Invalid("sequence numbers begin at 1")
		}
	case DoSetTimer:
		return DecodeAndCheck(r.Command, DecodeSetTimer, func(c SetTimer) error { return cmp.Or(checkSeq(c.Seq), check.Duration("after", c.After)) })
	case DoSendRequest:
		return DecodeAndCheck(r.Command, DecodeSendRequest, a.checkRequest)
	case DoAwaitEvent:
		return DecodeAndCheck(r.Command, DecodeAwaitEvent, CheckAwait)
	case DoStartChild:
		return DecodeAndCheck(r.Command, DecodeStartChild, func(c StartChild) error {
			if c.OnClose > CloseDefault {
				return check.Invalid("on_close: there is no %d", c.OnClose)
			}
			return cmp.Or(checkSeq(c.Seq), CheckStart(c.Start))
		})
	case DoCancelChild:
		return DecodeAndCheck(r.Command, DecodeCancelChild, func(c CancelChild) error { return cmp.Or(checkSeq(c.Seq), check.Note("reason", c.Reason)) })
	case DoFinishUpdate:
		return DecodeAndCheck(r.Command, DecodeFinishUpdate, func(c FinishUpdate) error {
			return cmp.Or(event.CheckName("id", c.ID), check.JSON("result", c.Result), check.JSON("error", c.Failure))
		})
	case DoAskPermit:
		return DecodeAndCheck(r.Command, DecodeAskPermit, checkAskPermit)
	case DoSend:
		return DecodeAndCheck(r.Command, DecodeSending, func(c Sending) error { return a.checkSending(r.Kind, c) })
	case DoSetAttributes:
		return CheckAttributes(r.Command)
	case DoEnd:
		return DecodeAndCheck(r.Command, DecodeEnd, func(c EndRun) error { return checkEnd(string(r.Kind), &c) })
	}
	return nil
}

func checkSeq(seq uint64) error {
	if seq == 0 {
		return check.Invalid("seq: sequence numbers begin at 1")
	}
	return nil
}

func (a AdvanceChecker) checkRequest(c SendRequest) error {
	h, err := event.CheckEncoded(c.Event, a.Limits.EventData)
	if err != nil {
		return err
	}
	if string(h.Kind) != event.KindRequest {
		return check.Invalid("event: is no request")
	}
	stream := c.Stream
	if len(stream) == 0 {
		stream = h.DefaultStream()
	}
	if c.Timeout < 1e6 || c.Timeout > 30*24*3600*1e9 {
		return check.Invalid("timeout: %d ns is not within 1 ms and 30 days", c.Timeout)
	}
	return cmp.Or(checkSeq(c.Seq), event.CheckStream("stream", stream), event.CheckUnreserved(stream, h.Type))
}

// CheckAwait validates the fields of an edri.v1.AwaitRunEvent.
func CheckAwait(c AwaitEvent) error {
	if size := len(c.Filter) + len(c.Match); size > limits.MaxWaited {
		return event.TooLarge("filter and match in bytes", int64(size), limits.MaxWaited)
	}
	if len(c.Filter) > 0 {
		if _, err := event.ParseFilter(c.Filter); err != nil {
			return err
		}
	}
	if !noMatch(c.Match) {
		if err := cmp.Or(check.Text("match", c.Match), check.Members("match", c.Match)); err != nil {
			return err
		}
	}
	match, _, _, err := ParseMatch(c.Match)
	if err != nil {
		return err
	}
	for name, want := range match {
		if err := cmp.Or(event.CheckName("match", name), event.CheckText("match", want, event.MaxNameBytes)); err != nil {
			return err
		}
	}
	return cmp.Or(checkSeq(c.Seq), event.CheckName("type", c.Type), event.CheckText("stream_prefix", c.Prefix, event.MaxStreamBytes))
}

var endings = map[string]rows.Status{
	run.KindCompleted: rows.StatusCompleted, run.KindFailed: rows.StatusFailed,
	run.KindCanceled: rows.StatusCanceled, run.KindContinued: rows.StatusContinued,
}

func checkEnd(kind string, c *EndRun) error {
	switch {
	case endings[kind] != c.Status:
		return check.Invalid("status: %s does not go with %d", kind, c.Status)
	case (c.Status == rows.StatusContinued) != (c.Next != nil):
		return check.Invalid("next: goes with what is continued, and that alone")
	case c.Carried > 0 && c.Next == nil:
		return check.Invalid("carried: goes with what is continued")
	}
	if err := checkSignals(c.Signals); err != nil {
		return err
	}
	if c.Next != nil {
		if err := checkNext(*c.Next); err != nil {
			return within("next", err)
		}
	}
	if size := len(c.Outcome.Result) + len(c.Outcome.Failure); size > limits.MaxPayload {
		return check.TooLarge("result and error", size)
	}
	return cmp.Or(check.JSON("result", c.Outcome.Result), check.JSON("error", c.Outcome.Failure))
}

// checkNext validates the request to start a run's successor (continue-as-new). The request needs no id or workflow
// name, because the successor inherits them. CheckStart requires both, so it gets dummy values.
func checkNext(o Start) error {
	if o.Signal != nil {
		return check.Invalid("signal: signals go with the end")
	}
	o.ID, o.Type = []byte("id"), []byte("type")
	return CheckStart(o)
}

// sendings maps the history events that start a run, send a signal or delay an event to the operation that each must
// carry.
var sendings = map[string]uint32{
	run.KindRunStarted: ops.StartRun, run.KindSignalSent: ops.SignalRun, run.KindEventDelayed: ops.AppendLater,
}

func checkAskPermit(c AskPermit) error {
	return cmp.Or(checkSeq(c.Seq), CheckQueue(c.Queue), checkKey(c.Key), checkPriority(c.Priority))
}

// maxUnreadNames limits the signal names in a worker's report of unread signals.
const maxUnreadNames = 100

func checkUnread(o *Advance) error {
	left := o.Unreceived
	for i, n := range o.Unread {
		if i == maxUnreadNames || n.InHistory > left {
			return check.Invalid("unread: has over %d names, or more signals than unreceived", maxUnreadNames)
		}
		if err := checkSignal(&Signal{Name: n.Name}); err != nil {
			return err
		}
		left -= n.InHistory
	}
	return nil
}

func checkUnfinished(list rows.UnfinishedWork) error {
	for i, u := range list {
		if i == unfinished.MaxItems || u.Count == 0 || u.Kind == unfinished.CauseCompensated {
			return check.Invalid("unfinished: has over %d items, a count of 0, or the kind %s", unfinished.MaxItems, unfinished.CauseCompensated)
		}
		if err := event.CheckName("kind of unfinished work", u.Kind); err != nil {
			return err
		}
		if err := event.CheckName("name of unfinished work", u.Name); u.Name != "" && err != nil {
			return err
		}
	}
	return nil
}

func (a AdvanceChecker) checkSending(kind []byte, c Sending) error {
	switch {
	case c.Seq == 0:
		return checkSeq(c.Seq)
	case c.Op != sendings[string(kind)]:
		return check.Invalid("send: operation %d does not go with %s", c.Op, kind)
	case c.Op == ops.StartRun:
		return DecodeAndCheck(c.Body, DecodeStart, CheckStart)
	case c.Op == ops.SignalRun:
		return DecodeAndCheck(c.Body, DecodeSignalRun, CheckSignalRun)
	}
	return a.Delayer.Check(c.Op, c.Body)
}
