package api

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/sse"
	"github.com/edri-io/edri/server/api/internal/cloudevents"
)

// viewCounter counts the views that readers take.
type viewCounter struct {
	*fakeNode
	views atomic.Int64
}

func (n *viewCounter) View() *core.View {
	n.views.Add(1)
	return n.fakeNode.View()
}

func TestACommitDoesNotWakeTheTailsOfOtherStreams(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	f := serve(t, Config{})
	node := &viewCounter{fakeNode: f.node}
	s, err := newService(Config{Node: node, Lifetime: t.Context()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.events.Wait)
	s.Progress = time.Hour
	f.url = listen(t, s.handler())
	const tails, commits = 20, 50
	var last *following
	for i := range tails {
		f.follow(fmt.Sprint("&stream_prefix=idle/", i), "Accept", cloudevents.MediaNDJSON)
		last = f.follow("&stream=last", "Accept", sse.MediaType)
	}
	before := node.views.Load()
	for i := range commits {
		f.appendTo("s", fmt.Sprint(i))
	}
	f.appendTo("last", "last")
	last.upTo(idOf(commits + 1))
	// The watcher looks once for each commit. A tail may look while it begins, and for the last event.
	if views := node.views.Load() - before; views > commits*tails/2 {
		t.Errorf("%d commits beside %d tails took %d views", commits, 2*tails, views)
	}
}

// Sleep, progress and wake-ups race with appends here.
func TestEachTailGetsItsEventsOnceAndInOrder(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, progress := range []time.Duration{time.Millisecond, time.Hour} { // with an hour, no timer makes up for a lost wake-up
		f := serveSaying(t, Config{Lifetime: t.Context()}, progress)
		random := rand.New(rand.NewPCG(1, 2))
		const streams, events = 8, 300
		var plan []int
		var want [streams][]string
		for i := range events + streams {
			k := i - events // each stream has one of the last events
			if k < 0 {
				k = random.IntN(streams)
			}
			plan, want[k] = append(plan, k), append(want[k], fmt.Sprint(i+1))
		}
		var readers sync.WaitGroup
		var parked []*following
		for k := range streams {
			parked = append(parked, f.follow(fmt.Sprint("&stream=s", k), "Accept", sse.MediaType))
			tail := f.client.OpenTail(testContext(t), client.Query{StreamPrefix: fmt.Sprint("s", k)})
			if k%2 == 0 {
				tail.OnProgress(func(event.Position) {})
			}
			readers.Go(func() {
				defer tail.Close()
				for _, position := range want[k] {
					if !tail.Next() || tail.Event().Position.String() != position {
						t.Errorf("tail %d: got %d and %v, want %s", k, tail.Event().Position, tail.Err(), position)
						return
					}
				}
			})
		}
		for i, k := range plan {
			f.appendTo(fmt.Sprint("s", k), fmt.Sprint(i))
		}
		readers.Wait()
		for k, stream := range parked {
			if got := stream.upToEvent(event.Position(events + k + 1)); got != strings.Join(want[k], " ") {
				t.Errorf("stream %d: got %s, want %v", k, got, want[k])
			}
		}
	}
}

// upToEvent returns the positions of the events up to a position, at which an event must stand.
func (f *following) upToEvent(last event.Position) string {
	f.t.Helper()
	var got []string
	for p := event.Position(0); p < last; {
		if data, ok := strings.CutPrefix(f.line(), "data: "); ok {
			p = decodeJSON[event.Recorded](f.t, data).Position
			got = append(got, p.String())
		}
	}
	return strings.Join(got, " ")
}
