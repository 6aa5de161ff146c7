package main

import (
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestCancelingManyDelayedEventsTakesFewCommits(t *testing.T) {
	slow.Test(t)
	const ids = 1200
	r := newRestorable(t)
	c, due := r.client(io.Discard), time.Now().Add(time.Hour)
	later := func(stream, id string, at time.Time) client.Op {
		return client.AppendLaterOp(stream, event.Event{Source: "/shop", ID: id, Type: "due"}, at)
	}
	for n := 0; n < ids; {
		var ops []client.Op
		for ; len(ops) < 600; n++ {
			stream, id := fmt.Sprint("tenant-7/", n), fmt.Sprint(n)
			ops = append(ops, later(stream, id, due), later(stream, id, due.Add(time.Hour)))
		}
		sure(c.Commit(t.Context(), ops...))
	}
	sure(c.Commit(t.Context(), later("tenant-8/1", "other", due)))

	before := sure(c.Status(t.Context())).CommitIndex
	r.says(exitOK, "events delayed cancel --stream-prefix tenant-7/", "2400 delayed events canceled")
	if used := sure(c.Status(t.Context())).CommitIndex - before; used > ids/20 {
		t.Errorf("the command took %d Raft entries for %d ids", used, ids)
	}
	r.says(exitOK, "events delayed cancel --stream-prefix tenant-", "1 delayed event canceled")

	gone := client.CancelWaitingOp("/shop", "other")
	for want, ops := range map[event.Code][]client.Op{event.CodeNotFound: {gone}, event.CodeCheckFailed: {gone, gone}} {
		if _, err := c.Commit(t.Context(), ops...); event.CodeOf(err) != want {
			t.Errorf("%d cancellations of an event that is gone: got %v, want %s", len(ops), err, want)
		}
	}
}
