package tunnels

import (
	"crypto/sha256"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/schema"
)

const frameSource = "/edri/tunnels"

// frameTypes maps each kind of tunnel message to the type of the event that stores it.
var frameTypes = [...]string{
	schema.MessageBytes: "edri.tunnel.message",
	schema.MessageText:  "edri.tunnel.message",
	schema.MessageJSON:  "edri.tunnel.message",
	schema.MessageFile:  "edri.tunnel.file",
	frames.KindClose:    "edri.tunnel.closed",
	frames.KindRestart:  "edri.tunnel.restarted",
}

// write executes the operation write_tunnel, which commits the messages, progress or outcome of a tunnel's caller or
// handler.
func (m *machine) write(tx *core.Tx, w frames.Write) ([]byte, error) {
	t, err := rows(tx.Get).tunnel(w.Tunnel)
	if err != nil {
		return nil, err
	}
	side := sideOf(w.Handler)
	s := &t.sides[side]
	switch refusal := t.checkTicket(side, w.Ticket, tx.Epoch()); {
	case w.KeyHash != nil && string(w.KeyHash) != t.keyHash:
		return nil, errNoKey
	case w.KeyHash != nil && len(w.Frames) > 0 && w.Frames[len(w.Frames)-1].Number <= s.written.Frames:
		return nil, nil // A repeated write succeeds, even after the tunnel has ended.
	case w.KeyHash != nil:
	case refusal != nil:
		return nil, refusal
	case w.Batch <= s.batch:
		return nil, event.Errorf(event.CodeAlreadyAcked, "batch %d of tunnel %d was executed before", w.Batch, t.ID)
	default:
		s.batch = w.Batch
	}
	if t.State == stateEnded {
		return nil, hasEnded(t)
	}
	if w.Handler {
		tx.Settles(t.ID)
	}
	if w.Handler && t.Kept && w.Verb == 0 && w.Reason != "" && tx.Feature() >= feature.NamedTunnelCommits {
		if err := m.useName(tx, t, w.Reason); err != nil {
			return nil, err
		}
	}
	if err := appendFrames(tx, t, side, w.Frames); err != nil {
		return nil, err
	}
	in, out := t.Written()
	if t.Mark = t.Mark.Max(w.Mark); t.Mark.Read > in.Frames || t.Mark.Frames > out.Frames || t.Mark.Bytes > out.Bytes {
		return nil, event.Errorf(event.CodeInvalid, "the mark is beyond the frames of tunnel %d", t.ID)
	}
	return nil, m.finish(tx, t, w.Ending)
}

// useName stores the name of a handler's commit, and fails if it is stored already. The name has its own timer, because
// a tunnel can have too many names to delete in one step.
func (m *machine) useName(tx *core.Tx, t *Tunnel, name string) error {
	sum := sha256.Sum256([]byte(name))
	key := append(idKey(kindCommit, t.ID), sum[:16]...)
	row, err := tx.Get(key)
	if err != nil {
		return err
	}
	if row != nil {
		return event.Errorf(event.CodeExists, "a commit with this name has already taken effect in tunnel %d", t.ID)
	}
	tx.Put(key, []byte{rowVersion})
	m.timers.Set(tx, m, int64(t.Opened+uint64(maxAge)), key)
	return nil
}

// appendFrames stores the messages (frames) of a tunnel's caller or handler as events. It skips messages that are
// already stored.
func appendFrames(tx *core.Tx, t *Tunnel, side int, list []frames.Frame) error {
	if len(list) == 0 {
		return nil
	}
	if !t.Kept {
		return event.Errorf(event.CodeInvalid, "tunnel %d is live: its frames are not committed", t.ID)
	}
	written, stream := &t.sides[side].written, t.stream(side)
	// Event ids must be unpredictable. Otherwise a client could block a tunnel's message by appending another event
	// with its id first.
	secret := sha256.Sum256([]byte(t.keyHash + stream))
	for i := range list {
		f := &list[i]
		switch {
		case f.Number <= written.Frames:
			continue
		case written.Closed:
			return afterClose(t, f.Number)
		case f.Number != written.Frames+1:
			return gap(t, f.Number, written.Frames)
		}
		if err := written.Fits(f); err != nil {
			return err
		}
		e := event.Event{
			ID: fmt.Sprintf("%x-%d", secret[:8], f.Number), Source: frameSource, Type: frameTypes[f.Kind],
			DataContentType: f.ContentType(), Data: f.Data,
		}
		if _, _, err := tx.Append(stream, event.Expected(written.Frames), event.AppendEvent(make([]byte, 0, len(f.Data)+160), &e)); err != nil {
			return err
		}
		written.Add(f)
	}
	return nil
}

func afterClose(t *Tunnel, number uint64) *event.Error {
	return event.Errorf(event.CodeInvalid, "frame %d of tunnel %d comes after the end of its direction", number, t.ID)
}

func gap(t *Tunnel, number, last uint64) *event.Error {
	return event.Errorf(event.CodeInvalid, "frame %d of tunnel %d is out of order: send frame %d first", number, t.ID, last+1)
}

// frameOf decodes a tunnel message from the event that stores it. The result's data shares memory with the encoded
// event.
func frameOf(revision event.Revision, encoded []byte) (frames.Frame, error) {
	h, err := event.ScanHeader(encoded)
	f := frames.FrameOf(string(h.DataContentType), h.Data)
	switch f.Number = uint64(revision); string(h.Type) {
	case frameTypes[schema.MessageFile]:
		f.Kind = schema.MessageFile
	case frameTypes[frames.KindClose]:
		f.Kind = frames.KindClose
	case frameTypes[frames.KindRestart]:
		f.Kind = frames.KindRestart
	}
	return f, err
}
