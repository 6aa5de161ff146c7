package api

import (
	"context"
	"fmt"
	"net/url"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/server/api/internal/reading"
)

func TestASearchWithoutHitsSendsCursorsThatResumeIt(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	f := serve(t, Config{})
	const events, paths = 6, 8
	for i := range events {
		e := testEvent(fmt.Sprint(i))
		e.Data = fmt.Appendf(nil, `[%d,"%s"]`, i, strings.Repeat("x", reading.BatchExamined/paths/4))
		if _, err := f.client.Append(testContext(t), "s", event.ExpectAny, e); err != nil {
			t.Fatal(err)
		}
	}
	q := client.Query{Where: "data[0] = 5"}
	for i := 1; i < paths; i++ {
		q.Where += fmt.Sprintf(" or data[%d] = 5", i)
	}
	r := f.client.OpenRead(testContext(t), q)
	defer r.Close()
	r.OnProgress(func(p event.Position) {
		if p == 4 {
			q.Cursor = r.Cursor()
		}
	})
	if !r.Next() || q.Cursor == "" {
		t.Fatalf("got the cursor %q and %v, want a batch that ends at position 4", q.Cursor, r.Err())
	}
	got := f.positions(q)
	if !slices.Equal(got, []event.Position{events}) {
		t.Errorf("after the cursor: got %v, want the last event", got)
	}
	for _, other := range []string{"", "data[0] = 4"} {
		_, err := reading.NewScan(f.node, &edriv1.ReadRequest{Cursor: q.Cursor, Where: other}, false)
		wantCode(t, err, event.CodeInvalid)
	}
}

func TestSearchesShareHalfOfTheProcessors(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	f.fill(1)
	slots := f.service.SearchSlots
	for range max(1, runtime.GOMAXPROCS(0)/2) {
		slots.Take(testContext(t))
	}
	search := func(ctx context.Context) <-chan bool {
		found := make(chan bool, 1)
		go func() {
			r := f.client.OpenRead(ctx, client.Query{Where: "exists id"})
			defer r.Close()
			found <- r.Next()
		}()
		eventually(t, "the search waits", func() bool { return slots.Waiting.Load() == 1 })
		return found
	}
	ctx, cancel := context.WithCancel(testContext(t))
	found := search(ctx)
	if len(f.positions(client.Query{})) != 1 {
		t.Error("a plain read found nothing")
	}
	cancel()
	if <-found {
		t.Error("a search ran without a slot")
	}
	eventually(t, "the canceled search leaves", func() bool { return slots.Waiting.Load() == 0 })
	found = search(testContext(t))
	slots.Release()
	if !<-found {
		t.Error("a search with a slot found nothing")
	}
}

func TestARelativeTimeCountsFromTheBeginningOfTheRead(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	yesterday := time.Now().Add(-24 * time.Hour)
	for i, at := range []time.Time{time.Now(), yesterday, time.Now()} {
		e := testEvent(fmt.Sprint(i))
		e.Time = at
		if _, err := f.client.Append(testContext(t), "s", event.ExpectAny, e); err != nil {
			t.Fatal(err)
		}
	}
	q := client.Query{Where: `time > "1h"`}
	got := f.positions(q)
	if !slices.Equal(got, []event.Position{1, 3}) {
		t.Errorf("a new read: got %v, want 1 and 3", got)
	}
	r := f.client.OpenRead(testContext(t), client.Query{Where: q.Where, Limit: 1})
	defer r.Close()
	r.Next()
	cursor, err := log.ParseCursor(r.Cursor(), testEpoch)
	if err != nil || cursor.Began == 0 {
		t.Fatalf("got the cursor %+v, %v; want one with a time", cursor, err)
	}
	cursor.Began = yesterday.UnixNano()
	q.Cursor = log.EncodeCursor(cursor)
	got = f.positions(q)
	if !slices.Equal(got, ascending(2, 3)) {
		t.Errorf("a read that began yesterday: got %v, want 2 and 3", got)
	}
	began := fmt.Sprint("~", cursor.Began)
	stream := f.follow("&where="+url.QueryEscape(q.Where), "Accept", "text/event-stream", "Last-Event-ID", idOf(1)+began)
	for line := ""; !strings.HasPrefix(line, "data: "); {
		line = stream.line()
	}
	if stream.id != idOf(2)+began {
		t.Errorf("server-sent events that began yesterday go on with %s, want position 2", stream.id)
	}
}
