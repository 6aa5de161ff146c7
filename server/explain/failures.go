package explain

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/gist"
)

// FailureGroup has the runs of a workflow that ended with errors alike.
type FailureGroup struct {
	Count   int
	Last    time.Time  // the latest end
	Example client.Run // the first in the order of the list
}

// Gist is the same for messages that differ only in ids and numbers.
func Gist(message string) string { return gist.Of(message) }

// GroupFailures counts runs by their workflow, and by the type and the gist of their error. The
// largest group is first. It leaves out runs that a retry or a reset has replaced.
func GroupFailures(runs iter.Seq2[client.Run, error]) ([]*FailureGroup, error) {
	byKey := map[[3]string]*FailureGroup{}
	var groups []*FailureGroup
	for r, err := range runs {
		if err != nil {
			return nil, err
		}
		if r.Err == nil || r.Next != 0 {
			continue
		}
		key := [3]string{r.Type, r.Err.Type, Gist(r.Err.Message)}
		g := byKey[key]
		if g == nil {
			g = &FailureGroup{Example: r}
			byKey[key] = g
			groups = append(groups, g)
		}
		g.Count++
		if r.Ended.After(g.Last) {
			g.Last = r.Ended
		}
	}
	slices.SortStableFunc(groups, func(a, b *FailureGroup) int { return cmp.Compare(b.Count, a.Count) })
	return groups, nil
}

// FilterOf adds a status and a time to a filter.
func FilterOf(filter, status, since string) string {
	var parts []string
	if status != "" {
		parts = append(parts, "status = "+FilterText(status))
	}
	if since != "" {
		parts = append(parts, fmt.Sprintf("(started >= %[1]s or ended >= %[1]s)", FilterText(since)))
	}
	if len(parts) == 0 {
		return filter
	}
	if strings.TrimSpace(filter) != "" {
		parts = append(parts, "("+filter+")")
	}
	return strings.Join(parts, " and ")
}

// FilterText is a text as filters have it.
func FilterText(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(text) + `"`
}
