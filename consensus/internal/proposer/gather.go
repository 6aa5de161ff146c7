package proposer

import "time"

// Under load, most callers commit again as soon as they have their results. They would just miss the next entry, and so
// stay in groups that take turns. Each group costs every node a message and a sync.
//
// So if at least crowdedCommits commits are under way when an entry ends, the next entry waits for gatheredPercent of
// their number. It waits no longer than the last entry took, and no longer than maxGathering.
//
// Independent callers do not come back, and a wait only delays them. So after a wait has run out of time, the next
// restEntries entries do not wait.
const (
	restEntries     = 16
	gatheredPercent = 90
	maxGathering    = 4 * time.Millisecond
)

// gathering is the state of that wait. Proposer.mu guards it.
type gathering struct {
	expected  int         // the number of commits for which the next entry waits, or 0
	timer     *time.Timer // ends the wait
	announce  func(bool)  // see New
	announced bool
	rest      int // the number of entries that must end before the next wait
}

// gatherLocked is called when an entry has ended, while its commits still count as in flight.
func (p *Proposer) gatherLocked(entryTime time.Duration) {
	if p.gathering.rest > 0 {
		p.gathering.rest--
		return
	}
	load := p.flying + len(p.queue)
	if load < crowdedCommits || p.term == 0 || p.isDistant() {
		return
	}
	p.gathering.expected = load * gatheredPercent / 100
	p.gathering.timer.Reset(min(entryTime, maxGathering))
}

func (p *Proposer) endGathering() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.queue) < p.gathering.expected {
		p.gathering.rest = restEntries
	}
	p.stopGatheringLocked()
	p.wakeIfDueLocked()
}

func (p *Proposer) stopGatheringLocked() {
	p.gathering.expected = 0
	p.gathering.timer.Stop()
	p.announceLocked()
}

// announceLocked tells whether another entry will probably follow at once, if that has changed.
func (p *Proposer) announceLocked() {
	g := &p.gathering
	follows := (p.flying >= crowdedCommits || g.expected > 0 || g.announced && len(p.queue) > 0) && !p.isDistant()
	if follows != g.announced {
		g.announced = follows
		g.announce(follows)
	}
}

// isDistant reports whether the round trip to the followers is long. Entries then overlap instead; see dueLocked.
func (p *Proposer) isDistant() bool {
	count, _ := p.distances.Overlap()
	return count > 0
}
