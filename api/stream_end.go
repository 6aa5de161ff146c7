package api

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/edri-io/edri/event"
)

// resetTime is how long after the end of a request the reset of its stream may come. Go's HTTP/2
// client aborts a stream in these two steps, unless it is used through package abort.
const resetTime = 50 * time.Millisecond

// awaitReset is called when a worker or a member has ended its side of a stream. It returns nil if
// the caller still listens, and so stops gracefully.
func awaitReset(ctx context.Context) error {
	timer := time.NewTimer(resetTime)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
	return ctx.Err()
}

// noFirstFrame is the error of a stream whose first frame could not be received.
func noFirstFrame(err error) error {
	if errors.Is(err, io.EOF) {
		return event.Errorf(event.CodeInvalid, "the stream ended before its first frame")
	}
	return err
}
