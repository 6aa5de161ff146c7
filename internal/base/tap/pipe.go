package tap

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"strings"
)

const (
	prefaceOfHTTP2 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
	maxFrame       = 64 << 20
)

var (
	errLost     = errors.New("the message is lost")
	errTooLarge = errors.New("the frame is too large")
)

// pipe is one direction of a connection.
type pipe struct {
	from       *bufio.Reader
	to         io.Writer
	fromWorker bool
	see        func(Message) bool
}

// recognize passes the beginning of a connection on, and returns the functions that copy the rest.
func recognize(up, down *pipe) (copyUp, copyDown func() error, err error) {
	if begin, err := up.from.Peek(4); err == nil && string(begin) == prefaceOfHTTP2[:4] {
		_, err := io.CopyN(up.to, up.from, int64(len(prefaceOfHTTP2)))
		return up.copyHTTP2, down.copyHTTP2, err
	}
	request, err := up.copyHead()
	if err != nil || !strings.Contains(strings.ToLower(request), "upgrade: websocket") {
		return up.copyBytes, down.copyBytes, err
	}
	response, err := down.copyHead()
	if err != nil || !strings.HasPrefix(response, "HTTP/1.1 101") {
		return up.copyBytes, down.copyBytes, err
	}
	return up.copyWebSocket, down.copyWebSocket, nil
}

// copyHead copies the head of a request or response of HTTP/1, and returns it.
func (p *pipe) copyHead() (head string, err error) {
	for !strings.HasSuffix(head, "\r\n\r\n") {
		line, err := p.from.ReadString('\n')
		if err != nil {
			return "", err
		}
		head += line
	}
	_, err = io.WriteString(p.to, head)
	return head, err
}

func (p *pipe) copyBytes() error {
	_, err := io.Copy(p.to, p.from)
	return err
}

// copyHTTP2 copies frames: 3 bytes of length, 1 of type, 5 of flags and stream, and the payload.
func (p *pipe) copyHTTP2() error {
	const headSize, typeData = 9, 0
	for {
		head, err := p.from.Peek(headSize)
		if err != nil {
			return err
		}
		frame := make([]byte, headSize+binary.BigEndian.Uint32(head)>>8)
		if _, err := io.ReadFull(p.from, frame); err != nil {
			return err
		}
		if frame[3] == typeData && len(frame) > headSize && !p.see(Message{FromWorker: p.fromWorker}) {
			return errLost
		}
		if _, err := p.to.Write(frame); err != nil {
			return err
		}
	}
}

// Bits of the first two bytes of a WebSocket's frame (RFC 6455, 5.2).
const (
	finalText = 0x81
	control   = 0x08
	masked    = 0x80
)

// copyWebSocket copies control frames as they are, and each line as a message of its own.
func (p *pipe) copyWebSocket() error {
	var rest []byte
	for {
		first, payload, err := p.readFrame()
		if err != nil {
			return err
		}
		if first&control != 0 {
			if err := p.writeFrame(first, payload); err != nil {
				return err
			}
			continue
		}
		rest = append(rest, payload...)
		for end := bytes.IndexByte(rest, '\n'); end >= 0; end = bytes.IndexByte(rest, '\n') {
			line := string(rest[:end])
			if !strings.HasPrefix(line, `{"ping"`) && !p.see(Message{p.fromWorker, line}) {
				return errLost
			}
			if err := p.writeFrame(finalText, rest[:end+1]); err != nil {
				return err
			}
			rest = rest[end+1:]
		}
	}
}

// readFrame returns a frame's first byte, and its payload without the mask.
func (p *pipe) readFrame() (first byte, payload []byte, err error) {
	read := func(n uint64) []byte { // zeros after an error
		b := make([]byte, n)
		if err == nil {
			_, err = io.ReadFull(p.from, b)
		}
		return b
	}
	head := read(2)
	size := uint64(head[1] &^ masked)
	switch size {
	case 126:
		size = uint64(binary.BigEndian.Uint16(read(2)))
	case 127:
		size = binary.BigEndian.Uint64(read(8))
	}
	if size > maxFrame {
		return 0, nil, errTooLarge
	}
	mask := make([]byte, 4)
	if head[1]&masked != 0 {
		mask = read(4)
	}
	payload = read(size)
	for i := range payload {
		payload[i] ^= mask[i%4]
	}
	return head[0], payload, err
}

func (p *pipe) writeFrame(first byte, payload []byte) error {
	frame := []byte{first, byte(len(payload))}
	switch {
	case len(payload) > 0xffff:
		frame = binary.BigEndian.AppendUint64([]byte{first, 127}, uint64(len(payload)))
	case len(payload) > 125:
		frame = binary.BigEndian.AppendUint16([]byte{first, 126}, uint16(len(payload)))
	}
	if p.fromWorker { // a client must mask, and a mask of zeros changes nothing
		frame[1] |= masked
		frame = append(frame, 0, 0, 0, 0)
	}
	_, err := p.to.Write(append(frame, payload...))
	return err
}
