package explain

import (
	"cmp"
	"regexp"
)

// NoLeader is the incident of a cluster without a leader, for which no node raises an alarm.
const NoLeader = "no-leader"

// incidents sorts alarms by their texts. The first match counts. Names and errors may hold any
// words, so the patterns that are tied to the beginning come first.
var incidents = []struct {
	name    string
	pattern *regexp.Regexp
}{
	{"restore", regexp.MustCompile(`^(the cluster is paused|these nodes are|link \S+ is paused: this cluster was restored|subscription ".*?": its push is paused)`)},
	{"archive", regexp.MustCompile(`^the archive\b`)},
	{"lost-events", regexp.MustCompile(`^((subscription ".*"|link \S+) has lost |further subscriptions or links have lost )`)},
	{"dead-letters", regexp.MustCompile(`^subscription "[^"]*" (holds back|has \S+ dead letter)`)},
	{"stuck-subscription", regexp.MustCompile(`^(\S+ more )?subscription`)},
	{"failing-runs", regexp.MustCompile(`^((\S+ more )?workflow|queue |([\d,]+ )?schedule|an abandoned step)`)},
	{"stopped-link", regexp.MustCompile(`^link `)},
	{"refused-webhooks", regexp.MustCompile(`^the gateway's route `)},
	{"full-disk", regexp.MustCompile(`^(\S+ has \d+ MiB free|retention has waited|the free space of|blobs use )`)},
	{"damage", regexp.MustCompile(`^the states differ|; it was moved to `)},
	{"unhealthy-node", regexp.MustCompile(`^the (clock|certificate|erasure) of|its log has been stuck|; retrying every |: it does not run|^\S+ tokens? will expire soon`)},
}

// Incident names the page of docs/incidents that says what to do. An unknown alarm, as of a
// newer node, gets the most general page.
func (a Alarm) Incident() string { return cmp.Or(incidentOf(a.Text), "unhealthy-node") }

func incidentOf(text string) string {
	for _, incident := range incidents {
		if incident.pattern.MatchString(text) {
			return incident.name
		}
	}
	return ""
}

// IncidentPage returns the path of an incident's page in the manual.
func IncidentPage(incident string) string { return "docs/incidents/" + incident + ".md" }
