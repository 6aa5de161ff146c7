package explain

import (
	"context"
	"fmt"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/workflows"
)

// SkippedError says that a run which matches a filter needs no change. It is no failure: a filter finds
// changed runs again, and a run can end after it was listed.
type SkippedError struct {
	Why   string
	Risks workflows.Risks // for which it was skipped; 0: no risk alone is the reason
	// Refused is true if the run needs the change, but the cluster refuses it. That counts as a failure.
	Refused bool
	Advice  string // how to avoid the pause that the change would cause, or empty
}

// Error implements error.
func (e *SkippedError) Error() string { return e.Why }

// SkipIfNeedless returns a SkippedError if the run refused a change that it does not need. Otherwise it
// returns refusal, which may be nil. needless says why a run does not need the change, or returns "". It
// may be nil too.
func SkipIfNeedless(ctx context.Context, c *client.Client, run client.RunID, refusal error, needless func(client.Run) string) error {
	if refusal == nil {
		return nil
	}
	switch event.CodeOf(refusal) {
	case event.CodeRunEnded:
		return &SkippedError{Why: "it has ended"}
	case event.CodeCheckFailed, event.CodeNotFound: // these have several causes, so ask the run
	default:
		return refusal
	}
	r, err := c.Run(ctx, run, client.Linearizable)
	if event.CodeOf(err) == event.CodeNotFound {
		return &SkippedError{Why: "it is forgotten"}
	}
	if err == nil && needless != nil {
		if why := needless(r); why != "" {
			return &SkippedError{Why: why}
		}
	}
	return refusal
}

// SkipIfDone returns a SkippedError if a change would leave the run as it is. The cluster accepts such a change, so its
// answer does not tell. done says why the change would have no effect, or returns "". It may be nil.
func SkipIfDone(ctx context.Context, c *client.Client, run client.RunID, done func(client.Run) string) error {
	if done == nil {
		return nil
	}
	r, err := c.Run(ctx, run, client.Linearizable)
	if event.CodeOf(err) == event.CodeDenied || event.CodeOf(err) == event.CodeNotFound {
		return nil // the change itself says whether it is possible
	}
	if err != nil {
		return err
	}
	if why := done(r); why != "" {
		return &SkippedError{Why: why}
	}
	return nil
}

// AlreadyPaused returns why a pause would have no effect on r, or "".
func AlreadyPaused(r client.Run) string {
	if r.Status == workflows.Running && r.Paused {
		return "it is paused already"
	}
	return ""
}

// NotPaused returns why resuming r would have no effect, or "".
func NotPaused(r client.Run) string {
	if r.Status == workflows.Running && !r.Paused {
		return "it is not paused"
	}
	return ""
}

// Dismissal says who has dismissed the failure of r, and why. It is empty if nobody has.
func Dismissal(r client.Run) string {
	if by, found := strings.CutPrefix(r.Note, "dismissed by "); found && r.Status != workflows.Running {
		return by
	}
	return ""
}

// AlreadyDismissed returns why a dismissal would have no effect on r, or "".
func AlreadyDismissed(r client.Run) string {
	if Dismissal(r) != "" {
		return "it is dismissed already"
	}
	return ""
}

// Replaced names the run that has taken the place of r, or returns "".
func Replaced(r client.Run) string {
	if r.Next == 0 {
		return ""
	}
	return RunName(client.RunID{ID: r.ID, Number: r.Next}) + " has replaced it"
}

// NeedsNoRetry returns why r needs no retry, or "".
func NeedsNoRetry(r client.Run) string {
	if r.Next == 0 && !mayHaveFailure(r) && !r.Paused {
		return "it has not failed and is not paused"
	}
	return Replaced(r)
}

// NeedsNoDismissal returns why r cannot be dismissed, or "".
func NeedsNoDismissal(r client.Run) string {
	leftWork := r.Status != workflows.Running && len(r.Unfinished) > 0
	if r.Status != workflows.Failed && r.Status != workflows.TimedOut && !leftWork {
		return "it has not failed"
	}
	return ""
}

// RunName is ID/NUMBER.
func RunName(r client.RunID) string { return fmt.Sprintf("%s/%d", Printable(r.ID), r.Number) }

// Retry retries the failed steps of a run, or only the steps with one name. A paused run goes on. A
// failed run is replaced, and Retry returns the new run. Otherwise it returns the zero RunID.
func Retry(ctx context.Context, c *client.Client, run client.RunID, with client.RunRetry) (client.RunID, error) {
	r, err := c.Run(ctx, run, client.Linearizable)
	if err != nil {
		return client.RunID{}, err
	}
	next, err := c.RetryFailedRunWith(ctx, r.RunID, with)
	if r.Status == workflows.Running && next.Number == r.Number {
		return client.RunID{}, err
	}
	return next, err
}

// PreviewRetry previews Retry. The preview is empty if the run is open or completed and has no failure, because Retry then
// says why.
func PreviewRetry(ctx context.Context, c *client.Client, r client.Run, with client.RunRetry) (client.RepairPreview, error) {
	p, err := c.PreviewRetry(ctx, r.RunID, with)
	if event.CodeOf(err) == event.CodeCheckFailed && !mayHaveFailure(r) {
		return client.RepairPreview{}, nil
	}
	return p, err
}

// Cancel asks a run to end. If the run is paused, it returns the command without which the run does not see that.
func Cancel(ctx context.Context, c *client.Client, run client.RunID, reason string) (resume string, _ error) {
	if err := c.CancelRun(ctx, run, reason); err != nil {
		return "", err
	}
	r, _ := c.Run(ctx, run, client.Linearizable) // The change has succeeded, and the user may have no permission to read the run.
	if r.Status != workflows.Running || !r.Paused {
		return "", nil
	}
	return shell.Edri("workflow resume", r.ID).String(), nil
}
