package overview

import (
	"context"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/console/internal/health"
	"github.com/edri-io/edri/server/console/internal/ui"
)

// archiveCard says up to when a restore is possible.
type archiveCard struct {
	Place, State, Tone, Text string
	Until                    time.Time // follows Text, unless it is zero
	Command                  string
}

// loadArchive returns nil unless the leader answers in time.
func loadArchive(v *ui.Visit) *archiveCard {
	ctx, cancel := context.WithTimeout(v.Ctx, health.Within)
	defer cancel()
	status, err := v.Client.Archive().Status(ctx, true)
	if err != nil {
		return nil
	}
	return newArchiveCard(status)
}

func newArchiveCard(s client.ArchiveStatus) *archiveCard {
	c := &archiveCard{Place: s.Place, State: s.State, Tone: "warn"}
	switch {
	case s.State == "off":
		c.Tone = ""
		c.Text = "A restore reaches only your last backup. The setting “archive” backs up every write within seconds."
	case s.State == "restored":
		c.Text = "Writes since the restore cannot be restored. Unless this cluster is a copy, let it take the archive over."
		c.Command = "edri archive resume"
	case s.State == "stopped":
		c.Tone = "bad"
		c.Text = "Another cluster writes to the archive. New writes of this cluster cannot be restored."
	case len(s.Problems) > 0: // an uploaded object may be gone, so the card promises no restore
		c.State = "needs attention"
		c.Tone = "bad"
		c.Text = "Some writes may be out of reach."
		if !s.ArchivedUntil.IsZero() {
			c.Text += " At best, a restore reaches"
			c.Until = s.ArchivedUntil
		}
		c.Command = "edri archive status"
	case s.State != "writing" || s.ArchivedUntil.IsZero():
		c.Text = "A restore is not possible yet. The archive waits for its first base."
	default:
		c.Tone = "good"
		c.Text = "A restore is possible up to the last write before" // an idle archive ends earlier than this time
		c.Until = s.ArchivedUntil
	}
	return c
}
