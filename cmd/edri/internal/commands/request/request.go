package request

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/edri/internal/payload"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
)

// Command returns the command `edri request`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "request", Short: "Send requests and wait for responses"}
	a.Group(cmd)
	cmd.AddCommand(sendCommand(a), callCommand(a), attachCommand(a))
	return cmd
}

// requestFlags are those of a request's event, and how long responses are taken.
type requestFlags struct {
	payload.EventFlags
	within time.Duration
	key    string
}

// register registers the flags. --within is the request's, which it keeps; --timeout is as
// ever the command's.
func (f *requestFlags) register(cmd *cobra.Command) {
	f.EventFlags.Register(cmd)
	cmd.Flags().StringVar(&f.key, "key", "", "idempotency key: a repeat with the same key gets the first request's answer and sends no new request")
	flagvalue.DurationVar(cmd.Flags(), &f.within, "within", client.DefaultRequestTimeout, "how long the request accepts responses, counted from its commit")
}

// parse returns the request that the flags describe.
func (f *requestFlags) parse(a *app.App, cmd *cobra.Command) (event.Event, client.CallOptions, error) {
	f.HasData = cmd.Flags().Changed("data")
	e, err := payload.EventFrom(a, f.EventFlags)
	if err == nil && f.within < time.Millisecond {
		err = cli.Usagef("--within %s: must be at least 1ms", event.FormatDays(f.within))
	}
	o := client.CallOptions{Timeout: f.within}
	if f.key != "" {
		o.Once = &client.Once{Key: f.key}
	}
	return e, o, err
}

// openRequest connects for a call that waits for a response for so long. Without a node that
// serves it goes on trying no longer than that either.
func openRequest(a *app.App, within time.Duration, f func(*client.Client) error) error {
	c, err := a.Connect(min(a.Timeout, within))
	if err != nil {
		return err
	}
	defer c.Close()
	return f(c)
}

// writeResponse writes the data of a response for people, all of it for programs.
func writeResponse(a *app.App, r *event.Recorded) error {
	if a.Output != output.Text {
		b := r.AppendJSON(nil)
		if a.Output == output.JSON {
			var indented bytes.Buffer
			if json.Indent(&indented, b, "", "  ") == nil {
				b = indented.Bytes()
			}
		}
		_, err := a.Stdout.Write(append(b, '\n'))
		return output.WrapWrite(err)
	}
	if r.Data == nil {
		return nil
	}
	_, err := fmt.Fprintln(a.Stdout, output.ShownData(r.Data))
	return output.WrapWrite(err)
}

// unknownRequest tells how to find out about a request whose outcome is not known.
func unknownRequest(err error, e event.Event) error {
	if event.CodeOf(err) == event.CodeOutcomeUnknown {
		return fmt.Errorf("%w; the request may have been sent; to retry safely, repeat the command with --source %s --id %s. %s", err, e.Source, e.ID, app.RepeatSoon)
	}
	return err
}

// gathered writes many responses, one line each.
func gathered(a *app.App, responses []event.Recorded) error {
	out := output.NewListWriter(a.Stdout, a.Output)
	for i := range responses {
		if err := out.Event(&responses[i]); err != nil {
			return err
		}
	}
	return out.Close()
}
