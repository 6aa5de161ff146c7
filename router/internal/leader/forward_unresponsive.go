package leader

import (
	"time"

	"github.com/edri-io/edri/event"
)

// Several linked clusters may answer one request type. A cluster whose workers are down still accepts requests, and no
// other cluster may take them afterwards. So the leader avoids a cluster that has stopped answering.
const (
	avoidAfter = int64(2 * time.Second) // how long a cluster may leave all its requests unanswered
	avoidFor   = int64(time.Minute)     // how long the cluster is then avoided, before one request tests it
)

// unresponsive holds, for each linked cluster that owes an answer, the cluster time from which the leader avoids it.
type unresponsive map[event.Epoch]int64

func (s unresponsive) avoids(cluster event.Epoch, now int64) bool {
	from, owes := s[cluster]
	return owes && from <= now && now < from+avoidFor
}

// asked records that a request was given to a linked cluster.
func (q *queue) asked(cluster event.Epoch, now int64) {
	if q.unresponsive == nil {
		q.unresponsive = unresponsive{}
	}
	if from, owes := q.unresponsive[cluster]; !owes {
		q.unresponsive[cluster] = now + avoidAfter
	} else if now >= from+avoidFor {
		q.unresponsive[cluster] = now
	}
}

// answered records that a member has answered a request.
func (m *Member) answered() {
	if m.queue != nil {
		delete(m.queue.unresponsive, m.cluster)
	}
}
