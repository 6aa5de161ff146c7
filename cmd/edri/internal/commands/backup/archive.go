package backup

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/server/explain"
)

// ArchiveCommand returns the command `edri archive`.
func ArchiveCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "archive", Short: "Show and control the continuous backup"}
	a.Group(cmd)
	cmd.AddCommand(archiveStatusCommand(a), archiveSetCommand(a), archiveResumeCommand(a), archiveVerifyCommand(a), archiveKeygenCommand(a))
	return cmd
}

func archiveStatusCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Show the archive's lag, and the times that a restore can reach",
		Long: `Show how far the archive (the continuous backup) lags behind the cluster, which time
ranges you can restore to, and the gaps between these ranges. Each time you run this
command, the leader checks that the archive's newest files exist. If an older file goes
missing, the leader notices within a day. A corrupt file is reported only after the leader
has read it again, or by 'edri archive verify'.`,
		Example: `  edri archive status
  edri archive status --output json`,
		Args: cobra.NoArgs,
		RunE: withArchive(a, func(ctx context.Context, archive client.Archive) error {
			status, err := archive.Status(ctx, false)
			if err != nil {
				return err
			}
			return writeArchiveStatus(a, &status)
		}),
	}
}

func archiveResumeCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "resume",
		Short: "Let a restored cluster take the archive over",
		Long: `Let a restored cluster write to the archive (the continuous backup). Until you run this
command, a restored cluster only reads the archive, because the cluster may be a test
copy. Do not run this command on such a copy: the original cluster would stop writing to
the archive, and raise an alarm.

The original cluster's backups stay in the archive for the period set with
'edri archive set --keep', so you can still restore them. If the original and the restored
cluster have different --keep periods, the longer period applies. It is safe to repeat
this command.`,
		Example: `  edri archive resume`,
		Args:    cobra.NoArgs,
		RunE: withArchive(a, func(ctx context.Context, archive client.Archive) error {
			if err := archive.Resume(ctx); err != nil {
				return err
			}
			noteResumedKeep(ctx, a, archive)
			return a.WriteDone(map[string]bool{"resumed": true}, "This cluster writes to the archive.")
		}),
	}
}

func withArchive(a *app.App, do func(context.Context, client.Archive) error) func(*cobra.Command, []string) error {
	return a.Action(func(ctx context.Context, _ []string) error {
		c, err := a.Connect(a.Timeout)
		if err != nil {
			return err
		}
		defer c.Close()
		return do(ctx, c.Archive())
	})
}

func writeArchiveStatus(a *app.App, s *client.ArchiveStatus) error {
	keep, lag := explain.ShortDuration(s.Keep), s.Lag.Round(time.Millisecond).String()
	var previous string
	if s.PreviousKeep > 0 {
		previous = explain.ShortDuration(s.PreviousKeep)
	}
	endpoint := objects.Endpoint(s.Place, objects.S3Config{})
	warnOfEndpoint(a, s.Place)
	if a.Output != output.Text {
		return a.WriteJSON(struct {
			*client.ArchiveStatus
			Keep         string `json:"keep"`
			Lag          string `json:"lag"`
			Endpoint     string `json:"endpoint,omitempty"`
			PreviousKeep string `json:"previousKeep,omitempty"`
		}{s, keep, lag, endpoint, previous})
	}
	table := output.NewTable(a.Stdout)
	row := output.RowWriter(table)
	row("state", s.State)
	row("place", s.Place)
	row("endpoint", endpoint)
	if s.KeyID != "" {
		row("encryption", "key "+s.KeyID)
	} else if s.State == "writing" {
		row("encryption", "off")
	}
	row("keep", keep)
	if previous != "" {
		row("previous keep", previous+", applies until "+explain.Time(s.UndoUntil))
	}
	if s.State == "writing" {
		row("lag", lag)
	}
	for i, r := range s.Ranges {
		if i == 0 || s.Ranges[i-1].Epoch != r.Epoch {
			row("epoch", r.Epoch)
		} else {
			row("gap", explain.Time(s.Ranges[i-1].To)+" to "+explain.Time(r.From))
		}
		row("restorable", fmt.Sprintf("%s, positions %d to %d", restorableTimes(r), r.FromPosition, r.ToPosition))
	}
	if s.Objects > 0 {
		row("size", fmt.Sprintf("%s in %d objects", output.Mebibytes(int64(s.Bytes)), s.Objects))
	}
	if !s.Checked.IsZero() {
		row("checked", explain.Time(s.Checked))
		row("note", "the daily check tests for missing files and verifies some checksums; only 'edri archive verify' tries a restore")
	}
	if !s.ErasedUntil.IsZero() {
		row("erased events", "stay until about "+explain.Time(s.ErasedUntil))
	}
	for _, problem := range s.Problems {
		row("problem", problem)
	}
	for _, warning := range s.Warnings {
		row("warning", warning)
	}
	return output.WrapWrite(table.Flush())
}

// restorableTimes rounds a range inwards to milliseconds, so that a restore reaches both printed times.
func restorableTimes(r client.RestorableRange) string {
	from := r.From.Add(time.Millisecond - 1).Truncate(time.Millisecond)
	if from.After(r.To) {
		return r.From.UTC().Format(time.RFC3339Nano) + " to " + r.To.UTC().Format(time.RFC3339Nano)
	}
	return explain.Time(from) + " to " + explain.Time(r.To)
}
