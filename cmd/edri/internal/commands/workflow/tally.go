package workflow

import (
	"fmt"
	"io"

	"github.com/edri-io/edri/workflows"
)

// tally counts the results of a change of many runs.
type tally struct {
	done, skipped, failed int
	risky                 workflows.Skipped
}

func (t *tally) add(r changedJSON) {
	switch {
	case r.Error != "":
		t.failed++
	case r.Skipped != "":
		t.skipped++
		for kind := range r.Risks.Kinds() {
			t.risky.Of(kind).Runs++
		}
	default:
		t.done++
	}
}

// report prints the counts, or returns them as an error if a change failed.
func (t *tally) report(to io.Writer) error {
	for kind := range t.risky.Risks().Kinds() {
		fmt.Fprintf(to, "skipped %d for the risk %s; to take it, add --accept %[2]s\n", t.risky.Of(kind).Runs, kind)
	}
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
