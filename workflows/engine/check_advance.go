package engine

import (
	"cmp"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
)

// kinds are those of the records that workers make.
var kinds = map[string]doing{
	workflows.KindStepStarted: doNothing, workflows.KindStepHeartbeat: doNothing, workflows.KindStepCompleted: doNothing, workflows.KindStepFailed: doSetTimer,
	workflows.KindTimerSet: doSetTimer, workflows.KindTimerCanceled: doCancelTimer,
	workflows.KindRequestSent: doSendRequest, workflows.KindRequestDropped: doDropRequest,
	workflows.KindEventAwaited: doAwaitEvent, workflows.KindEventDropped: doDropEvent,
	workflows.KindChildStarted: doStartChild, workflows.KindChildCanceled: doCancelChild,
	workflows.KindUpdateCompleted: doFinishUpdate, workflows.KindVersionMarked: doNothing, workflows.KindCalled: doNothing,
	workflows.KindPermitAsked: doAskPermit, workflows.KindPermitDropped: doDropPermit,
	workflows.KindRunStarted: doSend, workflows.KindSignalSent: doSend, workflows.KindEventDelayed: doSend,
	workflows.KindAttributesSet: doSetAttributes, workflows.KindIDsRecorded: doNothing, workflows.KindInputChanged: doNothing,
	workflows.KindCompleted: doEnd, workflows.KindFailed: doEnd, workflows.KindCanceled: doEnd, workflows.KindContinued: doEnd,
}

// advanceChecker checks advances. Unlike other checks, these depend on a node's settings.
type advanceChecker struct {
	limits  *event.Limits
	delayer *core.StateMachine // checks the events that a run appends later
}

func (a advanceChecker) checkAdvance(o advanceOp) error {
	switch {
	case o.advance == 0:
		return invalid("advance: is missing")
	case o.unreceived > 1<<32 || o.unreceivedBytes > 1<<48:
		return invalid("unreceived: no history has %d signals of %d bytes", o.unreceived, o.unreceivedBytes)
	case o.rules > replayrules.Current && o.rules != replayrules.HashedIDs || o.rules != 0 && o.advance != 1:
		return invalid("rules: %d are not known, or do not come with the first advance", o.rules)
	case o.version != 0 && o.rules == 0:
		return invalid("version: comes with rules")
	}
	if err := cmp.Or(checkUnread(&o), checkUnfinished(o.unfinished)); err != nil {
		return err
	}
	for i := range o.records {
		if err := a.checkRecord(&o.records[i]); err != nil {
			return within(fmt.Sprintf("record %d", i), err)
		}
	}
	if o.block != nil {
		if err := cmp.Or(checkNote("block", o.block.reason), checkJSON("block", o.block.details)); err != nil {
			return err
		}
		if size := 2*len(o.block.reason) + len(o.block.details); size > maxPayload {
			return event.TooLarge("block in bytes", int64(size), maxPayload)
		}
	}
	if len(o.signals) > maxAwaited {
		return event.TooLarge("number of signals that are awaited", int64(len(o.signals)), maxAwaited)
	}
	for _, name := range o.signals {
		if err := event.CheckName("signal that is awaited", name); err != nil {
			return err
		}
	}
	return cmp.Or(checkTarget(o.target), checkSignals(o.carry))
}

func (a advanceChecker) checkRecord(r *record) error {
	if len(r.calls) > 0 && !ids.ValidCalls(string(r.calls)) {
		return invalid("call_ids: is no list of SEQ:HASH:NAME:INPUT within %d bytes", ids.MaxRecordedBytes)
	}
	if r.entry != 0 {
		if len(r.kind) > 0 || len(r.data) > 0 || r.do != doNothing {
			return invalid("an entry says by itself what it is")
		}
		return checkJSON("reject", r.reject)
	}
	does, ok := kinds[string(r.kind)]
	switch {
	case !ok:
		return invalid("kind: workers record no %q", r.kind)
	case r.do != does && (r.do != doNothing || does != doSetTimer || string(r.kind) != workflows.KindStepFailed):
		return invalid("kind: %s does not go with %d", r.kind, r.do)
	case r.time <= 0:
		return invalid("time: is missing")
	case len(r.data) > event.MaxDataBytes:
		return event.TooLarge("data in bytes", int64(len(r.data)), event.MaxDataBytes)
	}
	if err := checkText("data", r.data); err != nil {
		return err
	}
	return a.checkCommand(r)
}

func (a advanceChecker) checkCommand(r *record) error {
	switch r.do {
	case doCancelTimer, doDropRequest, doDropEvent, doDropPermit:
		if r.seq == 0 {
			return invalid("sequence numbers begin at 1")
		}
	case doSetTimer:
		return check(r.command, decodeSetTimer, func(c setTimer) error { return cmp.Or(checkSeq(c.seq), checkDuration("after", c.after)) })
	case doSendRequest:
		return check(r.command, decodeSendRequest, a.checkRequest)
	case doAwaitEvent:
		return check(r.command, decodeAwaitEvent, checkAwait)
	case doStartChild:
		return check(r.command, decodeStartChild, func(c startChild) error {
			if c.onClose > closeAbandon {
				return invalid("on_close: there is no %d", c.onClose)
			}
			return cmp.Or(checkSeq(c.seq), checkStart(c.start))
		})
	case doCancelChild:
		return check(r.command, decodeCancelChild, func(c cancelChild) error { return cmp.Or(checkSeq(c.seq), checkNote("reason", c.reason)) })
	case doFinishUpdate:
		return check(r.command, decodeFinishUpdate, func(c finishUpdate) error {
			return cmp.Or(event.CheckName("id", c.id), checkJSON("result", c.result), checkJSON("error", c.failure))
		})
	case doAskPermit:
		return check(r.command, decodeAskPermit, checkAskPermit)
	case doSend:
		return check(r.command, decodeSending, func(c sending) error { return a.checkSending(r.kind, c) })
	case doSetAttributes:
		return checkAttributes(r.command)
	case doEnd:
		return check(r.command, decodeEnd, func(c endRun) error { return checkEnd(string(r.kind), &c) })
	}
	return nil
}

func checkSeq(seq uint64) error {
	if seq == 0 {
		return invalid("seq: sequence numbers begin at 1")
	}
	return nil
}

func (a advanceChecker) checkRequest(c sendRequest) error {
	h, err := event.CheckEncoded(c.event, a.limits.EventData)
	if err != nil {
		return err
	}
	if string(h.Kind) != event.KindRequest {
		return invalid("event: is no request")
	}
	stream := c.stream
	if len(stream) == 0 {
		stream = h.DefaultStream()
	}
	if c.timeout < 1e6 || c.timeout > 30*24*3600*1e9 {
		return invalid("timeout: %d ns is not within 1 ms and 30 days", c.timeout)
	}
	return cmp.Or(checkSeq(c.seq), event.CheckStream("stream", stream), event.CheckUnreserved(stream, h.Type))
}

func checkAwait(c awaitEvent) error {
	if size := len(c.filter) + len(c.match); size > maxWaited {
		return event.TooLarge("filter and match in bytes", int64(size), maxWaited)
	}
	if len(c.filter) > 0 {
		if _, err := event.ParseFilter(c.filter); err != nil {
			return err
		}
	}
	if !noMatch(c.match) {
		if err := cmp.Or(checkText("match", c.match), checkMembers("match", c.match)); err != nil {
			return err
		}
	}
	match, _, _, err := parseMatch(c.match)
	if err != nil {
		return err
	}
	for name, want := range match {
		if err := cmp.Or(event.CheckName("match", name), event.CheckText("match", want, event.MaxNameBytes)); err != nil {
			return err
		}
	}
	return cmp.Or(checkSeq(c.seq), event.CheckName("type", c.typ), event.CheckText("stream_prefix", c.prefix, event.MaxStreamBytes))
}

var endings = map[string]status{
	workflows.KindCompleted: statusCompleted, workflows.KindFailed: statusFailed,
	workflows.KindCanceled: statusCanceled, workflows.KindContinued: statusContinued,
}

func checkEnd(kind string, c *endRun) error {
	switch {
	case endings[kind] != c.status:
		return invalid("status: %s does not go with %d", kind, c.status)
	case (c.status == statusContinued) != (c.next != nil):
		return invalid("next: goes with what is continued, and that alone")
	case c.carried > 0 && c.next == nil:
		return invalid("carried: goes with what is continued")
	}
	if err := checkSignals(c.signals); err != nil {
		return err
	}
	if c.next != nil {
		if err := checkNext(*c.next); err != nil {
			return within("next", err)
		}
	}
	if size := len(c.outcome.result) + len(c.outcome.failure); size > maxPayload {
		return event.TooLarge("result and error in bytes", int64(size), maxPayload)
	}
	return cmp.Or(checkJSON("result", c.outcome.result), checkJSON("error", c.outcome.failure))
}

// checkNext checks how a run goes on, as the start that it is. Id and type are the run's.
func checkNext(o startOp) error {
	if o.signal != nil {
		return invalid("signal: signals go with the end")
	}
	o.id, o.typ = []byte("id"), []byte("type")
	return checkStart(o)
}
