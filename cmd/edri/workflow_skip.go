package main

import (
	"context"
	"fmt"
	"io"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// skippedError says that a run which matches a filter needs no change. It is no failure: a filter finds
// changed runs again, and a run can end after it was listed.
type skippedError struct{ why string }

func (e *skippedError) Error() string { return e.why }

// skipIfNeedless returns a skippedError if the run refused a change that it does not need. Otherwise it
// returns refusal, which may be nil.
func (ch change) skipIfNeedless(ctx context.Context, c *client.Client, run client.RunID, refusal error) error {
	if refusal == nil {
		return nil
	}
	switch event.CodeOf(refusal) {
	case event.CodeRunEnded:
		return &skippedError{"it has ended"}
	case event.CodeCheckFailed, event.CodeNotFound: // these have several causes, so ask the run
	default:
		return refusal
	}
	r, err := c.Run(ctx, run, client.Linearizable)
	if event.CodeOf(err) == event.CodeNotFound {
		return &skippedError{"it is forgotten"}
	}
	if err == nil && ch.needless != nil {
		if why := ch.needless(r); why != "" {
			return &skippedError{why}
		}
	}
	return refusal
}

// replaced names the run that has taken the place of r, or returns "".
func replaced(r client.Run) string {
	if r.Next == 0 {
		return ""
	}
	return runName(client.RunID{ID: r.ID, Number: r.Next}) + " has replaced it"
}

// needsNoRetry returns why r needs no retry, or "".
func needsNoRetry(r client.Run) string {
	if r.Next == 0 && r.Status != workflows.Failed && !r.Paused {
		return "it has not failed and is not paused"
	}
	return replaced(r)
}

// tally counts the results of a change of many runs.
type tally struct{ done, skipped, failed int }

func (t *tally) add(r changedJSON) {
	switch {
	case r.Error != "":
		t.failed++
	case r.Skipped != "":
		t.skipped++
	default:
		t.done++
	}
}

// report prints the counts, or returns them as an error if a change failed.
func (t *tally) report(to io.Writer) error {
	switch {
	case t.failed > 0 && t.skipped > 0:
		return fmt.Errorf("%d succeeded, %d failed, %d skipped", t.done, t.failed, t.skipped)
	case t.failed > 0:
		return fmt.Errorf("%d succeeded, %d failed", t.done, t.failed)
	case t.skipped > 0:
		fmt.Fprintf(to, "done with %d, skipped %d\n", t.done, t.skipped)
	default:
		fmt.Fprintf(to, "done with %d\n", t.done)
	}
	return nil
}
