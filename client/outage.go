package client

import (
	"maps"
	"slices"
	"strings"
)

const outageAdvice = "If most nodes are down or cannot reach each other, see docs/incidents/no-leader.md"

// lastFailures maps each node's URL to its last failure during the retries of one call.
type lastFailures map[string]failure

// outage describes each node's last failure if the cluster may have lost its quorum, and returns "" otherwise. It
// suspects a lost quorum if a node knows no leader, or if most nodes are unreachable.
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
