package workflow

import (
	"context"
	"fmt"
	"iter"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// failureGroup are the runs of a workflow that ended with errors alike.
type failureGroup struct {
	Count int              `json:"count"`
	Type  string           `json:"type"`
	Error *workflows.Error `json:"error"` // of the example
	Last  time.Time        `json:"last"`
	// Example is the first run in the order of the list.
	Example changedJSON `json:"example"`
}

// listFailures lists the groups of the runs that match.
func listFailures(ctx context.Context, a *app.App, filter string, o client.ListOptions) error {
	return app.WriteList(ctx, a, 0,
		func(ctx context.Context, c *client.Client) iter.Seq2[*failureGroup, error] {
			return func(yield func(*failureGroup, error) bool) {
				var cursor string
				groups, err := explain.GroupFailures(runsUpTo(ctx, c, filter, 0, o, &cursor))
				if err != nil {
					yield(nil, err)
					return
				}
				for _, g := range groups {
					r := g.Example
					if !yield(&failureGroup{g.Count, r.Type, r.Err, g.Last, changedJSON{ID: r.ID, Number: r.Number}}, nil) {
						return
					}
				}
			}
		},
		fmt.Sprintf("%6s  %-24s  %-20s  %-24s  %s", "COUNT", "LAST", "TYPE", "EXAMPLE", "ERROR"),
		func(b []byte, g *failureGroup) []byte {
			return fmt.Appendf(b, "%6d  %-24s  %-20s  %-24s  %s", g.Count, explain.Time(g.Last), explain.Printable(g.Type),
				explain.RunName(client.RunID{ID: g.Example.ID, Number: g.Example.Number}), explain.Printable(gist.Error(g.Error.Error())))
		},
		func(g *failureGroup) any { return g },
	)
}
