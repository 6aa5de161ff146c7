package importer

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
)

// maxUnitBytes has room for the largest event in its longest spelling: a megabyte
// of data with every character escaped.
const maxUnitBytes = 8 << 20

// units are the pieces of an input: lines, or the events of JSON that is written
// otherwise.
type units interface {
	// next returns the next one without the space around it, valid until the next call.
	// The error is io.EOF at the end, and errUnreadable for one that was passed over.
	next() ([]byte, error)
	place() place
	// buffered reports whether a further one can be begun without waiting for input.
	buffered() bool
}

// place is where the last unit stands.
type place struct {
	number uint64 // from 1
	offset int64  // of the input behind it
	cut    bool   // the input ended before its line did
	key    []byte // if not nil, the checksum takes it instead of the unit's text
}

// errUnreadable is of one unit: the others may be good.
var errUnreadable = errors.New("cannot be read")

var errTooLong = fmt.Errorf("%w: it is longer than %d bytes", errUnreadable, maxUnitBytes)

// lineReader cuts the input into lines. It holds one line at a time.
type lineReader struct {
	in  *bufio.Reader
	at  place
	buf []byte
}

// inputBuffer is how much of an input is read at once.
const inputBuffer = 256 << 10

func newLineReader(r io.Reader) *lineReader {
	return &lineReader{in: bufio.NewReaderSize(r, inputBuffer)}
}

func (l *lineReader) buffered() bool { return l.in.Buffered() > 0 }
func (l *lineReader) place() place   { return l.at }

func (l *lineReader) next() ([]byte, error) {
	l.buf = l.buf[:0]
	size, tooLong := 0, false
	for {
		part, err := l.in.ReadSlice('\n')
		size += len(part)
		if !tooLong && len(l.buf)+len(part) <= maxUnitBytes+1 { // the newline is not counted
			l.buf = append(l.buf, part...)
		} else {
			tooLong = true
		}
		if errors.Is(err, bufio.ErrBufferFull) {
			continue
		}
		if errors.Is(err, errUnpack) {
			return nil, err
		}
		if err != nil && !errors.Is(err, io.EOF) && !isCut(err) {
			return nil, fmt.Errorf("read input: %w", err)
		}
		if size == 0 {
			return nil, io.EOF
		}
		l.at.cut = err != nil
		break
	}
	l.at.number++
	l.at.offset += int64(size)
	if tooLong {
		return nil, errTooLong
	}
	return bytes.TrimSpace(l.buf), nil
}
