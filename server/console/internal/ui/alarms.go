package ui

import (
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/server/console/internal/health"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/explain"
)

// Health returns what needs a person. A visit reads it at most once.
func (v *Visit) Health() health.Report {
	if v.KnownHealth == nil {
		mayRead := func(kind core.Object) bool { return v.MaySome(core.Read, kind) }
		h, _ := Remember(v, "health", 5*time.Second, func() (health.Report, error) { return health.Read(v.Ctx, v.Client, mayRead) })
		v.KnownHealth = &h
	}
	return *v.KnownHealth
}

// SetFailures gives the visit's health newer failures, so that the badge in the navigation has the page's number.
func (v *Visit) SetFailures(f client.Failures) {
	v.Health()
	v.KnownHealth.Failures = f
}

// HasNoLeader reports whether the visit has read the health, and the nodes know no leader.
func (v *Visit) HasNoLeader() bool {
	if v.KnownHealth == nil {
		return false
	}
	status, answered := explain.Members(v.KnownHealth.Nodes)
	return answered && status.LeaderID == ""
}

// MissingPermissions returns the alarms about permissions that block a workflow.
func (v *Visit) MissingPermissions(kind, name string) []string {
	return explain.MissingPermissions(v.Health().Alarms, kind, name)
}

// Alarms returns the alarms that make an object red in the overview.
func (v *Visit) Alarms(kind, name string) []explain.Alarm {
	return slices.DeleteFunc(slices.Clone(v.Health().Alarms), func(a explain.Alarm) bool { return a.Kind != kind || a.Name != name })
}

// WithAlarm returns the status of an object, which is red if the object is red in the overview.
func (v *Visit) WithAlarm(kind, name string, s show.Status) show.Status {
	return v.Health().WithAlarm(kind, name, s)
}
