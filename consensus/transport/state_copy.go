package transport

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/hashicorp/raft"
)

// An image connection copies a node's state and journal to a node that has lost its data. The caller sends no request,
// and receives an answer with this layout:
//
//	answer   0   1  status: 0 ok, 1 not available now
//	         1   8  n, 0 unless status ok           big-endian
//	         9   n  the image
const (
	imageAnswerBytes = 1 + 8
	imagePieceBytes  = 256 << 10

	imageHere byte = 0
	imageNone byte = 1

	// imagePatience is how long a node waits for a peer to start sending its data. It is long, because the peer first
	// copies its state and its newest journal segment.
	imagePatience = 5 * time.Minute
)

// ErrNoImage means that the peer has no state, or cannot send it now.
var ErrNoImage = errors.New("the node gives no state now")

// FetchImage copies a peer's state and journal (its image) to w. After an error, w may hold part of the image. Errors
// from w are passed on to the caller. FetchImage fails if the peer sends no data for too long.
func (p *Port) FetchImage(ctx context.Context, peer raft.ServerID, address string, w io.Writer) error {
	conn, err := p.dial(ctx, peer, address, forImage)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	for _, ends := range []context.Context{ctx, p.lifetime} {
		defer context.AfterFunc(ends, func() { _ = conn.Close() })()
	}
	if err := receiveImage(conn, p.cfg.callIdle, w); err != nil {
		return errors.Join(context.Cause(ctx), err)
	}
	return nil
}

func receiveImage(conn net.Conn, idle time.Duration, w io.Writer) error {
	if err := conn.SetReadDeadline(time.Now().Add(imagePatience)); err != nil {
		return err
	}
	var answer [imageAnswerBytes]byte
	if _, err := io.ReadFull(conn, answer[:]); err != nil {
		return fmt.Errorf("read answer: %w", err)
	}
	size := binary.BigEndian.Uint64(answer[1:])
	if answer[0] != imageHere || size > maxSnapshotBytes {
		return ErrNoImage
	}
	piece := make([]byte, imagePieceBytes)
	for left := size; left > 0; {
		if err := conn.SetReadDeadline(time.Now().Add(idle)); err != nil {
			return err
		}
		n, err := conn.Read(piece[:min(left, imagePieceBytes)])
		if n > 0 {
			if _, err := w.Write(piece[:n]); err != nil {
				return err
			}
		}
		left -= uint64(n)
		if err != nil && left > 0 {
			return fmt.Errorf("read image: %w", err)
		}
	}
	return nil
}

// serveImage sends a copy of this node's state and journal to a node that has lost its data.
func (p *Port) serveImage(conn net.Conn) error {
	image, size, err := p.cfg.Image()
	if err != nil {
		p.cfg.Logger.Info("a node that asks for the state is refused", "error", err)
		_, err := conn.Write(binary.BigEndian.AppendUint64([]byte{imageNone}, 0))
		return err
	}
	err = sendImage(conn, p.cfg.callIdle, image, size)
	return errors.Join(err, image.Close())
}

func sendImage(conn net.Conn, idle time.Duration, image io.Reader, size int64) error {
	if _, err := conn.Write(binary.BigEndian.AppendUint64([]byte{imageHere}, uint64(size))); err != nil {
		return fmt.Errorf("answer: %w", err)
	}
	piece := make([]byte, imagePieceBytes)
	for {
		n, err := image.Read(piece)
		if n > 0 {
			if err := conn.SetWriteDeadline(time.Now().Add(idle)); err != nil {
				return err
			}
			if _, err := conn.Write(piece[:n]); err != nil {
				return fmt.Errorf("send image: %w", err)
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read image: %w", err)
		}
	}
}
