package kv

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/edri/internal/payload"
	"github.com/edri-io/edri/event"
)

func txnCommand(a *app.App) *cobra.Command {
	var bucket string
	cmd := &cobra.Command{
		Use:   "txn [FILE]",
		Short: "Change several keys in one transaction",
		Long: `Run a transaction atomically. It is read as JSON from FILE or standard input. If all
conditions in "if" are true, "then" runs. Otherwise "else" runs. If a condition is false
and there is no "else", the exit code is 4.

  {"if":   [{"key":"a","revision":7}, {"key":"b","exists":false}, {"key":"c","value":"x"}],
   "then": [{"put":{"key":"b","value":"1","ttl":"1m","content_type":"text/plain"}},
            {"delete":{"key":"a","revision":7,"purge":true}}],
   "else": [{"get":{"key":"a"}}]}

For a binary value, use the field "value_base64" instead of "value". Each condition and
operation may have a "bucket" field, which defaults to the value of --bucket.`,
		Example: `  edri kv txn move.json
  echo '{"then":[{"put":{"key":"a","value":"1"}},{"put":{"key":"b","value":"1"}}]}' | edri kv txn`,
		Args: cobra.MaximumNArgs(1),
	}
	flagvalue.RegisterBucket(cmd.Flags(), &bucket)
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		text, err := payload.TransactionText(a, args)
		if err != nil {
			return err
		}
		t, err := payload.ParseTransaction(text, bucket)
		if err != nil {
			return err
		}
		return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			done, err := c.Txn(ctx, t)
			if err != nil {
				return err
			}
			failed := !done.Succeeded && len(t.Otherwise) == 0
			if !failed || a.Output != output.Text { // else the error says it all
				if err := writeTransaction(a, done); err != nil {
					return err
				}
			}
			if failed {
				return event.Errorf(event.CodeCheckFailed, "the conditions do not hold; nothing was done")
			}
			return nil
		})
	})
	return cmd
}

// stepResultJSON is the change of a step, or the entry that a get found; empty: none.
type stepResultJSON struct {
	Revision event.Position `json:"revision,omitempty,string"`
	Previous event.Position `json:"previous,omitempty,string"`
	Entry    *entryJSON     `json:"entry,omitempty"`
}

func writeTransaction(a *app.App, r client.KeyTxnResult) error {
	if a.Output != output.Text {
		results := make([]stepResultJSON, len(r.Steps))
		for i, s := range r.Steps {
			results[i] = stepResultJSON{Revision: s.Revision, Previous: s.Previous}
			if s.Entry != nil {
				results[i].Entry = new(newEntryJSON(*s.Entry))
			}
		}
		return a.WriteJSON(struct {
			Succeeded bool             `json:"succeeded"`
			Results   []stepResultJSON `json:"results"`
		}{r.Succeeded, results})
	}
	var b strings.Builder
	fmt.Fprintln(&b, map[bool]string{true: "the conditions hold", false: "the conditions do not hold"}[r.Succeeded])
	for _, s := range r.Steps {
		switch {
		case s.Entry != nil:
			b.Write(appendEntryLine(nil, *s.Entry))
			b.WriteByte('\n')
		case s.Revision != 0:
			fmt.Fprintf(&b, "revision %d\n", s.Revision)
		default:
			fmt.Fprintln(&b, "not there")
		}
	}
	_, err := io.WriteString(a.Stdout, b.String())
	return output.WrapWrite(err)
}
