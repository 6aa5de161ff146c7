package push

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// A member reads at most largeAnswers answers beyond smallAnswerBytes at a time. So a receiver that
// never ends its answers cannot make it keep maxAnswerBytes for each request.
const (
	smallAnswerBytes = 128 << 10
	largeAnswers     = 4
)

// read reads an answer, up to one byte more than maxAnswerBytes. It keeps the body only if that may have events.
func (m *Member) read(ctx context.Context, answer *http.Response, body *bytes.Buffer) (size int64, err error) {
	if !mayHaveEvents(answer.Header) {
		return io.Copy(io.Discard, io.LimitReader(answer.Body, maxAnswerBytes+1))
	}
	plain, err := decompressed(answer)
	if err != nil {
		return 0, err
	}
	all := io.LimitReader(plain, maxAnswerBytes+1)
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

// decompressed returns an answer's body without its content encoding. A push asks for no compression, but some servers
// use gzip all the same.
func decompressed(answer *http.Response) (io.Reader, error) {
	switch encoding := strings.ToLower(strings.Join(answer.Header.Values("Content-Encoding"), ", ")); encoding {
	case "", "identity":
		return answer.Body, nil
	case "gzip", "x-gzip":
		plain, err := gzip.NewReader(answer.Body)
		if errors.Is(err, io.EOF) {
			return http.NoBody, nil
		}
		return plain, err
	default:
		return nil, fmt.Errorf("the content encoding %q is not supported; answer without compression, or with gzip", encoding)
	}
}
