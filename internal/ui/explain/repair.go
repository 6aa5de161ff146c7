package explain

import (
	"context"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// What a retry and a reset mean for systems outside.
const (
	RetryKeepsIDs = "Steps that were under way run again too. A service may answer a known effect id with its stored refusal: a new charge needs a reset."
	ResetMakesIDs = "Repeated work has new effect ids, so a bank books it again."
)

// leavesDoubt has the errors after which a retry must name an at-most-once step.
var leavesDoubt = map[string]bool{
	workflows.ErrorTimeout: true, workflows.ErrorUnknown: true, workflows.ErrorCanceled: true, workflows.ErrorWorkerLost: true,
}

// RetryAdvice says whether the reader can retry a run. The zero value advises nothing.
type RetryAdvice struct {
	Possible  bool
	Undecided []client.UndecidedWork // which the retry must name
	Refusal   string                 // why the cluster refuses it
	// Risks are those of a possible retry. With a Refusal, accepting them makes the retry possible.
	Risks []workflows.Risk
}

// AdviseRetry asks the cluster, so that nobody is advised a retry that is then refused.
func AdviseRetry(ctx context.Context, c *client.Client, r client.Run) RetryAdvice {
	if r.Status != workflows.Failed || r.Next != 0 {
		return RetryAdvice{}
	}
	p, err := c.PreviewRetry(ctx, r.RunID, client.RunRetry{})
	switch {
	case err == nil:
		return RetryAdvice{Possible: true, Undecided: p.Undecided, Risks: p.Risks}
	case event.CodeOf(err) == event.CodeCheckFailed:
		p, _ = c.PreviewRetry(ctx, r.RunID, client.RunRetry{Accept: workflows.AllRisks}) // it is empty if that is refused too
		return RetryAdvice{Refusal: event.AsError(err).Message, Risks: p.Risks}
	}
	return RetryAdvice{}
}

// StartsOver reports whether a retry with these risks runs the workflow again from its beginning.
func StartsOver(risks []workflows.Risk) bool {
	return slices.ContainsFunc(risks, func(risk workflows.Risk) bool {
		return strings.HasPrefix(risk.Why, "run "+risk.Run+" can only start over")
	})
}

// PreviewPaused is PreviewRetry for a run that has not failed. It is empty if no failure has paused the run.
func PreviewPaused(ctx context.Context, c *client.Client, r client.Run, with client.RunRetry) (client.RepairPreview, error) {
	p, err := c.PreviewRetry(ctx, r.RunID, with)
	if event.CodeOf(err) == event.CodeCheckFailed {
		return client.RepairPreview{}, nil
	}
	return p, err
}
