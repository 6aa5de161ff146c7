package console

import (
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/server/explain"
)

// health returns what needs a person. A visit reads it at most once.
func (v *visit) health() health {
	if v.knownHealth == nil {
		mayRead := func(kind core.Object) bool { return v.MaySome(core.Read, kind) }
		h, _ := remember(v, "health", 5*time.Second, func() (health, error) { return readHealth(v.ctx, v.client, mayRead) })
		v.knownHealth = &h
	}
	return *v.knownHealth
}

// SetFailures gives the visit's health newer failures, so that the badge in the navigation has the page's number.
func (v *visit) SetFailures(f client.Failures) {
	v.health()
	v.knownHealth.Failures = f
}

// HasNoLeader reports whether the visit has read the health, and the nodes know no leader.
func (v *visit) HasNoLeader() bool {
	if v.knownHealth == nil {
		return false
	}
	status, answered := explain.Members(v.knownHealth.Nodes)
	return answered && status.LeaderID == ""
}

// MissingPermissions returns the alarms about permissions that block a workflow.
func (v *visit) MissingPermissions(kind, name string) []string {
	return explain.MissingPermissions(v.health().Alarms, kind, name)
}

// Alarms returns the alarms that make an object red in the overview.
func (v *visit) Alarms(kind, name string) []explain.Alarm {
	return slices.DeleteFunc(slices.Clone(v.health().Alarms), func(a explain.Alarm) bool { return a.Kind != kind || a.Name != name })
}

// WithAlarm returns the status of an object, which is red if the object is red in the overview.
func (v *visit) WithAlarm(kind, name string, s status) status {
	return v.health().withAlarm(kind, name, s)
}
