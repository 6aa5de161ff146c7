package push

import (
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
