package backup

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

type keepFlags struct {
	keep        string
	dryRun, now bool
}

// keepChange is the output of 'edri archive set'.
type keepChange struct {
	Keep      string    `json:"keep"`
	DryRun    bool      `json:"dryRun,omitempty"`
	Deletes   *period   `json:"deletes,omitempty"`
	UndoUntil time.Time `json:"undoUntil,omitzero"`
}

type period struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

func (p *period) String() string { return "from " + explain.Time(p.From) + " to " + explain.Time(p.To) }

func archiveSetCommand(a *app.App) *cobra.Command {
	var f keepFlags
	cmd := &cobra.Command{
		Use:   "set",
		Short: "Set how far back a restore can go",
		Long: `Set how far back point-in-time recovery can go. The default is 7 days. Once a day, the
leader deletes the archive objects that are no longer needed. A longer --keep does not
bring deleted objects back.

If you shorten --keep, the command prints which backups will be deleted. The shorter
period takes effect after 24 hours. To undo the change, set the previous value again
before then.

Events that retention has deleted, and erased events, also stay in the archive for the
--keep period.`,
		Example: `  edri archive set --keep 30d
  edri archive set --keep 2d --dry-run`,
		Args: cobra.NoArgs,
		RunE: withArchive(a, func(ctx context.Context, archive client.Archive) error { return setKeep(ctx, a, archive, f) }),
	}
	cmd.Flags().StringVar(&f.keep, "keep", "", "a `duration` that says how far back a restore can go, such as 30d")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "print which backups would be deleted, and change nothing")
	cmd.Flags().BoolVar(&f.now, "now", false, "apply a shorter --keep immediately; this cannot be undone")
	return cmd
}

func setKeep(ctx context.Context, a *app.App, archive client.Archive, f keepFlags) error {
	keep, err := event.ParseDuration(f.keep)
	if err != nil || keep < time.Second {
		return cli.Usagef("--keep must be a duration of at least 1s, such as 30d or 36h")
	}
	if err := flagvalue.CheckAge("keep", f.keep); err != nil {
		return err
	}
	change := keepChange{Keep: explain.ShortDuration(keep), DryRun: f.dryRun}
	lines, err := change.preview(ctx, archive, keep)
	switch {
	case f.dryRun && err != nil:
		return err
	case f.dryRun:
		return a.WriteDone(change, "%s", strings.Join(append(lines, "This was a dry run. Nothing has changed."), "\n"))
	case err != nil: // the caller may lack the permission to read the status
		a.WarnOperator(err.Error())
	}
	set := archive.SetKeep
	if f.now {
		set = archive.SetKeepNow
	}
	if err := set(ctx, keep); err != nil {
		return err
	}
	lines = append([]string{"The archive keeps " + change.Keep + "."}, lines...)
	switch status, err := archive.Status(ctx, true); {
	case err != nil: // the change is made, and 'edri archive status' shows the rest
	case status.PreviousKeep > 0:
		change.UndoUntil = status.UndoUntil
		lines = append(lines, fmt.Sprintf("This takes effect at %s. To undo it before then, run 'edri archive set --keep %s'.",
			explain.Time(status.UndoUntil), explain.ShortDuration(status.PreviousKeep)))
		if full, err := archive.Status(ctx, false); err == nil {
			a.WarnOperator(full.Warnings...)
		}
	}
	return a.WriteDone(change, "%s", strings.Join(lines, "\n"))
}

// preview sets Deletes and says so in words, if keep is shorter than the period in force.
func (c *keepChange) preview(ctx context.Context, archive client.Archive, keep time.Duration) ([]string, error) {
	status, err := archive.Status(ctx, true)
	if err == nil && keep >= max(status.Keep, status.PreviousKeep) {
		return nil, nil
	}
	if err == nil {
		c.Deletes, err = backupsOlderThan(ctx, archive, keep)
	}
	switch {
	case err != nil:
		return nil, err
	case c.Deletes == nil:
		return []string{"No backup is older than " + c.Keep + " yet."}, nil
	}
	return []string{fmt.Sprintf("--keep %s deletes the backups %s.", c.Keep, c.Deletes)}, nil
}

// backupsOlderThan returns the restorable times that are older than keep, or nil.
func backupsOlderThan(ctx context.Context, archive client.Archive, keep time.Duration) (*period, error) {
	status, err := archive.Status(ctx, false)
	if err != nil {
		return nil, fmt.Errorf("find the backups that would be deleted: %w", err)
	}
	if len(status.Ranges) == 0 && len(status.Problems) > 0 {
		return nil, fmt.Errorf("find the backups that would be deleted: %s", status.Problems[0])
	}
	var old *period
	cutoff := time.Now().Add(-keep).UTC()
	for _, r := range status.Ranges {
		if r.From.Before(cutoff) && (old == nil || r.From.Before(old.From)) {
			old = &period{From: r.From, To: cutoff}
		}
	}
	return old, nil
}

// noteResumedKeep says which period applies after a restore. An older release has recorded no period in the
// archive, so the restored period may be shorter than the original cluster's last period.
func noteResumedKeep(ctx context.Context, a *app.App, archive client.Archive) {
	status, err := archive.Status(ctx, true)
	if err != nil {
		a.WarnOperator("check --keep with 'edri archive status', since this command could not: " + err.Error())
		return
	}
	a.Note("The archive keeps " + explain.ShortDuration(status.Keep) + ". The next daily check deletes older backups, also from before the restore.")
}
