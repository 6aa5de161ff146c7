package runwire

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/run"
)

// Decode reads an edri.v1.WorkResponse. The messages do not share memory with b.
func Decode(b []byte) ([]run.Message, error) {
	var messages []run.Message
	var now time.Time
	f := wire.Walk(b)
	for f.Next() {
		if v, ok := f.Varint(2); ok {
			now = timeOf(int64(v))
		}
		item, ok := f.Bytes(1)
		if !ok {
			continue
		}
		m, err := decodeWorkItem(item)
		if err != nil {
			return nil, err
		}
		messages = append(messages, m)
	}
	if len(messages) > 0 {
		messages[0].Now = now
	}
	return messages, f.Err()
}

func decodeWorkItem(b []byte) (m run.Message, err error) {
	known := false
	f := wire.Walk(b)
	for f.Next() {
		known = true
		if body, ok := f.Bytes(1); ok {
			m.Assign, err = decodeAssign(body)
		} else if body, ok := f.Bytes(2); ok {
			m.Entries, err = decodeEntries(body)
		} else if body, ok := f.Bytes(3); ok {
			m.Advanced, err = decodeAdvanced(body)
		} else if body, ok := f.Bytes(4); ok {
			m.Query, err = decodeRunQuery(body)
		} else if number, ok := f.Varint(5); ok {
			m.Drain = &run.Drain{Number: number}
		} else if body, ok := f.Bytes(6); ok {
			m.Revoke, err = decodeRevoke(body)
		} else if body, ok := f.Bytes(7); ok {
			m.GiveBack, err = decodeGiveBack(body)
		} else {
			known = false
		}
		if err != nil {
			return m, err
		}
	}
	if !known && f.Err() == nil {
		return m, event.Errorf(event.CodeUnavailable, "the leader says what this client does not know")
	}
	return m, f.Err()
}

func timeOf(nanoseconds int64) time.Time {
	if nanoseconds == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanoseconds).UTC()
}

func decodeGiveBack(b []byte) (*run.GiveBack, error) {
	var m edriv1.GiveBackRuns // this message is rare, so the slower generated decoder is enough
	if err := proto.Unmarshal(b, &m); err != nil {
		return nil, err
	}
	g := &run.GiveBack{Most: int(m.Most)}
	for _, of := range m.Workflows {
		g.Workflows = append(g.Workflows, run.Workflow{Type: of.Type, Version: of.Version})
	}
	return g, nil
}

func decodeAssign(b []byte) (*run.Assign, error) {
	a := new(run.Assign)
	f := wire.Walk(b)
	for f.Next() {
		var err error
		if body, ok := f.Bytes(1); ok {
			a.Run, err = decodeRunState(body)
		} else if body, ok := f.Bytes(2); ok {
			a.Entries, err = appendEntry(a.Entries, body)
		} else if body, ok := f.Bytes(3); ok {
			var r event.Recorded
			r, err = DecodeRecorded(body)
			a.Events = append(a.Events, r)
		}
		if err != nil {
			return nil, err
		}
	}
	return a, f.Err()
}

func decodeRunState(b []byte) (r run.Run, err error) {
	f := wire.Walk(b)
	for f.Next() {
		if v, ok := f.Bytes(1); ok {
			r.ID = string(v)
		} else if v, ok := f.Varint(2); ok {
			r.Number = v
		} else if v, ok := f.Bytes(3); ok {
			r.Type = string(v)
		} else if v, ok := f.Varint(4); ok {
			r.Version = uint32(v)
		} else if v, ok := f.Varint(5); ok {
			r.Advance = v
		} else if v, ok := f.Varint(6); ok {
			r.Entry = v
		} else if v, ok := f.Bytes(7); ok {
			part, err := decodeRange(v)
			if err != nil {
				return r, err
			}
			r.History = append(r.History, part)
		} else if v, ok := f.Varint(8); ok {
			r.Ended = v != 0
		} else if v, ok := f.Bytes(9); ok {
			r.Correlation = string(v)
		} else if v, ok := f.Varint(10); ok {
			r.Feature = uint32(v)
		} else if v, ok := f.Varint(11); ok {
			r.Rules = uint32(v)
		}
	}
	return r, f.Err()
}

func decodeRange(b []byte) (r run.Range, err error) {
	f := wire.Walk(b)
	for f.Next() {
		if v, ok := f.Varint(1); ok {
			r.From = event.Revision(v)
		} else if v, ok := f.Varint(2); ok {
			r.To = event.Revision(v)
		} else if v, ok := f.Varint(3); ok {
			r.Since = event.Position(v)
		}
	}
	return r, f.Err()
}

func appendEntry(list []run.Entry, b []byte) ([]run.Entry, error) {
	var e run.Entry
	f := wire.Walk(b)
	for f.Next() {
		if v, ok := f.Varint(1); ok {
			e.Number = v
		} else if v, ok := f.Bytes(2); ok {
			e.Kind = string(v)
		} else if v, ok := f.Varint(3); ok {
			e.Time = timeOf(int64(v))
		} else if v, ok := f.Bytes(4); ok {
			e.Data = append([]byte(nil), v...)
		}
	}
	return append(list, e), f.Err()
}

func decodeEntries(b []byte) (*run.Entries, error) {
	e := new(run.Entries)
	f := wire.Walk(b)
	for f.Next() {
		if v, ok := f.Varint(1); ok {
			e.Number = v
		} else if v, ok := f.Bytes(2); ok {
			var err error
			if e.Entries, err = appendEntry(e.Entries, v); err != nil {
				return nil, err
			}
		} else if v, ok := f.Varint(3); ok {
			e.All = v != 0
		}
	}
	return e, f.Err()
}

func decodeAdvanced(b []byte) (*run.Advanced, error) {
	a := new(run.Advanced)
	f := wire.Walk(b)
	for f.Next() {
		if v, ok := f.Varint(1); ok {
			a.Number = v
		} else if v, ok := f.Varint(2); ok {
			a.Advance = v
		} else if v, ok := f.Bytes(3); ok {
			var err error
			if a.Err, err = errorwire.Decode(v); err != nil {
				return nil, err
			}
		} else if v, ok := f.Varint(4); ok {
			a.Revision = event.Revision(v)
		}
	}
	return a, f.Err()
}

func decodeRunQuery(b []byte) (*run.Query, error) {
	q := new(run.Query)
	f := wire.Walk(b)
	for f.Next() {
		if v, ok := f.Varint(1); ok {
			q.ID = v
		} else if v, ok := f.Bytes(2); ok {
			var err error
			if q.Run, err = decodeRunState(v); err != nil {
				return nil, err
			}
		} else if v, ok := f.Bytes(3); ok {
			q.Name = string(v)
		} else if v, ok := f.Bytes(4); ok {
			q.Input = append([]byte(nil), v...)
		} else if v, ok := f.Bytes(5); ok {
			var err error
			if q.Entries, err = appendEntry(q.Entries, v); err != nil {
				return nil, err
			}
		}
	}
	return q, f.Err()
}

func decodeRevoke(b []byte) (*run.Revoke, error) {
	r := new(run.Revoke)
	f := wire.Walk(b)
	for f.Next() {
		if v, ok := f.Varint(1); ok {
			r.Number = v
		} else if v, ok := f.Bytes(2); ok {
			r.Reason = string(v)
		}
	}
	return r, f.Err()
}
