package clusterapi

import (
	"slices"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/server/api/internal/auth"
)

// alarmsFor returns the alarms as a caller may see them.
func alarmsFor(caller auth.Caller, status consensus.Status) (texts []string) {
	for i, text := range status.Alarms {
		alarm, private := status.PrivateAlarms[i]
		switch {
		case !private || caller.May(core.Read, alarm.Object, alarm.Name):
			texts = append(texts, text)
		case mayKnowOf(caller, alarm):
			texts = append(texts, alarm.Public)
		}
	}
	return texts
}

// mayKnowOf reports whether a caller may learn of an alarm whose object it may not read. Callers who may read the
// metrics operate the cluster, and learn of all alarms. A team learns only of the objects that it works with,
// and of alarms about several objects, since one of these may be its own.
func mayKnowOf(caller auth.Caller, alarm core.PrivateAlarm) bool {
	if alarm.Object == core.Cluster || alarm.Name == "*" || caller.May(core.Read, core.Cluster, core.PartMetrics) {
		return true
	}
	verbs := []core.Verb{core.Define, core.Control, core.Consume, core.Work, core.Start, core.Connect}
	return slices.ContainsFunc(verbs, func(verb core.Verb) bool { return caller.May(verb, alarm.Object, alarm.Name) })
}
