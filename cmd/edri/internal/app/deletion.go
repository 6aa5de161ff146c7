package app

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// Consequences is what a deleting command finds out before it acts.
type Consequences struct {
	Summary string   // what a dry run would delete
	Lines   []string // readers that lose events, and places that keep data
	Value   any      // the JSON form of a dry run
}

// LookAhead finds the consequences of a command, and changes nothing.
type LookAhead func(context.Context, *client.Client) (Consequences, error)

// DryRunVar adds the flag --dry-run.
func DryRunVar(cmd *cobra.Command, dryRun *bool) {
	cmd.Flags().BoolVar(dryRun, "dry-run", false, "say what would be lost, and change nothing")
}

// Deleting calls act, and warns of its consequences. A dry run only writes them. A caller who may not see
// them can still delete.
func (a *App) Deleting(ctx context.Context, dryRun bool, look LookAhead, act func() error) error {
	var found Consequences
	unreachable := false
	lookErr := a.WithClient(ctx, func(ctx context.Context, c *client.Client) (err error) {
		if _, err := c.Status(ctx); event.CodeOf(err) == event.CodeUnavailable || ctx.Err() != nil {
			unreachable = true // act would wait as long again
			return err
		}
		found, err = look(ctx, c)
		return err
	})
	if lookErr != nil && (dryRun || unreachable) {
		return lookErr
	}
	if dryRun {
		lines := []string{"dry run: " + explain.Printable(found.Summary)}
		for _, line := range found.Lines {
			lines = append(lines, explain.Printable(line))
		}
		return a.WriteDone(found.Value, "%s", strings.Join(lines, "\n"))
	}
	a.WarnOperator(found.Lines...) // first, since act may fail when it has deleted a part
	err := act()
	if err == nil && lookErr != nil {
		a.WarnOperator("could not check what else this concerns: " + lookErr.Error())
	}
	return err
}

// ConsequencesOf returns the consequences of a command that deletes events.
func ConsequencesOf(p client.DeletionPreview, err error) (Consequences, error) {
	return Consequences{Summary: explain.EventCount(p.Events, p.More) + " would be deleted", Lines: explain.Deletion(p), Value: p}, err
}
