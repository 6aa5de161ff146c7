package transport

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"
)

const (
	maxHelloBytes = 64 << 10 // the size limit of an introduction
	helloTimeout  = 5 * time.Second
)

var errHelloTooLong = errors.New("introduction is too long")

// Hello sends this node's introduction to the node at the given address, and returns the result of that node's
// Config.Hello. Each introduction is one line without the line feed. The returned function checks a server id against
// the certificate of the node that answered.
func (p *Port) Hello(ctx context.Context, address string, own []byte) (answer []byte, is func(raft.ServerID) error, err error) {
	if len(own) >= maxHelloBytes {
		return nil, nil, fmt.Errorf("introduce this node: %w: %d bytes", errHelloTooLong, len(own))
	}
	ctx, cancel := context.WithTimeout(ctx, helloTimeout)
	defer cancel()
	conn, err := p.dial(ctx, "", address, forHello)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = conn.Close() }()
	for _, ends := range []context.Context{ctx, p.lifetime} {
		defer context.AfterFunc(ends, func() { _ = conn.Close() })()
	}
	_, err = conn.Write(append(bytes.Clone(own), '\n'))
	if err == nil {
		answer, err = readLine(conn)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("exchange introductions with %s: %w", address, errors.Join(context.Cause(ctx), err))
	}
	return answer, func(id raft.ServerID) error { return p.cfg.Security.checkNode(conn, id) }, nil
}

func (p *Port) answerHello(g greeting) error {
	conn := g.conn
	if err := conn.SetDeadline(time.Now().Add(helloTimeout)); err != nil {
		return fmt.Errorf("set deadline: %w", err)
	}
	introduction, err := readLine(conn)
	if err != nil {
		return fmt.Errorf("read introduction: %w", err)
	}
	answer, err := p.cfg.Hello(g.from, introduction)
	if err != nil {
		return fmt.Errorf("introduce this node: %w", err)
	}
	if len(answer) >= maxHelloBytes {
		return fmt.Errorf("introduce this node: %w: %d bytes", errHelloTooLong, len(answer))
	}
	if _, err := conn.Write(append(bytes.Clone(answer), '\n')); err != nil {
		return fmt.Errorf("write introduction: %w", err)
	}
	return nil
}

// readLine reads one line, and returns it without the line feed.
func readLine(r io.Reader) ([]byte, error) {
	line, err := bufio.NewReaderSize(io.LimitReader(r, maxHelloBytes), maxHelloBytes).ReadSlice('\n')
	switch {
	case err == nil:
		return line[:len(line)-1], nil
	case len(line) == maxHelloBytes:
		return nil, errHelloTooLong
	}
	return nil, err
}
