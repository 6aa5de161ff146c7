package main

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func (a *app) subscriptionsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "subscriptions",
		Aliases: []string{"sub"},
		Short:   "Create, inspect and consume subscriptions",
	}
	a.group(cmd)
	cmd.AddCommand(
		a.subscriptionsCreateCommand(), a.subscriptionsListCommand(), a.subscriptionsShowCommand(),
		a.subscriptionsUpdateCommand(), a.subscriptionsPauseCommand(), a.subscriptionsResumeCommand(),
		a.subscriptionsSeekCommand(), a.subscriptionsRemoveCommand(), a.subscriptionsDeadCommand(),
		a.subscriptionsRedriveCommand(), a.subscriptionsConsumeCommand(), a.subscriptionsWaitCommand(),
		a.subscriptionsDismissCommand(),
	)
	return cmd
}

// withClient runs f with a client, for a call that ends with --timeout.
func (a *app) withClient(ctx context.Context, f func(context.Context, *client.Client) error) error {
	c, err := a.connect(a.timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, stop := a.waitFirst(ctx, client.Linearizable, 0)
	defer stop()
	err = f(ctx, c)
	if err != nil && event.CodeOf(err) != event.CodeOutcomeUnknown {
		return tooLong(ctx, err)
	}
	return err
}

// writeList writes the items of a listing, up to limit; 0: all. Its first answer comes
// within --timeout.
func writeList[T any](ctx context.Context, a *app, limit uint64, list func(context.Context, *client.Client) iter.Seq2[T, error],
	heading string, text func([]byte, T) []byte, asJSON func(T) any,
) error {
	c, err := a.connect(a.timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, answered := a.waitFirst(ctx, client.Linearizable, 0)
	out := newListWriter(a.stdout, a.output)
	for item, err := range list(ctx, c) {
		if err != nil {
			return tooLong(ctx, err)
		}
		answered()
		if out.count == 0 && a.output == outputText && heading != "" {
			_, _ = fmt.Fprintln(out.out, heading) // close tells of errors
		}
		err := out.item(
			func(b []byte) ([]byte, error) { return text(b, item), nil },
			func(b []byte) ([]byte, error) { return appendJSONLine(b, asJSON(item)) },
		)
		if err != nil {
			return err
		}
		if limit > 0 && uint64(out.count) == limit {
			break
		}
	}
	answered()
	return out.close()
}

// only yields the items of a list that keep accepts, and its errors.
func only[T any](list iter.Seq2[T, error], keep func(T) bool) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for item, err := range list {
			if (err != nil || keep(item)) && !yield(item, err) {
				return
			}
		}
	}
}

// writeChanged writes a subscription after a change: a line for people, all of it for
// programs.
func (a *app) writeChanged(s client.SubscriptionInfo, text string) error {
	if a.output != outputText {
		return a.writeJSON(subscriptionJSON(s))
	}
	_, err := fmt.Fprintln(a.stdout, text)
	return wrapWrite(err)
}

// placeText says which events are delivered after a cursor was set.
func placeText(cursor event.Position) string {
	if cursor == 0 {
		return "with the first event"
	}
	return fmt.Sprintf("after position %d", cursor)
}

// warn writes warnings to standard error, where no program takes them for output.
func (a *app) warn(warnings []string) {
	for _, w := range warnings {
		a.note("edri: warning: " + printable(w))
	}
}

// state is how a subscription is in one word.
func state(s client.SubscriptionInfo) string {
	switch {
	case s.Paused:
		return "paused"
	case s.Blocked:
		return "blocked"
	}
	return "active"
}

func formatFilter(f event.Filter) string {
	b, err := json.Marshal(f)
	if text := string(b); err == nil && text != "{}" {
		return text
	}
	return "every event"
}

// appendJSONLine appends v on one line.
func appendJSONLine(b []byte, v any) ([]byte, error) {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(v); err != nil {
		return b, fmt.Errorf("encode output: %w", err)
	}
	return append(b, strings.TrimSuffix(text.String(), "\n")...), nil
}
