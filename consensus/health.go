package consensus

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/outage"
	"github.com/edri-io/edri/internal/base/wakeup"
)

// health is the part of a node that exchanges pulses (health reports) with the other members. From the pulses it
// derives the cluster's time and feature level. It also detects full disks and nodes whose states differ, and raises
// alarms.
type health struct {
	shared
	peers   healthNetwork
	level   uint32 // highest feature level that this binary supports
	disk    *disk
	reports *reports

	stalled  func() time.Duration            // how long the current write to the Raft log has taken
	logHeld  func() bool                     // whether a snapshot transfer prevents log truncation
	tailed   func() bool                     // whether readers on this node wait for new events
	setEager func(followers []raft.ServerID) // sets the followers that are told of each commit at once
	writes   healthWrites
	handover handover
	archive  healthArchive // set before the node opens

	pulseNow  chan struct{}
	diverged  atomic.Bool
	lastCheck lastCheck
}

// lastCheck holds the values that health.run keeps between two checks.
type lastCheck struct {
	followers    followers                       // replication progress, if this node leads
	away         map[raft.ServerID]outage.Outage // the members whose absence was logged
	disagreement disagreement
	raised       time.Time // when a feature level was last proposed
	offered      time.Time // when this node last offered the leadership because its disk was low
}

// healthNetwork has the methods of Network that the type health uses.
type healthNetwork interface {
	Go(peer raft.ServerID, kind byte, payload []byte, done func(reply []byte, err error))
	LastAck(id raft.ServerID) time.Time
	Match(id raft.ServerID) uint64
}

// healthWrites lets the health checks submit commits, and block writes while disks are full.
type healthWrites struct {
	submitInternal func(build func(waiter uint64) []byte, done func(result []byte, err *event.Error))
	refuseStoring  func(why *event.Error)
}

// healthArchive adds the archive's upload progress to this node's health report (pulse), and reads it from the leader's
// report.
type healthArchive struct {
	tellArchive   func(own *pulse)
	followArchive func(leader pulse)
}

// handover lets a leader with a full disk offer the leadership to other nodes. The type succession implements it.
type handover interface {
	mayOffer(to []raft.Server) bool
	offerSoon(to []raft.Server)
}

func newHealth(s shared, peers healthNetwork, level uint32, space *disk, f *files, tailed func() bool, writes healthWrites, handover handover) *health {
	return &health{
		shared: s, peers: peers, level: level, reports: newReports(),
		disk:     space,
		stalled:  func() time.Duration { return f.log.Stalled() }, // a closure, since the log is not open yet
		logHeld:  f.logHeld,
		tailed:   tailed,
		setEager: func(followers []raft.ServerID) { f.news.SetEager(followers) },
		writes:   writes,
		handover: handover,
		pulseNow: make(chan struct{}, 1),

		lastCheck: lastCheck{away: map[raft.ServerID]outage.Outage{}},
	}
}

// open measures the free disk space. It also loads the saved list of nodes whose state differed from this node's state
// before the restart.
func (h *health) open() error {
	h.disk.measure(h.serverID)
	return h.loadDisagreement()
}

// run asks the other nodes for their health reports (pulses), and evaluates the reports a few times a second. Commits
// and reads use the stored results, and evaluate nothing themselves.
func (h *health) run() {
	defer h.tasks.Done()
	ticker := time.NewTicker(pulseInterval)
	defer ticker.Stop()
	for {
		news := h.reports.watch()
		select {
		case <-ticker.C:
			h.askAll()
		case <-h.pulseNow:
			h.askAll()
		case <-news:
		case <-h.closing:
			return
		}
		h.check()
	}
}

// askAll measures this node's disk, and asks each other node for its health report.
func (h *health) askAll() {
	h.disk.measure(h.serverID)
	r := h.raft.Load()
	if r == nil {
		return
	}
	servers := r.GetConfiguration().Configuration().Servers
	for _, member := range h.reports.keep(servers, h.serverID, time.Now()) {
		h.askPulse(member)
	}
}

// check evaluates the latest health reports of the nodes.
func (h *health) check() {
	r := h.raft.Load()
	if r == nil {
		return
	}
	servers := r.GetConfiguration().Configuration().Servers
	reports := h.reports.all()
	h.checkPresence(reports)
	h.checkDistances(servers, reports)
	h.checkClocks(servers, reports)
	h.checkSpace(servers, reports)
	h.checkFeatureLevel(servers, reports)
	h.checkHashes(servers, reports)
	h.checkReplication(r, servers)
	h.checkTails(r, reports)
	h.checkArchive(r, reports)
}

// checkArchive passes the leader's health report to h.archive, so that this node learns the progress of the uploads. It
// ignores a report that is too old.
func (h *health) checkArchive(r *raft.Raft, reports map[raft.ServerID]report) {
	_, leader := r.LeaderWithID()
	if leader == h.serverID {
		h.archive.followArchive(h.pulse())
	} else if time.Since(reports[leader].at) < pulseFresh {
		h.archive.followArchive(reports[leader].pulse)
	}
}

// checkTails selects the followers on which readers wait for new events. The leader tells them of each commit at once.
// The other followers learn of a commit with the next entry, which saves a message.
func (h *health) checkTails(r *raft.Raft, reports map[raft.ServerID]report) {
	var eager []raft.ServerID
	for member, report := range reports {
		if report.tailed && r.State() == raft.Leader && time.Since(report.at) < pulseFresh {
			eager = append(eager, member)
		}
	}
	h.setEager(eager)
}

// askPulse asks one node for its health report, which includes its clock. askPulse assumes that the reply took half of
// the round trip, so its estimate of that clock may be wrong by up to half a round trip.
func (h *health) askPulse(member raft.ServerID) {
	sent := time.Now()
	h.peers.Go(member, kindPulse, nil, func(reply []byte, err error) {
		if err != nil {
			h.reports.take(member, func(r *report) { r.failed, r.err = time.Now(), err }) // the member is down or unreachable
			return
		}
		took := time.Since(sent)
		p, err := parsePulseReply(reply)
		if err != nil || p.serverID != string(member) {
			h.logger.Debug("pulse cannot be used", "member", member, "answered_as", p.serverID, "error", err)
			h.reports.take(member, func(r *report) { r.err = err })
			return
		}
		h.reports.take(member, func(r *report) {
			r.pulse, r.at, r.failed = p, time.Now(), time.Time{}
			r.unanswered, r.err = time.Time{}, nil
			if sent.After(r.stopped) { // an earlier answer may arrive after the announcement
				r.stopped = time.Time{}
			}
			r.checkpoints = core.AddCheckpoint(r.checkpoints, p.checkpoint)
			r.addTrip(took)
			if len(r.trips) < minTripSamples {
				h.pulseSoon()
			}
			if took <= maxClockError*2 {
				r.clockAt, r.anchor = r.at, p.clock+int64(took/2)-h.clocks.elapsed()
			}
		})
	})
}

// servePulse answers another node's request for this node's health report (pulse). The request may carry that node's
// own report. servePulse must not block. It measures the disk again, because the leader may be about to refuse writes
// or to transfer the leadership to this node.
func (h *health) servePulse(payload []byte, reply func([]byte)) {
	if len(payload) > 0 {
		if told, err := decodePulse(payload); err != nil {
			h.logger.Debug("pulse that was told cannot be used", "error", err)
		} else if told.stopping {
			h.reports.stop(raft.ServerID(told.serverID), time.Now())
		} else {
			h.reports.tell(raft.ServerID(told.serverID), told.checkpoint)
		}
	}
	h.disk.measure(h.serverID)
	p := h.pulse()
	reply(p.append([]byte{replyOK}))
}

// pulse returns this node's own health report.
func (h *health) pulse() pulse {
	state := h.core.Load()
	p := pulse{
		serverID: string(h.serverID),
		clock:    h.clocks.own().UnixNano(),
		stalled:  h.stalled() > stalledAfter,
		disk:     *h.disk.latest.Load(),
		feature:  h.level,

		checkpoint: state.Meta().Checkpoint,
		erased:     state.Erased(),
		tailed:     h.tailed(),
		roundTrips: h.distances.all(),
	}
	h.archive.tellArchive(&p)
	return p
}

// If a write to the Raft log takes longer than stalledAfter, the node tells the other nodes that its disk is stalled.
const stalledAfter = time.Second

func parsePulseReply(b []byte) (pulse, error) {
	if len(b) == 0 {
		return pulse{}, errBadReply
	}
	if b[0] == replyError {
		refused, err := event.DecodeError(b[1:])
		if err != nil {
			return pulse{}, errBadReply
		}
		return pulse{}, refused
	}
	return decodePulse(b[1:])
}

func (h *health) pulseOf(member raft.ServerID, reports map[raft.ServerID]report, now time.Time) memberHealth {
	last, age := reports[member].pulse, now.Sub(reports[member].at)
	if member == h.serverID {
		last, age = h.pulse(), 0
	}
	p := memberHealth{Known: last.serverID != "", Stalled: last.stalled,
		DiskFree: last.disk.free, DiskTotal: last.disk.total, DiskReserve: last.disk.reserve,
		FeatureLevel: last.feature, Checkpoint: last.checkpoint, Erased: last.erased}
	if p.Known {
		p.Age = age
	}
	p.ClockSkew, p.ClockKnown = h.clockSkew(member, reports, now)
	return p
}

// pulseSoon makes health.run ask the other nodes for their health reports now, instead of at its next tick. It never
// blocks.
func (h *health) pulseSoon() {
	wakeup.Send(h.pulseNow)
}

// Now returns the cluster's time in nanoseconds since 1970. Timers fire by this time. It may move backwards.
func (h *health) Now() int64 { return h.clocks.now() }

// memberHealth has the fields of consensus.Pulse, which explains them.
type memberHealth struct {
	Known        bool
	Age          time.Duration
	ClockKnown   bool
	ClockSkew    time.Duration
	Stalled      bool
	DiskFree     uint64
	DiskTotal    uint64
	DiskReserve  uint64
	FeatureLevel uint32
	Checkpoint   core.Checkpoint
	Erased       event.Position
}
