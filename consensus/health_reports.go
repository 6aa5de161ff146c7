package consensus

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
)

const (
	pulseInterval = time.Second
	// A member that has told nothing for this long is not counted on.
	pulseFresh = 5 * time.Second
)

// reports are the last pulses of the other members.
type reports struct {
	mu       sync.Mutex
	byMember map[raft.ServerID]*report
	news     chan struct{} // closed when a report comes, or will not, and replaced
}

// report is the last pulse of one member. Its times are of this node's monotonic
// clock, which no correction of the clock touches.
type report struct {
	pulse
	since   time.Time // when this node began to ask the member
	at      time.Time // when it came; zero: never
	clockAt time.Time // when its clock was last read well enough; zero: never
	anchor  int64     // its clock then, less this node's monotonic one: see clocks
	asked   time.Time // when the request that is under way was sent; zero: none is
	failed  time.Time // when the last request failed; zero: it was answered

	checkpoints []core.Checkpoint // that it told, oldest first; replaced, never changed
}

func newReports() *reports {
	return &reports{byMember: map[raft.ServerID]*report{}, news: make(chan struct{})}
}

// keep forgets who is no member any more and returns those to be asked now: a
// member that owes an answer is not asked again.
func (b *reports) keep(servers []raft.Server, self raft.ServerID, now time.Time) []raft.ServerID {
	b.mu.Lock()
	defer b.mu.Unlock()
	known := b.byMember
	b.byMember = make(map[raft.ServerID]*report, len(servers))
	var ask []raft.ServerID
	for _, s := range servers {
		if s.ID == self {
			continue
		}
		r := known[s.ID]
		if r == nil {
			r = &report{since: now}
		}
		b.byMember[s.ID] = r
		if r.asked.IsZero() {
			r.asked = now
			ask = append(ask, s.ID)
		}
	}
	return ask
}

// take takes in the answer of a member, if it gave one. A member that was removed
// meanwhile is not listened to.
func (b *reports) take(member raft.ServerID, update func(r *report)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.byMember[member]
	if r == nil {
		return
	}
	r.asked = time.Time{}
	if update != nil {
		update(r)
	}
	close(b.news)
	b.news = make(chan struct{})
}

// tell takes in the checkpoint that a member told without being asked.
func (b *reports) tell(member raft.ServerID, told core.Checkpoint) {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.byMember[member]
	if r == nil || slices.Contains(r.checkpoints, told) {
		return
	}
	r.checkpoints = core.AddCheckpoint(r.checkpoints, told)
	close(b.news)
	b.news = make(chan struct{})
}

// all returns copies of the reports.
func (b *reports) all() map[raft.ServerID]report {
	b.mu.Lock()
	defer b.mu.Unlock()
	list := make(map[raft.ServerID]report, len(b.byMember))
	for id, r := range b.byMember {
		list[id] = *r
	}
	return list
}

// watch returns a channel that is closed when the next report comes.
func (b *reports) watch() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.news
}
