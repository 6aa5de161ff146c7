package events

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/edri/internal/payload"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
)

type appendFlags struct {
	payload.EventFlags
	expected  string
	deliverAt string
	key       string
}

func appendCommand(a *app.App) *cobra.Command {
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
	f.Register(cmd)
	flags.StringVar(&f.expected, "expected", "any", "optimistic concurrency: append only if the stream is at this revision (0 for a new stream); 'exists' requires an existing stream, and 'any' skips the check")
	flags.StringVar(&f.deliverAt, "deliver-at", "", "append later: at a time such as 2026-12-18 10:00 (UTC), or after a duration such as 1d; the event gets the id ID@TIME")
	flags.StringVar(&f.key, "key", "", "idempotency key: the same event with the same key is a duplicate, even if its id differs")
	cmd.MarkFlagsMutuallyExclusive("expected", "deliver-at")
	cmd.MarkFlagsMutuallyExclusive("key", "deliver-at")
	cmd.RunE = a.Action(func(ctx context.Context, _ []string) error {
		f.HasData = flags.Changed("data")
		return appendEvent(ctx, a, f)
	})
	return cmd
}

func appendEvent(ctx context.Context, a *app.App, f appendFlags) error {
	e, err := payload.EventFrom(a, f.EventFlags)
	if err != nil {
		return err
	}
	if f.deliverAt != "" {
		return appendLater(ctx, a, f, e)
	}
	expected, err := event.ParseExpected(f.expected)
	if err != nil {
		return cli.Usagef("--expected: %w", err)
	}
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	done, err := appendOnce(ctx, c, f.key, f.Stream, expected, e)
	if event.CodeOf(err) == event.CodeOutcomeUnknown {
		return fmt.Errorf("%w; the event may have been stored; to retry safely, repeat the command with --source %s --id %s. %s", err, e.Source, e.ID, app.RepeatSoon)
	}
	if err != nil {
		return err
	}
	if a.Output != output.Text {
		return a.WriteJSON(struct {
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
	_, err = fmt.Fprintln(a.Stdout, text)
	return output.WrapWrite(err)
}
