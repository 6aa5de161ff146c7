package backups

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/router/connector"
	"github.com/edri-io/edri/workflows/engine"
)

// RestoreWaiting names the things that a restore has paused, because the original may still run.
// Each waits until a person resumes it.
type RestoreWaiting struct {
	Pushes []string `json:"pushes,omitempty"`
	Links  []string `json:"links,omitempty"`
}

// waitingAfterRestore returns nil if nothing waits in a state that was just restored.
func waitingAfterRestore(v *core.View) (*RestoreWaiting, error) {
	var w RestoreWaiting
	for s, err := range router.Targets(v) {
		if err != nil {
			return nil, err
		}
		if s.PausedByRestore() {
			w.Pushes = append(w.Pushes, s.Config.Name)
		}
	}
	var err error
	w.Links, err = connector.Waiting(v)
	if err != nil || len(w.Pushes)+len(w.Links) == 0 {
		return nil, err
	}
	return &w, nil
}

// refuseOpenRuns keeps two sites from finishing the same run.
func refuseOpenRuns(v *core.View) error {
	const open = `status = "running"` // paused runs too
	for cursor := ""; ; {
		page, more, err := engine.List(v, time.Unix(0, v.Stamp), open, 1, cursor)
		if len(page) > 0 {
			return event.Errorf(event.CodeCheckFailed,
				"the backup has open runs, such as %q, and each site would finish them; end them and take another backup", page[0].Run.ID)
		}
		if err != nil || more == "" {
			return err
		}
		cursor = more
	}
}
