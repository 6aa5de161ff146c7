package runwire

import (
	"encoding/json"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

func advanceMessage(a *run.Advance) (*edriv1.AdvanceRun, error) {
	m := &edriv1.AdvanceRun{Id: a.Run, Number: a.Number, Advance: a.Advance, Nonce: a.Nonce, Busy: a.Busy,
		CarryFrom: uint64(a.CarryFrom), Unreceived: uint64(a.Unreceived), UnreceivedBytes: uint64(a.UnreceivedBytes),
		AwaitedSignals: a.Signals, Rules: a.Rules, Version: a.Version, Strict: a.Strict, Traceparent: a.TraceParent, Tracestate: a.TraceState,
		GracePeriod: int64(a.GracePeriod), Records: make([]*edriv1.RunRecord, len(a.Records))}
	if a.Block != nil {
		m.Block = &edriv1.RunBlock{Reason: a.Block.Reason, Details: string(a.Block.Details)}
	}
	for _, c := range a.Unread {
		m.Unread = append(m.Unread, &edriv1.UnreadSignals{Name: c.Name, Count: uint64(c.Count)})
	}
	for _, u := range a.Unfinished {
		m.Unfinished = append(m.Unfinished, &edriv1.UnfinishedWork{Kind: u.Kind, Name: u.Name, Count: u.Count})
	}
	for i := range a.Carry {
		m.Carry = append(m.Carry, SignalMessage(&a.Carry[i]))
	}
	for i := range a.Records {
		var err error
		if m.Records[i], err = recordMessage(&a.Records[i]); err != nil {
			return nil, err
		}
		if end := m.Records[i].GetEnd(); end != nil {
			end.Expected = a.ExpectedError
		}
	}
	return m, nil
}

func recordMessage(r *run.Record) (*edriv1.RunRecord, error) {
	m := &edriv1.RunRecord{Entry: r.Entry, CallIds: r.CallIDs}
	var err error
	if r.Entry != 0 {
		m.Reject, err = ErrorText(r.Reject)
		return m, err
	}
	m.Kind, m.Time, m.Data = r.Kind, r.Time.UnixNano(), string(r.Data)
	return m, setCommand(m, r.Do)
}

func setCommand(m *edriv1.RunRecord, command run.Command) (err error) {
	switch c := command.(type) {
	case nil:
	case run.SetTimer:
		m.Do = &edriv1.RunRecord_SetTimer{SetTimer: &edriv1.SetRunTimer{Seq: c.Seq, After: int64(c.After)}}
	case run.CancelTimer:
		m.Do = &edriv1.RunRecord_CancelTimer{CancelTimer: c.Seq}
	case run.SendRequest:
		var e *edriv1.CloudEvent
		if e, err = eventMessage(&c.Event); err == nil {
			m.Do = &edriv1.RunRecord_SendRequest{SendRequest: &edriv1.SendRunRequest{Seq: c.Seq, Stream: c.Stream, Event: e, Timeout: int64(c.Timeout), Call: c.Call}}
		}
	case run.DropRequest:
		m.Do = &edriv1.RunRecord_DropRequest{DropRequest: c.Seq}
	case run.AwaitEvent:
		m.Do, err = awaitMessage(&c)
	case run.DropEvent:
		m.Do = &edriv1.RunRecord_DropEvent{DropEvent: c.Seq}
	case run.StartChild:
		m.Do, err = childMessage(&c)
	case run.CancelChild:
		m.Do = &edriv1.RunRecord_CancelChild{CancelChild: &edriv1.CancelChildRun{Seq: c.Seq, Reason: c.Reason}}
	case run.FinishUpdate:
		f := &edriv1.FinishUpdate{Id: c.ID, Result: string(c.Result)}
		f.Error, err = ErrorText(c.Err)
		m.Do = &edriv1.RunRecord_FinishUpdate{FinishUpdate: f}
	case run.SetAttributes:
		var b []byte
		b, err = json.Marshal(c.Attributes)
		m.Do = &edriv1.RunRecord_SetAttributes{SetAttributes: string(b)}
	case run.AskPermit:
		m.Do = &edriv1.RunRecord_AskPermit{AskPermit: &edriv1.AskPermit{Seq: c.Seq, Queue: declaredQueue(c.Queue), Key: c.Key, Priority: uint32(c.Priority)}}
	case run.DropPermit:
		m.Do = &edriv1.RunRecord_DropPermit{DropPermit: c.Seq}
	case run.Send:
		m.Do, err = sendMessage(&c)
	case run.End:
		m.Do, err = endMessage(&c)
	default:
		err = fmt.Errorf("a record does %T", command)
	}
	return err
}

func eventMessage(e *event.Event) (*edriv1.CloudEvent, error) {
	b, err := event.AppendValid(nil, e)
	if err != nil {
		return nil, err
	}
	m := new(edriv1.CloudEvent)
	return m, proto.Unmarshal(b, m)
}

func awaitMessage(c *run.AwaitEvent) (*edriv1.RunRecord_AwaitEvent, error) {
	a := &edriv1.AwaitRunEvent{Seq: c.Seq, Type: c.Type, StreamPrefix: c.StreamPrefix, After: uint64(c.After)}
	if c.Filter != nil && !c.Filter.IsZero() {
		b, err := json.Marshal(c.Filter)
		if err != nil {
			return nil, err
		}
		a.Filter = string(b)
	}
	if len(c.Match) > 0 {
		b, err := json.Marshal(c.Match)
		if err != nil {
			return nil, err
		}
		a.Match = string(b)
	}
	return &edriv1.RunRecord_AwaitEvent{AwaitEvent: a}, nil
}

var closePolicies = map[run.ClosePolicy]edriv1.StartChildRun_OnClose{
	"": edriv1.StartChildRun_TERMINATE, run.CloseTerminate: edriv1.StartChildRun_TERMINATE,
	run.CloseCancel: edriv1.StartChildRun_CANCEL, run.CloseAbandon: edriv1.StartChildRun_ABANDON,
	run.CloseDefault: edriv1.StartChildRun_DEFAULT,
}

func childMessage(c *run.StartChild) (*edriv1.RunRecord_StartChild, error) {
	onClose, ok := closePolicies[c.OnClose]
	if !ok {
		return nil, event.Errorf(event.CodeInvalid, "on close: there is no policy %q", c.OnClose)
	}
	start, err := StartMessage(c.Start)
	return &edriv1.RunRecord_StartChild{StartChild: &edriv1.StartChildRun{Seq: c.Seq, Start: start, OnClose: onClose, WaitForId: c.WaitForID}}, err
}

func endMessage(c *run.End) (*edriv1.RunRecord_End, error) {
	m := &edriv1.EndRun{Status: StatusMessage(c.Status), Result: string(c.Result), Insist: c.Insist, Carried: uint64(c.Carried)}
	var err error
	if m.Error, err = ErrorText(c.Err); err != nil {
		return nil, err
	}
	if c.Next != nil {
		if m.Next, err = StartMessage(*c.Next); err != nil {
			return nil, err
		}
	}
	for i := range c.Signals {
		m.Signals = append(m.Signals, SignalMessage(&c.Signals[i]))
	}
	return &edriv1.RunRecord_End{End: m}, nil
}

func sendMessage(c *run.Send) (*edriv1.RunRecord_Send, error) {
	m := &edriv1.RunSend{Seq: c.Seq}
	switch {
	case c.Start != nil:
		start, err := startMessage(*c.Start)
		if err != nil {
			return nil, err
		}
		m.Op = &edriv1.RunSend_StartRun{StartRun: start}
	case c.Later != nil:
		later, err := laterMessage(c.Later)
		if err != nil {
			return nil, err
		}
		m.Op = &edriv1.RunSend_AppendLater{AppendLater: &edriv1.RunSend_Later{Stream: later.Stream, Event: later.Event, At: later.At}}
	default:
		m.Op = &edriv1.RunSend_SignalRun{SignalRun: &edriv1.SignalRun{Id: c.Run, Signal: SignalMessage(c.Signal)}}
	}
	return &edriv1.RunRecord_Send{Send: m}, nil
}
