package client

import (
	"maps"
	"slices"
	"strings"
)

const outageAdvice = "If most nodes are down or cannot reach each other, see docs/incidents/no-leader.md"

// lastFailures maps each node's URL to its last failure during the retries of one call.
type lastFailures map[string]failure

// outage lists what each node answered, if the cluster may lack a majority: a node has no leader, or most nodes are
// unreachable. Otherwise it returns "".
func (all lastFailures) outage() string {
	var answers []string
	leaderless, unreached := false, 0
	for _, url := range slices.Sorted(maps.Keys(all)) {
		message := all[url].err.Message
		answers = append(answers, url+": "+message)
		leaderless = leaderless || strings.Contains(message, "no leader is known") || strings.Contains(message, "the leader cannot be reached")
		if !all[url].answered {
			unreached++
		}
	}
	if !leaderless && unreached <= max(1, len(all)/2) {
		return ""
	}
	return strings.Join(answers, "; ") + ". " + outageAdvice
}
