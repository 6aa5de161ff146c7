package frames

import (
	"encoding/json"
	"io"
	"iter"
	"strings"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/tunnelmsg"
)

// contentTypes are those of the events that have messages, by their kinds. Apply uses them.
var contentTypes = [...]string{
	tunnelmsg.MessageBytes: "application/octet-stream",
	tunnelmsg.MessageText:  "text/plain; charset=utf-8",
	tunnelmsg.MessageJSON:  "application/json",
	tunnelmsg.MessageFile:  "application/json",
	KindClose:              "",
	KindRestart:            "application/json",
}

// ContentType returns the content type of an event with the frame's data.
func (f *Frame) ContentType() string { return contentTypes[f.Kind] }

// FrameOf returns the data of an event as a frame without a number.
func FrameOf(contentType string, data []byte) Frame {
	switch media, _, _ := strings.Cut(contentType, ";"); {
	case media == "" || strings.HasSuffix(media, "/json") || strings.HasSuffix(media, "+json"):
		return Frame{Kind: tunnelmsg.MessageJSON, Data: data}
	case strings.HasPrefix(media, "text/"):
		return Frame{Kind: tunnelmsg.MessageText, Data: data}
	}
	return Frame{Kind: tunnelmsg.MessageBytes, Data: data}
}

// Encode returns a value as a frame without a number; see schema.Tunnel. The frame may alias the value.
func Encode[T any](value T) (f Frame, err error) {
	switch v := any(value).(type) {
	case tunnelmsg.Message:
		f = (Frame{Kind: v.Kind, Data: v.Data})
		if v.Kind >= KindClose {
			return f, event.Errorf(event.CodeInvalid, "there is no kind %d of messages", v.Kind)
		}
	case []byte:
		f = Frame{Kind: tunnelmsg.MessageBytes, Data: v}
	case string:
		f = Frame{Kind: tunnelmsg.MessageText, Data: []byte(v)}
	default:
		f.Kind = tunnelmsg.MessageJSON
		if f.Data, err = json.Marshal(v); err != nil {
			return f, lossless.Refused{Err: event.Errorf(event.CodeInvalid, "encode a message: %v", err)}
		}
	}
	if f.Kind == tunnelmsg.MessageText && !utf8.Valid(f.Data) {
		return f, lossless.Refused{Err: event.Errorf(event.CodeInvalid, "a text message is not UTF-8; send it as bytes")}
	}
	return f, nil
}

// Decode returns the value of a frame, or *event.Error invalid.
func Decode[T any](f Frame) (value T, err error) {
	switch into := any(&value).(type) {
	case *tunnelmsg.Message:
		*into = tunnelmsg.Message(f)
	case *[]byte:
		*into = f.Data
	case *struct{}:
	case *string:
		if f.Kind != tunnelmsg.MessageJSON || json.Unmarshal(f.Data, into) != nil {
			*into = string(f.Data)
		}
	default:
		if err := lossless.Unmarshal(f.Data, into); err != nil {
			return value, event.Errorf(event.CodeInvalid, "decode message %d into %T: %v", f.Number, value, err)
		}
	}
	return value, nil
}

// Send sends a value; see End.Send for the number.
func Send[T any](e *End, number uint64, value T) error {
	f, err := Encode(value)
	if err != nil {
		return err
	}
	f.Number = number
	return e.Send(f)
}

// nextFor returns the next frame that a receiver of T gets.
func nextFor[T any](e *End) (Frame, error) {
	_, all := any((*T)(nil)).(*tunnelmsg.Message)
	for {
		switch f, err := e.Next(); {
		case err != nil:
			return f, err
		case f.Kind == KindRestart:
			if err := e.restarted(&f, all); err != nil {
				return Frame{}, err
			}
		case all || f.Kind != tunnelmsg.MessageFile:
			e.gave(f.Number)
			return f, nil
		}
	}
}

// Next returns the next message as a value.
func Next[T any](e *End) (value T, err error) {
	f, err := nextFor[T](e)
	if err != nil {
		return value, err
	}
	return Decode[T](f)
}

// Receive yields the messages as values. A message that cannot be decoded yields an error, and the loop may go on.
// Any other error is the last.
func Receive[T any](e *End) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for {
			f, err := nextFor[T](e)
			if err != nil {
				if err != io.EOF {
					yield(*new(T), err)
				}
				return
			}
			if !yield(Decode[T](f)) {
				return
			}
		}
	}
}

// SendFile describes the bytes that follow.
func (e *End) SendFile(file tunnelmsg.File) error {
	f, err := Encode(file)
	if err != nil {
		return err
	}
	return e.Send(Frame{Kind: tunnelmsg.MessageFile, Data: f.Data})
}

// File waits for the first frame, and returns the last description of a file. It returns the zero
// File if there was none.
func (e *End) File() (tunnelmsg.File, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if r := &e.in; r.file == nil {
		if err := e.awaitLocked(); err != nil && err != io.EOF {
			return tunnelmsg.File{}, err
		}
		if len(r.queue) == 0 || r.queue[0].Kind != tunnelmsg.MessageFile {
			return tunnelmsg.File{}, nil
		}
		e.popLocked()
	}
	return Decode[tunnelmsg.File](Frame{Data: e.in.file})
}
