package apply

import (
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// warningOfUse returns a warning if a start gets an open run that will not do the requested work. From
// feature.LastingRuns on, such a start is refused.
func warningOfUse(o *runop.Start, open *rows.Run) string {
	switch {
	case string(open.Type) != string(o.Type):
		return "the open run with this id belongs to another workflow, so " + string(o.Type) +
			" was not started. All workflows share their run ids: give each workflow its own prefix"
	case open.Is(rows.FlagCanceling):
		return "the open run with this id is being canceled, and no new run was started. Start again when it has ended"
	}
	return ""
}
