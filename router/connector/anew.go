package connector

import (
	"fmt"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/links"
)

// A link that cannot go on must be created again. A new link begins now unless it is told otherwise, which
// would drop the backlog. So the reason of the stopped link names the start that keeps it.

// checkCluster stops a link that finds another cluster at its address. The old link should go last,
// since it keeps its backlog from retention.
func (s *dialedLink) checkCluster(l *links.Link, found event.Epoch) error {
	if len(l.Peer) == 0 || found == l.Peer.Cluster() {
		return nil
	}
	v := s.cfg.Node.View()
	defer v.Close()
	return invalid("another cluster is at the address: %s, and not %s; correct the address, or create a new link with --from %s to keep the backlog, and then remove this one",
		found, l.Peer.Cluster(), backlogStart(v, l, l.Held))
}

// backlogStart returns the value of --from with which a new link misses nothing that l owes. The other
// side has this side's events up to sent. If in doubt it begins earlier: destinations drop duplicates.
func backlogStart(v *core.View, l *links.Link, sent event.Position) string {
	if len(l.Config.Receive)+len(l.Config.Share) == 0 {
		return fmt.Sprint(min(sent, v.Journal().Last()) + 1)
	}
	stamp := l.Stamp // a position belongs to one journal, and a time to both
	if len(l.Config.Sends()) > 0 && sent < v.Journal().Last() {
		oldest, err := v.Journal().Get(sent + 1)
		if err != nil {
			return "first" // the event is deleted, so its time is not known
		}
		stamp = min(stamp, oldest.Stamp)
	}
	if stamp == 0 {
		return "first"
	}
	return time.Unix(0, stamp).UTC().Format(time.RFC3339)
}
