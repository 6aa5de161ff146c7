package explain

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// EpochAlarms returns an alarm if the nodes are not of one cluster. No node can raise it: a restored
// copy and its original know nothing of each other.
func EpochAlarms(nodes []Node) []Alarm {
	urls := map[string][]string{}
	for _, n := range nodes {
		if epoch := n.Status.Epoch; !epoch.IsZero() {
			urls[epoch.String()] = append(urls[epoch.String()], n.URL)
		}
	}
	if len(urls) < 2 {
		return nil
	}
	var groups []string
	for _, epoch := range slices.Sorted(maps.Keys(urls)) {
		groups = append(groups, fmt.Sprintf("epoch %s at %s", epoch, strings.Join(urls[epoch], ", ")))
	}
	return []Alarm{{Kind: "node", Text: fmt.Sprintf(
		"these nodes are %d separate clusters, such as an original and its restored copy: %s; give clients the addresses of only one",
		len(urls), strings.Join(groups, "; "))}}
}
