package health

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
)

// Reports holds the latest health report of each other node.
type Reports struct {
	mu       sync.Mutex
	byMember map[raft.ServerID]*Report
	news     chan struct{} // closed and replaced when a report arrives or a request fails
}

// Report holds the latest health report (pulse) of one other node. Its times use this node's monotonic clock, so
// changes of the system time do not affect them.
type Report struct {
	Pulse
	since   time.Time // when this node began to ask the member
	at      time.Time // when the pulse arrived; zero if none has
	clockAt time.Time // when the member's clock was last read accurately enough; zero if never
	anchor  int64     // the member's clock at clockAt minus this node's monotonic clock; see clocks
	asked   time.Time // when the pending request was sent; zero if none is pending
	failed  time.Time // when the last request failed; zero if the last request was answered

	unanswered time.Time // when the first request since the last pulse was sent; zero if there is none
	err        error     // why the last request brought no pulse; nil if it did
	stopped    time.Time // when the member announced its graceful stop; zero if it has answered since

	// checkpoints has the cluster member's reported state hashes, oldest first. The slice is replaced, never changed in
	// place.
	checkpoints []core.Checkpoint

	// trips are the durations of the last health checks sent to the node, oldest first. The slice is replaced, never
	// changed.
	trips []time.Duration
}

func newReports() *Reports {
	return &Reports{byMember: map[raft.ServerID]*Report{}, news: make(chan struct{})}
}

// keep drops the reports of nodes that have left the cluster, and returns the nodes to ask for a health report now. It
// leaves out nodes that have not answered the last request yet.
func (b *Reports) keep(servers []raft.Server, self raft.ServerID, now time.Time) []raft.ServerID {
	b.mu.Lock()
	defer b.mu.Unlock()
	known := b.byMember
	b.byMember = make(map[raft.ServerID]*Report, len(servers))
	var ask []raft.ServerID
	for _, s := range servers {
		if s.ID == self {
			continue
		}
		r := known[s.ID]
		if r == nil {
			r = &Report{since: now}
		}
		b.byMember[s.ID] = r
		if r.asked.IsZero() {
			r.asked = now
			r.unanswered = cmp.Or(r.unanswered, now)
			ask = append(ask, s.ID)
		}
	}
	return ask
}

// take records that the request for a node's health report has ended. The optional callback may then change the node's
// stored report. It ignores a node that was removed meanwhile.
func (b *Reports) take(member raft.ServerID, update func(r *Report)) {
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

// tell records a state hash that another node sent without being asked. A node does that before it stops because its
// state differs.
func (b *Reports) tell(member raft.ServerID, told core.Checkpoint) {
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

// stop records that another node has announced its graceful stop. This node may not have asked that node yet.
func (b *Reports) stop(member raft.ServerID, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.byMember[member] == nil {
		b.byMember[member] = &Report{since: now}
	}
	b.byMember[member].stopped = now
	close(b.news)
	b.news = make(chan struct{})
}

// StoppedAt returns when a member announced its graceful stop, or the zero time if it has reported its health since.
func (b *Reports) StoppedAt(member raft.ServerID) time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	if r := b.byMember[member]; r != nil {
		return r.stopped
	}
	return time.Time{}
}

// All returns copies of the reports.
func (b *Reports) All() map[raft.ServerID]Report {
	b.mu.Lock()
	defer b.mu.Unlock()
	list := make(map[raft.ServerID]Report, len(b.byMember))
	for id, r := range b.byMember {
		list[id] = *r
	}
	return list
}

// watch returns a channel that is closed when the next health report arrives from another node.
func (b *Reports) watch() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.news
}
