package client

import (
	"context"
	"strings"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows"
)

// DismissForgottenFailures dismisses failed runs that retention has deleted. It subtracts the given number from the
// workflow's count in Failures.Forgotten. Pass the count that you have seen, so that later failures stay counted. If
// the cluster's count is lower than that, the error is check_failed.
func (c *Client) DismissForgottenFailures(ctx context.Context, workflow string, runs uint64) error {
	_, err := c.commitOne(ctx, keyOp(ops.DismissForgottenFailures, &edriv1.DismissForgottenFailures{Workflow: workflow, Runs: runs}))
	return err
}

func (c *Client) warnOfStarts(results []OpResult) {
	for i := range results {
		if r := &results[i]; r.warning != "" {
			c.urgent.Warn(warnings.DoubtfulStart, "the start of a run has returned a warning", "number", r.Run, "warning", r.warning)
		}
	}
}

func unfinishedOf(messages []*edriv1.UnfinishedWork) (list []workflows.Unfinished) {
	for _, m := range messages {
		list = append(list, workflows.Unfinished{Kind: m.Kind, Name: m.Name, Count: m.Count})
	}
	return list
}

func describeUnfinished(messages []*edriv1.UnfinishedWork) string {
	var texts []string
	for _, u := range unfinishedOf(messages) {
		texts = append(texts, u.String())
	}
	return strings.Join(texts, "; ")
}
