package managers

import (
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/schema"
)

const (
	// firstWindow is the window with which each direction of a tunnel begins. Windows count the bytes
	// of whole lines, which a worker of any language can measure.
	firstWindow = 64 << 10
	// maxWindow is far more than any tunnel carries, and small enough for sums.
	maxWindow = 1 << 53
)

// tunnelMessage is the part of a deliver message that makes it a tunnel.
type tunnelMessage struct {
	Kept bool `json:"kept"`
	// Next is the number of the first frame after the last commit.
	Next uint64 `json:"next"`
	// Sent is the number of the last frame that earlier attempts wrote.
	Sent uint64 `json:"sent"`
}

// frameMessage is a message of a tunnel, in either direction. One of its last four fields is set.
type frameMessage struct {
	ID         uint64          `json:"id"`
	N          uint64          `json:"n"` // a worker may leave it out
	Data       json.RawMessage `json:"data,omitempty"`
	Text       json.RawMessage `json:"text,omitempty"`
	DataBase64 *[]byte         `json:"dataBase64,omitempty"`
	File       *schema.File    `json:"file,omitempty"`
}

// windowMessage lets the other side write more lines of a tunnel.
type windowMessage struct {
	ID    uint64 `json:"id"`
	Bytes int64  `json:"bytes"`
}

// hostEnd ends the input of a tunnel or, with an error, the whole tunnel.
type hostEnd struct {
	ID    uint64 `json:"id"`
	Error string `json:"error,omitempty"`
}

// workerTunnelEnd ends the output of a tunnel or, with a problem, the whole tunnel.
type workerTunnelEnd struct {
	ID      uint64   `json:"id"`
	Problem *Problem `json:"problem"`
}

// workerCommit commits effects while a tunnel is open, and marks the input up to frame Read as read.
type workerCommit struct {
	ID     uint64         `json:"id"`
	Read   *uint64        `json:"read"`
	Append []workerAppend `json:"append"`
	Put    []workerPut    `json:"put"`
	Delete []workerDelete `json:"delete"`
	// Replies are frames without an id. They are sent only if the commit succeeds.
	Replies []frameMessage `json:"replies"`
}

// tunnelID returns the id of a message that only tunnels have.
func (m *workerMessage) tunnelID() (id uint64, ok bool) {
	switch {
	case m.Frame != nil:
		return m.Frame.ID, true
	case m.End != nil:
		return m.End.ID, true
	case m.Window != nil:
		return m.Window.ID, true
	case m.Commit != nil:
		return m.Commit.ID, true
	}
	return 0, false
}

// newFrame returns the line for a caller's message. Data that is not what its kind says goes as bytes,
// so that the line is valid JSON and nothing is replaced.
func newFrame(id uint64, m schema.Message) hostMessage {
	f := &frameMessage{ID: id, N: m.Number}
	var file schema.File
	switch {
	case m.Kind == schema.MessageJSON && json.Valid(m.Data) && utf8.Valid(m.Data):
		f.Data = m.Data
	case m.Kind == schema.MessageText && utf8.Valid(m.Data):
		f.Text = quoted(string(m.Data))
	case m.Kind == schema.MessageFile && json.Unmarshal(m.Data, &file) == nil:
		f.File = &file
	default:
		data := append([]byte{}, m.Data...) // nil would be null
		f.DataBase64 = &data
	}
	return hostMessage{Frame: f}
}

// message returns the message that a worker's frame stands for.
func (f *frameMessage) message() (m schema.Message, err error) {
	set := 0
	for _, is := range []bool{f.Data != nil, f.Text != nil, f.DataBase64 != nil, f.File != nil} {
		if is {
			set++
		}
	}
	switch {
	case set != 1:
		return m, errors.New("a frame needs one of data, text, dataBase64 and file")
	case f.Data != nil:
		m.Kind, m.Data = schema.MessageJSON, f.Data
		if !utf8.Valid(f.Data) {
			err = errors.New("the data of a frame is not UTF-8; send it as dataBase64")
		}
	case f.Text != nil:
		var text string
		if f.Text[0] != '"' || json.Unmarshal(f.Text, &text) != nil || event.CheckJSONText(f.Text) != nil {
			err = errors.New("the text of a frame is no string of Unicode text; send it as data or dataBase64")
		}
		m.Kind, m.Data = schema.MessageText, []byte(text)
	case f.File != nil:
		m.Kind = schema.MessageFile
		m.Data, err = json.Marshal(f.File)
	default:
		m.Kind, m.Data = schema.MessageBytes, *f.DataBase64
	}
	return m, err
}

func (w *windowMessage) check() error {
	if w.Bytes < 1 || w.Bytes > maxWindow {
		return fmt.Errorf("window: bytes %d is not within 1 and %d", w.Bytes, int64(maxWindow))
	}
	return nil
}

// tunnelEffects returns the effects of a tunnel's commit or ack. Events get their default ids when they
// are committed: the id of a delivery's effect would be the same in each commit.
func (a *workerAck) tunnelEffects(o origin) (Effects, error) {
	if a.Ops != nil {
		return Effects{}, errors.New("the ack of a tunnel has ops; use append, put and delete")
	}
	e, err := a.effects(o)
	for i := range e.Appends {
		if made := &e.Appends[i].Event; made.ID == o.id(fmt.Sprint(i)) {
			made.ID = ""
		}
	}
	return e, err
}

func (c *workerCommit) effects(o origin) (Effects, error) {
	return (&workerAck{Append: c.Append, Put: c.Put, Delete: c.Delete}).tunnelEffects(o)
}
