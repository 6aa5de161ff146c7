package live

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
)

// screen is a client of a page that takes whatever it gets.
type screen struct {
	mu    sync.Mutex
	shown []string // data of messages, and "event: reset"
}

func (s *screen) write(b []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for line := range strings.Lines(string(b)) {
		line = strings.TrimSpace(line)
		if data, ok := strings.CutPrefix(line, "data: "); ok {
			s.shown = append(s.shown, data)
		}
	}
	return nil
}

func (s *screen) close() {}

func (s *screen) take() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := strings.Join(s.shown, " ")
	s.shown = nil
	return all
}

var testEpoch = event.Epoch{1}

// stage is a hub without a cluster, and a page of two blocks: one shows a position, the other one
// does not change.
type stage struct {
	*testing.T
	hub     *Hub
	renders atomic.Int32
	fails   atomic.Bool
	stored  atomic.Uint64 // a position that renderings read, if it is ahead of the hub
}

func newStage(t *testing.T) *stage {
	s := &stage{T: t, hub: newHub(Config{Beat: time.Hour})}
	s.hub.begin(ID{testEpoch, 100})
	s.hub.cover([]Channel{Streams("")})
	return s
}

// happen adds an event to the hub.
func (s *stage) happen(stream string, at event.Position) {
	e := event.Recorded{Stream: stream, Position: at}
	s.hub.take(s.hub.number, at, &entry{id: ID{s.hub.epoch, at}, path: pathOf(&e), recorded: e})
}

// open shows the page to a client who has it as of a position.
func (s *stage) open(at event.Position) *screen {
	client := &screen{}
	v := &viewer{out: client, wake: make(chan struct{}, 1), at: ID{testEpoch, at}}
	p := Page{Name: "x", Channels: []Channel{Stream("order")}, Render: s.render}
	v.room = s.hub.enter(pageName(p), p.Channels, func() roomKeeper { return newPage(s.hub, p, v.at) })
	s.hub.tasks.Go(func() { s.hub.attend(s.hub.ctx, v) })
	synctest.Wait()
	return client
}

func (s *stage) render(_ context.Context, at event.Position) (map[string]string, error) {
	s.renders.Add(1)
	if s.fails.Load() {
		return nil, errors.New("no template")
	}
	return map[string]string{"status": max(at, event.Position(s.stored.Load())).String(), "title": "<b>"}, nil
}

func (s *stage) want(client *screen, want string) {
	s.Helper()
	synctest.Wait()
	if got := client.take(); got != want {
		s.Errorf("got %q, want %q", got, want)
	}
}

func TestPagesGetTheirChangedBlocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		defer s.hub.Close()
		a := s.open(100)
		s.want(a, "")
		s.happen("order", 101)
		s.want(a, `{"status":"101","title":"<b>"}`)
		s.happen("other", 102)
		s.want(a, "")
		time.Sleep(renderPause)
		s.happen("order", 103)
		s.want(a, `{"status":"103"}`)

		// Clients without a page get all at once, without another rendering.
		renders := s.renders.Load()
		s.want(s.open(0), `{"status":"103","title":"<b>"}`)
		newer := s.open(103)
		s.want(newer, "")
		if got := s.renders.Load(); got != renders {
			t.Errorf("rendered %d times for clients who came later", got-renders)
		}
		// Clients whose pages are older share the next rendering.
		older, oldest := s.open(102), s.open(101)
		time.Sleep(2 * renderPause)
		s.want(older, `{"status":"103","title":"<b>"}`)
		s.want(oldest, `{"status":"103","title":"<b>"}`)
		if got := s.renders.Load(); got != renders+1 {
			t.Errorf("rendered %d times for two clients with older pages", got-renders)
		}
		time.Sleep(renderPause)
		s.happen("order", 104)
		s.want(newer, `{"status":"104","title":"<b>"}`)
		s.want(a, `{"status":"104"}`)
	})
}

// A page may show newer data than its place says. The last rendering may have a later place, and older data.
func TestBlocksNeverGoBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		defer s.hub.Close()
		a := s.open(100)
		s.happen("order", 101)
		s.want(a, `{"status":"101","title":"<b>"}`)
		s.stored.Store(102) // the hub has not heard of it yet
		late := s.open(100) // whose page shows 102
		time.Sleep(2 * renderPause)
		s.want(late, `{"status":"102","title":"<b>"}`)
		s.happen("order", 102)
		time.Sleep(renderPause)
		s.want(a, `{"status":"102","title":"<b>"}`) // though the block is as in the rendering before
	})
}

// The page was made, its data changed, and then its stream begins.
func TestAChangeBeforeTheStreamIsShown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		defer s.hub.Close()
		s.happen("order", 101)
		s.happen("other", 102)
		s.want(s.open(100), `{"status":"102","title":"<b>"}`)
		s.want(s.open(101), "")
	})
}

func TestFastChangesAreRenderedTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		defer s.hub.Close()
		a := s.open(100)
		for at := range event.Position(1000) { // in a second
			s.happen("order", 101+at)
			time.Sleep(time.Millisecond)
		}
		time.Sleep(renderPause)
		if got := s.renders.Load(); got < 9 || got > 11 {
			t.Errorf("rendered %d times in a second, want 10", got)
		}
		if got := a.take(); !strings.HasSuffix(got, `{"status":"1100"}`) {
			t.Errorf("the last change is not shown: %s", got)
		}
	})
}

func TestFailedRenderingsAreRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		defer s.hub.Close()
		a := s.open(100)
		s.fails.Store(true)
		s.happen("order", 101)
		time.Sleep(10 * time.Second)
		s.want(a, "")
		if got := s.renders.Load(); got > 5 {
			t.Errorf("rendered %d times in 10 s without success", got)
		}
		s.fails.Store(false)
		time.Sleep(10 * time.Second)
		s.want(a, `{"status":"101","title":"<b>"}`)
	})
}

func TestARestoredClusterResetsPages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		defer s.hub.Close()
		a := s.open(100)
		s.hub.begin(ID{event.Epoch{2}, 50})
		s.want(a, "epoch_changed")
		s.want(s.open(100), "epoch_changed")
	})
}
