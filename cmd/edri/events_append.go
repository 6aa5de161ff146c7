package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/event"
)

type appendFlags struct {
	eventFlags
	expected  string
	deliverAt string
	key       string
}

func (a *app) appendCommand() *cobra.Command {
	var f appendFlags
	cmd := &cobra.Command{
		Use:   "append --type TYPE",
		Short: "Append one event",
		Long: `Append one event and wait until it is committed.

An event is identified by the combination of its "source" and "id" attributes. If the same
event is already in the stream, the command succeeds and reports a duplicate. If an event
with the same source and id exists in another stream or with different content, the
command fails with the error "id_conflict".`,
		Example: `  edri events append --stream order/1 --type order.placed --data '{"total":7}'
  edri events append --stream order/1 --type order.paid --expected 1
  edri events append --stream order/1 --type order.expired --deliver-at 1d`,
		Args: cobra.NoArgs,
	}
	flags := cmd.Flags()
	f.register(cmd)
	flags.StringVar(&f.expected, "expected", "any", "optimistic concurrency: append only if the stream is at this revision (0 for a new stream); 'exists' requires an existing stream, and 'any' skips the check")
	flags.StringVar(&f.deliverAt, "deliver-at", "", "append later: at a time such as 2026-12-18 10:00 (UTC), or after a duration such as 1d")
	flags.StringVar(&f.key, "key", "", "idempotency key: the same event with the same key is a duplicate, even if its id differs")
	cmd.MarkFlagsMutuallyExclusive("expected", "deliver-at")
	cmd.MarkFlagsMutuallyExclusive("key", "deliver-at")
	cmd.RunE = a.does(func(ctx context.Context, _ []string) error {
		f.hasData = flags.Changed("data")
		return a.append(ctx, f)
	})
	return cmd
}

func (a *app) append(ctx context.Context, f appendFlags) error {
	e, err := a.eventFrom(f.eventFlags)
	if err != nil {
		return err
	}
	if f.deliverAt != "" {
		return a.appendLater(ctx, f, e)
	}
	expected, err := event.ParseExpected(f.expected)
	if err != nil {
		return usagef("--expected: %w", err)
	}
	c, err := a.connect(a.timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	done, err := appendOnce(ctx, c, f.key, f.stream, expected, e)
	if event.CodeOf(err) == event.CodeOutcomeUnknown {
		return fmt.Errorf("%w; the event may have been stored; to retry safely, repeat the command with --source %s --id %s. %s", err, e.Source, e.ID, repeatSoon)
	}
	if err != nil {
		return err
	}
	if a.output != outputText {
		return a.writeJSON(struct {
			Position  event.Position `json:"position,string"`
			Revision  event.Revision `json:"revision,string"`
			Duplicate bool           `json:"duplicate"`
			ID        string         `json:"id"`
			Source    string         `json:"source"`
		}{done.Position, done.Revision, done.Duplicate, e.ID, e.Source})
	}
	text := fmt.Sprintf("position %d, revision %d", done.Position, done.Revision)
	if done.Duplicate {
		text = fmt.Sprintf("duplicate of position %d", done.Position)
	}
	_, err = fmt.Fprintln(a.stdout, text)
	return wrapWrite(err)
}
