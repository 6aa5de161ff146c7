package log

import "github.com/edri-io/edri/event"

// SetEvent purges one event, whose stream keeps its others.
func (p *Purges) SetEvent(position event.Position) { treesToChange(p).events.Insert(position) }

// HasEvent reports whether SetEvent has purged the event at a position.
func (p *Purges) HasEvent(position event.Position) bool {
	return p != nil && treesToRead(p).events.Contains(position)
}

// ForgetEvents is Forget for single events. It returns their positions in ascending order.
func (p *Purges) ForgetEvents(first event.Position) (gone []event.Position) {
	for {
		position, ok := treesToRead(p).events.Min()
		if !ok || position >= first {
			return gone
		}
		treesToChange(p).events.Delete(position)
		gone = append(gone, position)
	}
}

// eventsIn returns the single events that are purged from one position to another, both included.
func (p *Purges) eventsIn(from, to event.Position) (list []event.Position) {
	if p == nil {
		return nil
	}
	treesToRead(p).events.Ascend(from, func(position event.Position) bool {
		if position <= to {
			list = append(list, position)
		}
		return position < to
	})
	return list
}
