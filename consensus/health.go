package consensus

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
)

// health is the part of a node that asks the other members for their pulses, tells them its
// own, and draws the conclusions: the cluster's time, whether there is space to write, the
// feature level, whose state differs, and the alarms.
type health struct {
	shared
	peers   healthNetwork
	level   uint32 // newest feature level that this binary applies
	disk    *disk
	reports *reports

	stalled  func() time.Duration            // for how long a write of the raft log has gone on
	logHeld  func() bool                     // the raft log waits for a snapshot that is on its way
	tailed   func() bool                     // readers wait for new events
	setEager func(followers []raft.ServerID) // that hear of each commit at once
	writes   healthWrites
	handover handover
	archive  healthArchive // set by newArchiving

	pulseNow  chan struct{}
	diverged  atomic.Bool
	lastCheck lastCheck
}

// lastCheck is what run keeps from one check to the next.
type lastCheck struct {
	followers    followers // of the leader
	disagreement disagreement
	raised       time.Time // when a feature level was last proposed
	offered      time.Time // when the leadership was last offered for want of space
}

// healthNetwork is the part of the Network that health uses.
type healthNetwork interface {
	Go(peer raft.ServerID, kind byte, payload []byte, done func(reply []byte, err error))
	LastAck(id raft.ServerID) time.Time
	Match(id raft.ServerID) uint64
}

// healthWrites takes commits, and refuses those that store while there is no space; see writes.
type healthWrites interface {
	submitInternal(build func(waiter uint64) []byte, done func(result []byte, err *event.Error))
	refuseStoring(why *event.Error)
}

// healthArchive exchanges the archive's progress by pulses; see archiving.
type healthArchive interface {
	tellArchive(own *pulse)
	followArchive(leader pulse)
}

// handover lets a leader with a full disk offer the leadership to others; see succession.
type handover interface {
	mayOffer(to []raft.Server) bool
	offerSoon(to []raft.Server)
}

func newHealth(s shared, cfg Config, peers healthNetwork, files *files, reads *reads, writes healthWrites, handover handover) *health {
	return &health{
		shared: s, peers: peers, level: cfg.FeatureLevel, reports: newReports(),
		disk:     newDisk(cfg.DiskSpace, cfg.DiskReserve, s.alarms),
		stalled:  func() time.Duration { return files.log.Stalled() }, // the log opens later
		logHeld:  files.logHeld,
		tailed:   reads.tailed,
		setEager: func(followers []raft.ServerID) { files.news.SetEager(followers) },
		writes:   writes,
		handover: handover,
		pulseNow: make(chan struct{}, 1),
	}
}

// open loads the notes of the last run and looks at the disk.
func (h *health) open() error {
	h.disk.measure(h.serverID)
	return h.loadDisagreement()
}

// run asks the other members for their pulses, and draws the conclusions. They
// are computed here, a few times a second; the paths of commits and reads only load
// the result.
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

// askAll asks each member for its pulse.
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

// check draws the conclusions from the members' reports.
func (h *health) check() {
	r := h.raft.Load()
	if r == nil {
		return
	}
	servers := r.GetConfiguration().Configuration().Servers
	reports := h.reports.all()
	h.checkClocks(servers, reports)
	h.checkSpace(servers, reports)
	h.checkFeatureLevel(servers, reports)
	h.checkHashes(servers, reports)
	h.checkReplication(r, servers)
	h.checkTails(r, reports)
	h.checkArchive(r, reports)
}

// checkArchive passes the leader's pulse on, if it is fresh.
func (h *health) checkArchive(r *raft.Raft, reports map[raft.ServerID]report) {
	_, leader := r.LeaderWithID()
	if leader == h.serverID {
		h.archive.followArchive(h.pulse())
	} else if time.Since(reports[leader].at) < pulseFresh {
		h.archive.followArchive(reports[leader].pulse)
	}
}

// checkTails has a leader tell each commit at once to the members at which readers wait. The other
// members hear of it with the next entry, which saves a message.
func (h *health) checkTails(r *raft.Raft, reports map[raft.ServerID]report) {
	var eager []raft.ServerID
	for member, report := range reports {
		if report.tailed && r.State() == raft.Leader && time.Since(report.at) < pulseFresh {
			eager = append(eager, member)
		}
	}
	h.setEager(eager)
}

// askPulse asks one member. Half of the time until the answer is taken as its way
// back; the other node's clock is known that well.
func (h *health) askPulse(member raft.ServerID) {
	sent := time.Now()
	h.peers.Go(member, kindPulse, nil, func(reply []byte, err error) {
		if err != nil {
			h.reports.take(member, func(r *report) { r.failed = time.Now() }) // it is down, or the way to it
			return
		}
		took := time.Since(sent)
		p, err := parsePulseReply(reply)
		if err != nil || p.serverID != string(member) {
			h.logger.Debug("pulse cannot be used", "member", member, "answered_as", p.serverID, "error", err)
			h.reports.take(member, nil)
			return
		}
		h.reports.take(member, func(r *report) {
			r.pulse, r.at, r.failed = p, time.Now(), time.Time{}
			r.checkpoints = core.AddCheckpoint(r.checkpoints, p.checkpoint)
			if took <= maxClockError*2 {
				r.clockAt, r.anchor = r.at, p.clock+int64(took/2)-h.clocks.elapsed()
			}
		})
	})
}

// servePulse answers another node, which may tell of itself as it asks. It must
// not wait for anything. The disk is measured anew: the leader may be about to refuse
// writes, or to hand over to this node.
func (h *health) servePulse(payload []byte, reply func([]byte)) {
	if len(payload) > 0 {
		if told, err := decodePulse(payload); err != nil {
			h.logger.Debug("pulse that was told cannot be used", "error", err)
		} else {
			h.reports.tell(raft.ServerID(told.serverID), told.checkpoint)
		}
	}
	h.disk.measure(h.serverID)
	p := h.pulse()
	reply(p.append([]byte{replyOK}))
}

// pulse returns this node's own pulse.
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
	}
	h.archive.tellArchive(&p)
	return p
}

// stalledAfter is how long a write of the raft log takes before the node says
// that it is stalled.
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

func (h *health) pulseOf(member raft.ServerID, reports map[raft.ServerID]report, now time.Time) Pulse {
	last, age := reports[member].pulse, now.Sub(reports[member].at)
	if member == h.serverID {
		last, age = h.pulse(), 0
	}
	p := Pulse{Known: last.serverID != "", Stalled: last.stalled,
		DiskFree: last.disk.free, DiskTotal: last.disk.total, DiskReserve: last.disk.reserve,
		FeatureLevel: last.feature, Checkpoint: last.checkpoint, Erased: last.erased}
	if p.Known {
		p.Age = age
	}
	p.ClockSkew, p.ClockKnown = h.clockSkew(member, reports, now)
	return p
}

// pulseSoon wakes the exchange before its time; it never waits.
func (h *health) pulseSoon() {
	wakeup.Send(h.pulseNow)
}

// Now is the time of the cluster, by which timers are due, in nanoseconds since
// 1970. It may go back.
func (h *health) Now() int64 { return h.clocks.now() }
