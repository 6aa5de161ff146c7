package duplex

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

// streamOf returns the body of a stream's request, whose source gives one piece at a time.
func streamOf(pieces ...string) io.Reader {
	var readers []io.Reader
	for _, piece := range pieces {
		readers = append(readers, strings.NewReader(piece))
	}
	header := http.Header{"Content-Type": {"application/connect+proto"}}
	return WholeMessages(&http.Request{Header: header, Body: io.NopCloser(io.MultiReader(readers...))}).Body
}

func TestEachReadHasOneMessageWithItsPrefix(t *testing.T) {
	t.Parallel()
	const five, empty = "\x00\x00\x00\x00\x05", "\x00\x00\x00\x00\x00"
	pieces := []string{five, five, empty, five, "hello"} // the first message looks like a prefix
	var reads []string
	body, b := streamOf(pieces...), make([]byte, 100)
	for n, err := body.Read(b); err == nil; n, err = body.Read(b) {
		reads = append(reads, string(b[:n]))
	}
	if want := []string{five + five, empty, five + "hello"}; !slices.Equal(reads, want) {
		t.Errorf("got %q, want %q", reads, want)
	}
	if err := iotest.TestReader(streamOf(pieces...), []byte(strings.Join(pieces, ""))); err != nil {
		t.Errorf("with small buffers: %v", err)
	}
}
