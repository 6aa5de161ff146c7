package cron

import (
	"errors"
	"maps"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router"
)

// template has the parts of a fire's event.
type template struct {
	stream []byte
	event  []byte // a CloudEvent without id and time
}

// appendAction appends an event. It is an edri.v1.AppendAction.
type appendAction struct{ template }

var _ action = (*appendAction)(nil)

func (a *appendAction) kind() actionKind { return actionAppend }

func (a *appendAction) rights(*Machine, *core.View) []core.Right { return a.template.rights() }

func (a *appendAction) changes() int { return 1 }

func (a *appendAction) decode(body []byte) error {
	f := wire.Walk(body)
	for f.Next() {
		a.take(&f)
	}
	return f.Err()
}

func (a *appendAction) check(*Machine) error {
	return a.template.check(event.KindNotification, nil)
}

func (a *appendAction) do(_ *Machine, tx *core.Tx, s *schedule, f fire) (done, error) {
	encoded, err := a.eventOf(string(s.name), f, nil)
	if err != nil {
		return done{}, err
	}
	position, _, err := tx.Append(string(a.stream), event.ExpectAny, encoded)
	return done{position: position}, err
}

// requestAction sends a request. It is an edri.v1.RequestAction.
type requestAction struct {
	template
	timeout int64
}

var _ lasting = (*requestAction)(nil)

// isRequest are the attributes that make an event a request.
var isRequest = map[string]event.Value{event.AttrKind: event.String(event.KindRequest)}

func (a *requestAction) kind() actionKind { return actionRequest }

func (a *requestAction) rights(*Machine, *core.View) []core.Right { return a.template.rights() }

func (a *requestAction) changes() int { return 1 }

func (a *requestAction) decode(body []byte) error {
	f := wire.Walk(body)
	for f.Next() {
		if f.Number == 3 {
			f.SetInt64(&a.timeout)
		} else {
			a.take(&f)
		}
	}
	if a.timeout == 0 {
		a.timeout = int64(defaultTimeout)
	}
	return f.Err()
}

func (a *requestAction) check(*Machine) error {
	if t := time.Duration(a.timeout); t < minTimeout || t > maxTimeout {
		return invalid("action: timeout %v is not within %v and %v", t, minTimeout, maxTimeout)
	}
	return a.template.check(event.KindRequest, isRequest)
}

func (a *requestAction) do(m *Machine, tx *core.Tx, s *schedule, f fire) (done, error) {
	encoded, err := a.eventOf(string(s.name), f, isRequest)
	if err != nil {
		return done{}, err
	}
	position, err := m.requests.SendIn(tx, a.stream, encoded, time.Duration(a.timeout))
	if err == nil {
		err = m.nameRequest(tx, f, position)
	}
	return done{position: position, number: uint64(position)}, err
}

func (a *requestAction) cancel(m *Machine, tx *core.Tx, number uint64) (over bool, err error) {
	return true, m.requests.CancelIn(tx, event.Position(number))
}

// RequestEnded implements router.Ender.
func (m *Machine) RequestEnded(tx *core.Tx, request event.Position, end router.RequestEnd) error {
	r := run{actionRequest, uint64(request)}
	if tx.Feature() >= feature.UnansweredFires {
		if err := markUnanswered(tx, r, end.Response == 0); err != nil {
			return err
		}
	}
	return m.ended(tx, r)
}

// markUnanswered stores whether a schedule's request has expired without a response. The leader makes that an alarm.
func markUnanswered(tx *core.Tx, request run, unanswered bool) error {
	o, found, err := ownerOf(tx, request)
	if err != nil || !found {
		return err
	}
	s, found, err := load(tx, o.incarnation)
	if err != nil || !found {
		return err
	}
	if unanswered {
		tx.Note(unansweredAlarm(string(s.name), s.incarnation))
	}
	if s.unanswered != unanswered {
		s.unanswered = unanswered
		s.put(tx)
	}
	return nil
}

// take takes the current field of the action's message.
func (t *template) take(f *wire.Fields) {
	switch f.Number {
	case 1:
		f.SetBytes(&t.stream)
	case 2:
		f.SetBytes(&t.event)
	default:
		f.Unknown()
	}
}

// check checks the template as an event of a kind, which the attributes give it.
func (t *template) check(kind string, attributes map[string]event.Value) error {
	switch {
	case len(t.event) == 0:
		return invalid("action: has no event")
	case len(t.event) > maxActionBytes:
		return event.TooLarge("action: its event in bytes", int64(len(t.event)), maxActionBytes)
	}
	e, err := t.parse()
	if err != nil {
		return err
	}
	if !e.Time.IsZero() {
		return invalid("action: its event has a time; each fire gives it its own")
	}
	if given, ok := e.Extensions[event.AttrKind]; ok && given.String() != kind {
		return invalid("action: %s %q: must be %s", event.AttrKind, given.String(), kind)
	}
	encoded, err := t.eventOf("any", fire{incarnation: 1, kind: kindScheduled, nominal: maxTime}, attributes)
	if err != nil {
		return err
	}
	h, err := event.CheckEncoded(encoded, maxActionBytes)
	if err != nil {
		return err
	}
	stream := t.stream
	if len(stream) == 0 {
		stream = h.DefaultStream()
	}
	if err := event.CheckStream("stream", stream); err != nil {
		return err
	}
	if reserved, ok := errors.AsType[*event.Error](event.CheckUnreserved(stream, h.Type)); ok {
		return invalid("action: %s", reserved.Message)
	}
	return nil
}

// Fields of io.cloudevents.v1.CloudEvent.
const (
	fieldID     protowire.Number = 1
	fieldSource protowire.Number = 2
)

// rights are those to append the events that it makes.
func (t *template) rights() []core.Right {
	encoded, err := t.eventOf("", fire{}, nil)
	if err != nil {
		return nil // refused by check
	}
	return core.Appends(t.stream, encoded)
}

// parse returns the template's event, with an id that is none and its source.
func (t *template) parse() (event.Event, error) {
	var given uint64 // bit n: field n
	for b := t.event; len(b) > 0; {
		number, _, n := protowire.ConsumeField(b)
		if n < 0 {
			return event.Event{}, invalid("action: its event is no protobuf message")
		}
		given |= 1 << min(number, 63)
		b = b[n:]
	}
	if given&(1<<fieldID) != 0 {
		return event.Event{}, invalid("action: its event has an id; each fire gives it its own")
	}
	whole := protowire.AppendString(protowire.AppendTag(nil, fieldID, protowire.BytesType), "none")
	if given&(1<<fieldSource) == 0 {
		whole = protowire.AppendString(protowire.AppendTag(whole, fieldSource, protowire.BytesType), defaultSource)
	}
	return event.DecodeEvent(append(whole, t.event...))
}

// eventOf returns the encoded event of a fire, with more attributes.
func (t *template) eventOf(name string, f fire, attributes map[string]event.Value) ([]byte, error) {
	e, err := t.parse()
	if err != nil {
		return nil, err
	}
	e.ID, e.Time = f.id(), time.Unix(0, f.nominal).UTC()
	if e.Extensions == nil {
		e.Extensions = map[string]event.Value{}
	}
	e.Extensions[AttrSchedule] = event.String(name)
	maps.Copy(e.Extensions, attributes)
	return event.AppendEvent(nil, &e), nil
}
