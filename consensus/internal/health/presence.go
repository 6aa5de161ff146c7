package health

import (
	"cmp"
	"errors"
	"maps"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/internal/base/outage"
)

// Each node logs when another member goes away and when it returns. Raft's own lines about each failed call appear only
// at the debug level. How soon a member's absence gets a warning depends on how the member went away:
//
//	it stopped answering                         outage.Patience
//	it has not answered since this node started  outage.StartPatience
//	it announced a graceful stop                 outage.Reminder

var errNoPulse = errors.New("no answer has arrived")

// awaySince returns when the member announced its stop, or else since when it has not answered. It returns the zero time
// if the member has answered the last request.
func (r Report) awaySince() time.Time { return cmp.Or(r.stopped, r.unanswered) }

// patience returns how long the member may be away without a warning.
func (r Report) patience() time.Duration {
	switch {
	case !r.stopped.IsZero():
		return outage.Reminder
	case r.at.IsZero():
		return outage.StartPatience
	}
	return outage.Patience
}

// checkPresence logs the members that have gone away, are still away, or have returned.
func (h *Health) checkPresence(reports map[raft.ServerID]Report) {
	away := h.lastCheck.away // only the absences that are in the log
	maps.DeleteFunc(away, func(id raft.ServerID, _ outage.Outage) bool {
		_, member := reports[id]
		return !member
	})
	for id, r := range reports {
		absence, logged := away[id]
		if logged && !absence.Began().Equal(r.awaySince()) {
			h.Logger.Info("a member is back", "member", id, "after", absence.Lasted())
			delete(away, id)
			logged = false
		}
		if !logged {
			absence = outage.Since(r.awaySince())
		}
		switch {
		case !logged && !r.stopped.IsZero():
			h.Logger.Info("a member has stopped", "member", id)
		case !absence.WarningDue(r.patience(), outage.Reminder):
			continue
		case r.stopped.IsZero():
			h.Logger.Warn("a member does not answer", "member", id, "for", absence.Lasted(), "error", cmp.Or(r.err, errNoPulse))
		default:
			h.Logger.Warn("a member is still stopped", "member", id, "for", absence.Lasted())
		}
		away[id] = absence
	}
}

// AnnounceStop tells the other members that this node stops gracefully. Call it after the node has stopped answering
// requests for its pulse, because such an answer means that the node is back.
//
// The returned function waits until the announcements have arrived or peercall.AnnouncePatience has passed. It does not wait for
// members that have stopped answering.
func (h *Health) AnnounceStop() (wait func()) {
	r := h.Raft.Load()
	if r == nil || h.HasFailed() {
		return func() {}
	}
	own := h.pulse()
	own.stopping = true
	deadline, reports := time.Now().Add(peercall.AnnouncePatience), h.Reports.All()
	var arrivals []chan struct{}
	for _, s := range r.GetConfiguration().Configuration().Servers {
		if s.ID == h.ServerID {
			continue
		}
		arrived := make(chan struct{})
		h.peers.Go(s.ID, peercall.KindPulse, own.append(nil), func([]byte, error) { close(arrived) })
		if last := reports[s.ID]; !last.stopped.IsZero() || last.unanswered.IsZero() || time.Since(last.unanswered) < outage.Patience {
			arrivals = append(arrivals, arrived)
		}
	}
	return func() {
		late := time.After(time.Until(deadline))
		for _, arrived := range arrivals {
			select {
			case <-arrived:
			case <-late:
				return
			}
		}
	}
}

// AllFollow reports whether all members answer this node. On the leader, their logs must also reach the given index.
func (h *Health) AllFollow(members []raft.ServerID, index uint64) bool {
	reports := h.Reports.All()
	for _, member := range members {
		if member == h.ServerID {
			continue
		}
		r := reports[member]
		away := r.at.IsZero() || !r.failed.IsZero() || !r.stopped.IsZero()
		if away || h.Leads() && h.peers.Match(member) < index {
			return false
		}
	}
	return true
}
