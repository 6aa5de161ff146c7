package workflow

import (
	"fmt"
	"io"
	"slices"

	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// tally counts the results of a change of many runs.
type tally struct {
	done, skipped, failed int
	refused               int // repairs that the cluster has refused
	risky                 workflows.Skipped
	advice                []string
}

func (t *tally) add(r changedJSON) {
	switch {
	case r.Error != "":
		t.failed++
	case r.Skipped != "":
		t.skipped++
	default:
		t.done++
	}
	if r.Refused {
		t.refused++
		if r.advice != "" && !slices.Contains(t.advice, r.advice) {
			t.advice = append(t.advice, r.advice)
		}
		for kind := range r.Risks.Kinds() {
			t.risky.Of(kind).Runs++
		}
	}
}

// report prints the counts, or returns them as an error if a change has failed or was refused.
func (t *tally) report(to io.Writer) error {
	for kind := range t.risky.Risks().Kinds() {
		fmt.Fprintf(to, "skipped %d for the risk %s; to take it, add --accept %[2]s\n", t.risky.Of(kind).Runs, kind)
	}
	for _, advice := range t.advice {
		fmt.Fprintln(to, "The workers' code would pause runs. "+explain.Printable(advice))
	}
	switch {
	case t.refused > 0:
		return fmt.Errorf("%d succeeded, %d refused, %d failed, %d skipped", t.done, t.refused, t.failed, t.skipped-t.refused)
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
