package push

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
)

func TestOnlyAFewLargeAnswersAreReadAtATime(t *testing.T) {
	t.Parallel()
	var taken atomic.Int32
	var finish chan struct{}
	begin := []byte(`{"specversion":"1.0","id":"1","source":"/b","type":"billed","edristream":"bills","data":"` + strings.Repeat("x", 3*smallAnswerBytes))
	inBubble(t, Config{}, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/cloudevents+json")
		_, _ = w.Write(begin)
		taken.Add(1)
		<-finish
		_, _ = w.Write([]byte(`"}`))
	}, func(h *harness) {
		finish = make(chan struct{})
		h.send(orders(10)...)
		if got := taken.Load(); got != largeAnswers {
			h.Errorf("%d unfinished answers are in memory, want %d", got, largeAnswers)
		}
		close(finish)
		h.want(10, 0)
	})
}

func TestACompressedAnswerIsDecompressedOrRefused(t *testing.T) {
	t.Parallel()
	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	_, _ = w.Write([]byte("total: 70"))
	_ = w.Close()
	for encoding, want := range map[string]string{"gzip": "total: 70", "identity": compressed.String(), "br": ""} {
		answer := &http.Response{
			Header: http.Header{"Ce-Specversion": {"1.0"}, "Content-Encoding": {encoding}},
			Body:   io.NopCloser(bytes.NewReader(compressed.Bytes())),
		}
		var body bytes.Buffer
		_, err := new(Member).read(t.Context(), answer, &body)
		if body.String() != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q and %v, want %q", encoding, &body, err, want)
		}
	}
}
