package leader

import "github.com/edri-io/edri/event"

// HandlesDeleted reports whether a member may still be handling a deleted event at or below a position, and so may yet
// commit its effects. Deleted events that only wait do not count, because they are never delivered. Errors have the
// code not_leader, or the code unavailable while a new leader is still loading.
func (r *Leader) HandlesDeleted(to event.Position) (bool, error) {
	d, err := r.leader()
	if err != nil {
		return false, err
	}
	defer d.mu.Unlock()
	v := d.node.View()
	defer v.Close()
	for _, q := range d.subs.queues {
		for p, it := range q.open {
			// While a new leader waits for members to reconnect, it does not know which events they have.
			if p > to || it.state != stateLeased && !q.adopting() {
				continue
			}
			if _, err := v.Journal().Get(p); err != nil {
				return event.CodeOf(err) == event.CodeCompacted, ignoreCompacted(err)
			}
		}
	}
	return false, nil
}
