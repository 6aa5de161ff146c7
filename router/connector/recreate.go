package connector

import (
	"fmt"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/links"
)

// A link that cannot continue must be created again. By default a new link starts at the current position, which
// would drop the backlog. So the error of a stopped link names the --from value that keeps the backlog.

// checkCluster stops a link that finds a different cluster at its address. The error advises to remove the old link
// last, because that link protects the backlog from retention.
func (s *dialedLink) checkCluster(l *links.Link, found event.Epoch) error {
	if len(l.Peer) == 0 || found == l.Peer.Cluster() {
		return nil
	}
	v := s.cfg.Node.View()
	defer v.Close()
	return invalid("another cluster is at the address: %s, and not %s; correct the address, or create a new link with --from %s to keep the backlog, and then remove this one",
		found, l.Peer.Cluster(), backlogStart(v, l, l.Held))
}

// backlogStart returns the --from value with which a new link copies all events that l has not copied yet. It takes the
// position up to which the other cluster has received this cluster's events. If in doubt, it returns an earlier start,
// because destinations drop duplicates.
func backlogStart(v *core.View, l *links.Link, sent event.Position) string {
	if len(l.Config.Receive)+len(l.Config.Share) == 0 {
		return fmt.Sprint(min(sent, v.Journal().Last()) + 1)
	}
	stamp := l.Stamp // Use a time, because a position is valid in only one of the two journals.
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
