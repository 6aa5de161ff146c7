package router

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// sweep proposes to delete the rows that seeks and deleted subscriptions have left behind. It deletes a limited number
// at each tick.
func (d *dispatcher) sweep() error {
	if !d.garbage || d.sweeping {
		return nil
	}
	v := d.node.View()
	defer v.Close()
	number, found, err := GarbageOf(v)
	if err != nil {
		return err
	}
	d.garbage = found
	if !found {
		return nil
	}
	d.sweeping = true
	d.node.Enqueue(ops.Sweep, encodeSweep(number, maxSweep), func(err *event.Error) {
		d.inbox.add(outcome{failed: err != nil, then: func() { d.sweeping = false }})
	})
	return nil
}
