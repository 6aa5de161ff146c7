package push

import (
	"bytes"
	"context"
	"io"
	"net/http"
)

// A member reads at most largeAnswers answers beyond smallAnswerBytes at a time. So a receiver that
// never ends its answers cannot make it keep maxAnswerBytes for each request.
const (
	smallAnswerBytes = 128 << 10
	largeAnswers     = 4
)

// read reads an answer, up to one byte more than maxAnswerBytes. It keeps the body only if that may have events.
func (m *Member) read(ctx context.Context, answer *http.Response, body *bytes.Buffer) (size int64, err error) {
	all := io.LimitReader(answer.Body, maxAnswerBytes+1)
	if !mayHaveEvents(answer.Header) {
		return io.Copy(io.Discard, all)
	}
	size, err = body.ReadFrom(io.LimitReader(all, smallAnswerBytes))
	if err != nil || size < smallAnswerBytes {
		return size, err
	}
	select {
	case m.large <- struct{}{}:
		defer func() { <-m.large }()
	case <-ctx.Done():
		return size, ctx.Err()
	}
	rest, err := body.ReadFrom(all)
	return size + rest, err
}
