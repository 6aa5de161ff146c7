package importer

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// valueReader takes the events out of JSON that has not one on each line: arrays of
// events, as exports and the API write them, or events that go over several lines.
type valueReader struct {
	in     *json.Decoder
	limit  *valueLimit
	arrays bool
	inside bool // an array
	ended  bool // at a mistake
	at     place
	value  json.RawMessage
}

func newValueReader(r io.Reader, arrays bool) *valueReader {
	limit := &valueLimit{in: r}
	return &valueReader{in: json.NewDecoder(limit), limit: limit, arrays: arrays}
}

func (v *valueReader) buffered() bool { return true }
func (v *valueReader) place() place   { return v.at }

func (v *valueReader) next() ([]byte, error) {
	if v.ended {
		return nil, io.EOF
	}
	v.limit.left = maxUnitBytes
	err := v.decode()
	if errors.Is(err, io.EOF) {
		return nil, io.EOF
	}
	if errors.Is(err, errUnpack) || encodingError(err) != nil && !isCut(err) {
		return nil, err
	}
	v.at.number++
	v.at.offset = v.in.InputOffset()
	if err != nil {
		v.ended = true // nobody can tell where the next one begins
		return nil, fmt.Errorf("%w, nor can anything after it: %w", errUnreadable, err)
	}
	return v.value, nil
}

// decode reads the next value. The error is io.EOF where the input may end.
func (v *valueReader) decode() error {
	for v.arrays {
		if !v.inside {
			start, err := v.in.Token()
			if err != nil {
				return err
			}
			if start != json.Delim('[') {
				return fmt.Errorf("unexpected %v after an array", start)
			}
			v.inside = true
		}
		if v.in.More() {
			break
		}
		if _, err := v.in.Token(); err != nil {
			return insideArray(err)
		}
		v.inside = false
	}
	err := v.in.Decode(&v.value)
	if v.inside {
		err = insideArray(err)
	}
	return err
}

// insideArray is the error of an input that ends within an array.
func insideArray(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// valueLimit ends the input where one value is too long to be an event.
type valueLimit struct {
	in   io.Reader
	left int
}

// readAhead is how much is read at once, and so at most behind the end of a value.
const readAhead = 64 << 10

func (l *valueLimit) Read(b []byte) (int, error) {
	if l.left <= -readAhead {
		return 0, errTooLong
	}
	n, err := l.in.Read(b[:min(len(b), readAhead)])
	l.left -= n
	return n, err
}
