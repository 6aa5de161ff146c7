package runwire

import (
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/run"
	intwire "github.com/edri-io/edri/internal/format/wire"
)

// maxFrame limits the bytes in a frame to a worker. A larger message gets a frame of its own. The worker
// can still read it, because a message is never larger than one event plus a run's first event.
const maxFrame = 1 << 20

// Frames encodes messages into frames, and calls the send callback for each frame. The first frame has the
// cluster's time. Frames encodes into the given buffer, and returns that buffer for reuse. The callback must not
// keep a frame.
func Frames(spare []byte, messages []run.Message, now int64, send func(frame []byte) error) ([]byte, error) {
	frame := intwire.AppendUint(spare[:0], 2, uint64(now))
	var item []byte
	for i := range messages {
		for rest := &messages[i]; rest != nil; {
			var m run.Message
			m, rest = splitEntries(rest)
			item = appendItem(item[:0], &m)
			if len(frame) > 0 && len(frame)+len(item) > maxFrame {
				if err := send(frame); err != nil {
					return nil, err
				}
				frame = frame[:0]
			}
			frame = append(frame, item...)
		}
	}
	return frame, send(frame)
}

// splitEntries splits a message whose entries (inputs for a run) do not fit into one frame, because a worker limits
// the size of the frames that it reads. The second result has the remaining entries, and is nil if all entries fit.
func splitEntries(m *run.Message) (first run.Message, rest *run.Message) {
	first = *m
	var number uint64
	var entries []run.Entry
	switch {
	case m.Assign != nil:
		number, entries = m.Assign.Run.Number, m.Assign.Entries
	case m.Entries != nil:
		number, entries = m.Entries.Number, m.Entries.Entries
	}
	n := 0
	for bytes := 0; n < len(entries) && (n == 0 || bytes+len(entries[n].Data) <= maxFrame); n++ {
		bytes += len(entries[n].Data)
	}
	if n == len(entries) {
		return first, nil
	}
	if m.Assign != nil {
		some := *m.Assign
		some.Entries = entries[:n]
		first.Assign = &some
	} else {
		first.Entries = &run.Entries{Number: number, Entries: entries[:n]}
	}
	all := m.Entries != nil && m.Entries.All // only the last part has the flag All
	return first, &run.Message{Entries: &run.Entries{Number: number, Entries: entries[n:], All: all}}
}

// appendItem appends a message as WorkResponse.items.
func appendItem(dst []byte, m *run.Message) []byte {
	var item []byte
	var space [3][1 << 10]byte // for the frequent messages
	switch {
	case m.Assign != nil:
		body := intwire.AppendMessage(space[0][:0], 1, appendRunState(space[1][:0], &m.Assign.Run))
		body = appendRunEntries(body, m.Assign.Entries, 2)
		for i := range m.Assign.Events {
			e := &m.Assign.Events[i]
			body = intwire.AppendMessage(body, 3, wire.AppendRecorded(space[1][:0], uint64(e.Position), uint64(e.Revision), e.Stream,
				e.Stamp.UnixNano(), event.AppendEvent(space[2][:0], &e.Event), wire.Traces(e.Actor, uint64(e.Cause))))
		}
		item = intwire.AppendMessage(space[1][:0], 1, body)
	case m.Entries != nil:
		body := intwire.AppendUint(nil, 1, m.Entries.Number)
		item = intwire.AppendMessage(nil, 2, intwire.AppendBool(appendRunEntries(body, m.Entries.Entries, 2), 3, m.Entries.All))
	case m.Advanced != nil:
		body := intwire.AppendUint(intwire.AppendUint(space[0][:0], 1, m.Advanced.Number), 2, m.Advanced.Advance)
		if m.Advanced.Err != nil {
			body = intwire.AppendMessage(body, 3, errorwire.Append(nil, m.Advanced.Err))
		}
		body = intwire.AppendUint(body, 4, uint64(m.Advanced.Revision))
		item = intwire.AppendMessage(space[1][:0], 3, body)
	case m.Query != nil:
		body := intwire.AppendMessage(intwire.AppendUint(nil, 1, m.Query.ID), 2, appendRunState(nil, &m.Query.Run))
		body = intwire.AppendBytes(intwire.AppendBytes(body, 3, m.Query.Name), 4, m.Query.Input)
		item = intwire.AppendMessage(nil, 4, appendRunEntries(body, m.Query.Entries, 5))
	case m.Drain != nil:
		item = intwire.AppendUint(nil, 5, m.Drain.Number)
	case m.Revoke != nil:
		item = intwire.AppendMessage(nil, 6, intwire.AppendBytes(intwire.AppendUint(nil, 1, m.Revoke.Number), 2, m.Revoke.Reason))
	case m.GiveBack != nil:
		body := intwire.AppendUint(nil, 1, uint64(m.GiveBack.Most))
		for _, of := range m.GiveBack.Workflows {
			body = intwire.AppendMessage(body, 2, intwire.AppendUint(intwire.AppendBytes(nil, 1, of.Type), 2, uint64(of.Version)))
		}
		item = intwire.AppendMessage(nil, 7, body)
	default:
		return dst // the frame itself answers a keep-alive message
	}
	return intwire.AppendMessage(dst, 1, item)
}

func appendRunState(dst []byte, r *run.Run) []byte {
	dst = intwire.AppendBytes(dst, 1, r.ID)
	dst = intwire.AppendUint(dst, 2, r.Number)
	dst = intwire.AppendBytes(dst, 3, r.Type)
	dst = intwire.AppendUint(dst, 4, uint64(r.Version))
	dst = intwire.AppendUint(dst, 5, r.Advance)
	dst = intwire.AppendUint(dst, 6, r.Entry)
	for _, h := range r.History {
		part := intwire.AppendUint(intwire.AppendUint(nil, 1, uint64(h.From)), 2, uint64(h.To))
		dst = intwire.AppendMessage(dst, 7, intwire.AppendUint(part, 3, uint64(h.Since)))
	}
	dst = intwire.AppendBytes(intwire.AppendBool(dst, 8, r.Ended), 9, r.Correlation)
	return intwire.AppendUint(intwire.AppendUint(dst, 10, uint64(r.Feature)), 11, uint64(r.Rules))
}

// appendRunEntries encodes a run's inbox entries as a repeated protobuf field with the given number.
func appendRunEntries(dst []byte, list []run.Entry, field uint32) []byte {
	for i := range list {
		e := &list[i]
		b := intwire.AppendBytes(intwire.AppendUint(nil, 1, e.Number), 2, e.Kind)
		b = intwire.AppendUint(b, 3, uint64(e.Time.UnixNano()))
		dst = intwire.AppendMessage(dst, field, intwire.AppendBytes(b, 4, e.Data))
	}
	return dst
}
