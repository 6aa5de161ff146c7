package access

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

// The ready-made roles. Each cluster has them, and nobody changes them, but see later.
const (
	Admin    = "admin"    // everything
	Operator = "operator" // the cluster itself, but neither its data nor its roles
	Backup   = "backup"   // backups, which have all data
	Reader   = "reader"   // all events, keys and lists
	Writer   = "writer"   // programs that produce and read
	Worker   = "worker"   // programs that also handle events and run workflows
	OnCall   = "oncall"   // people who answer alarms
	Link     = "link"     // the other side of a link
)

// later has the ready-made roles that are newer than the first clusters with roles, with their feature
// levels. A role of the users with such a name takes the ready-made role's place.
var later = map[string]uint32{OnCall: feature.OnCallRole, Link: feature.Links}

var (
	reads  = grant([]core.Verb{core.Read}, core.Streams, core.Subscriptions, core.Keys, core.Blobs, core.Schedules, core.Workflows, core.Producers, core.EventTypes, core.Links, core.Queues)
	writes = grant([]core.Verb{core.Append, core.Respond, core.Write, core.Produce, core.Start, core.Signal},
		core.Streams, core.Sources, core.Keys, core.Blobs, core.Producers, core.Workflows)
	works = grant([]core.Verb{core.Define, core.Control, core.Consume, core.Work, core.Use},
		core.Subscriptions, core.Keys, core.Schedules, core.Workflows, core.EventTypes, core.Queues)
	sees = Grant{May: []core.Verb{core.Read}, Names: map[core.Object][]string{core.Cluster: {core.PartStatus}}}
)

// readyMade has the roles that are in no row. That of admin is everything, see Rights.
var readyMade = map[string][]Grant{
	Admin: nil,
	Operator: {{May: []core.Verb{core.Read, core.Control}, Names: map[core.Object][]string{
		core.Cluster: {core.PartStatus, core.PartMembers, core.PartRetention, core.PartMetrics, core.PartProfiles},
	}}},
	Backup: {sees, {May: []core.Verb{core.Read}, Names: map[core.Object][]string{core.Cluster: {core.PartBackup}}}},
	OnCall: {
		{May: []core.Verb{core.Read}, Names: map[core.Object][]string{core.Cluster: {core.PartStatus, core.PartMetrics}}},
		grant([]core.Verb{core.Read}, core.Streams, core.Producers, core.EventTypes),
		grant([]core.Verb{core.Read, core.Control}, core.Subscriptions, core.Schedules, core.Workflows, core.Links, core.Queues),
	},
	Link: {
		sees,
		grant([]core.Verb{core.Connect}, core.Links),
		grant([]core.Verb{core.Read, core.Append, core.Respond}, core.Streams, core.Sources),
		{May: []core.Verb{core.Read, core.Define, core.Consume}, Names: map[core.Object][]string{core.Subscriptions: {"edri.answer.*"}}},
	},
	Reader: {sees, reads},
	Writer: {sees, reads, writes},
	Worker: {sees, reads, writes, works},
}

// grant allows verbs on all names of some objects.
func grant(may []core.Verb, all ...core.Object) Grant {
	g := Grant{May: may, Names: map[core.Object][]string{}}
	for _, object := range all {
		g.Names[object] = []string{"*"}
	}
	return g
}

// ReadyMade returns the ready-made roles, in the order of their names. Admin has no grants, since
// it needs none.
func ReadyMade() []Role {
	var list []Role
	for name, grants := range readyMade {
		list = append(list, Role{Name: name, Grants: grants})
	}
	slices.SortFunc(list, byName)
	return list
}
