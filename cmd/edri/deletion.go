package main

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/ui/explain"
)

// consequences is what a deleting command finds out before it acts.
type consequences struct {
	summary string   // what a dry run would delete
	lines   []string // readers that lose events, and places that keep data
	value   any      // the JSON form of a dry run
}

// lookAhead finds the consequences of a command, and changes nothing.
type lookAhead func(context.Context, *client.Client) (consequences, error)

func dryRunVar(cmd *cobra.Command, dryRun *bool) {
	cmd.Flags().BoolVar(dryRun, "dry-run", false, "say what would be lost, and change nothing")
}

// deleting calls act, and warns of its consequences. A dry run only writes them. A caller who may not see
// them, or whose node is too old to know them, can still delete.
func (a *app) deleting(ctx context.Context, dryRun bool, look lookAhead, act func() error) error {
	var found consequences
	unreachable := false
	lookErr := a.withClient(ctx, func(ctx context.Context, c *client.Client) (err error) {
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
		lines := []string{"dry run: " + printable(found.summary)}
		for _, line := range found.lines {
			lines = append(lines, printable(line))
		}
		return a.writeDone(found.value, "%s", strings.Join(lines, "\n"))
	}
	a.warn(found.lines) // first, since act may fail when it has deleted a part
	err := act()
	if err == nil && lookErr != nil {
		a.warn([]string{"could not check what else this concerns: " + lookErr.Error()})
	}
	return err
}

// consequencesOf returns the consequences of a command that deletes events.
func consequencesOf(p client.DeletionPreview, err error) (consequences, error) {
	return consequences{summary: explain.EventCount(p.Events, p.More) + " would be deleted", lines: explain.Deletion(p), value: p}, err
}
