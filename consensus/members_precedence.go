package consensus

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
)

// Only one membership change runs at a time, and a node that cannot join asks again for as long as it runs. So a change
// whose new node has no vote yet gives way to the changes that an operator needs more. Unless that node is removed, it
// asks again, and joins afterwards.

// makeWay abandons the pending change if the next change takes precedence. The caller holds members.changing.
func (d *driver) makeWay(known knownMembers, next core.Change) error {
	if known.joiner() == "" || !d.givesWay(*known.pending, next) {
		return nil
	}
	return d.abandon(*known.pending, known, fmt.Sprintf("another change goes first: %s", next))
}

// givesWay reports whether a pending join or replacement must end, so that the next change can begin.
func (d *driver) givesWay(pending, next core.Change) bool {
	switch {
	case next.Kind == core.ChangeJoin:
		return false
	case next.Old == pending.New:
		return true
	case pending.Number != d.number:
		return false // the driver has not looked at this change yet
	case !d.stuck.IsZero() && time.Since(d.stuck) > deadAfter:
		return true
	}
	// A node that answers may still never catch up.
	return d.dropsLostNode(next) && !d.dropsLostNode(pending)
}

// dropsLostNode reports whether a change replaces or removes a node that does not answer.
func (d *driver) dropsLostNode(c core.Change) bool {
	if c.Old == "" {
		return false
	}
	silent, _ := d.silent(raft.ServerID(c.Old))
	return silent
}
