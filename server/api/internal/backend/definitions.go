package backend

import (
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/cron"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/saferules"
)

// definitions reads the stored definitions for a caller. A refusal tells something about them, so a caller without the
// permission to change one finds none.
type definitions struct {
	service *Service
	grants  func() (consensus.Grants, uint64) // nil allows everything
}

var _ saferules.Stored = (*definitions)(nil)

func (d *definitions) mayDefine(object core.Object, name string) bool {
	return d.may(core.Right{Verb: core.Define, Object: object, Name: name})
}

func (d *definitions) may(right core.Right) bool {
	if d.grants == nil {
		return true
	}
	grants, _ := d.grants()
	return grants.Everything() || grants.Allows(right)
}

func (d *definitions) Schedule(name string) (spec []byte, fired uint64) {
	if !d.mayDefine(core.Schedules, name) {
		return nil, 0
	}
	v := d.service.Config.Node.View()
	defer v.Close()
	schedule, _ := cron.ScheduleOf(v, name) // without it, each setting counts as new
	return schedule.Wire, schedule.Fired
}

func (d *definitions) Subscription(name string) []byte {
	if !d.mayDefine(core.Subscriptions, name) {
		return nil
	}
	v := d.service.Config.Node.View()
	defer v.Close()
	subscription, _, _ := router.SubscriptionOf(v, name) // without it, each setting counts as new
	return subscription.Wire
}

func (d *definitions) RepeatsPlainID(later []byte) bool {
	node := d.service.Config.Node
	repeats, err := cron.RepeatsPlainID(node.View, later, node.Now())
	return repeats && err == nil // the node's checks refuse a malformed operation
}
