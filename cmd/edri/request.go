package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func (a *app) requestCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "request", Short: "Send requests and wait for responses"}
	a.group(cmd)
	cmd.AddCommand(a.requestSendCommand(), a.requestCallCommand(), a.requestAttachCommand())
	return cmd
}

// requestFlags are those of a request's event, and how long responses are taken.
type requestFlags struct {
	eventFlags
	within time.Duration
	key    string
}

// register registers the flags. --within is the request's, which it keeps; --timeout is as
// ever the command's.
func (f *requestFlags) register(cmd *cobra.Command) {
	f.eventFlags.register(cmd)
	cmd.Flags().StringVar(&f.key, "key", "", "idempotency key: a repeat with the same key gets the first request's answer and sends no new request")
	durationVar(cmd.Flags(), &f.within, "within", client.DefaultRequestTimeout, "how long the request accepts responses, counted from its commit")
}

// parse returns the request that the flags describe.
func (f *requestFlags) parse(a *app, cmd *cobra.Command) (event.Event, client.CallOptions, error) {
	f.hasData = cmd.Flags().Changed("data")
	e, err := a.eventFrom(f.eventFlags)
	if err == nil && f.within < time.Millisecond {
		err = usagef("--within %s: must be at least 1ms", event.FormatDays(f.within))
	}
	o := client.CallOptions{Timeout: f.within}
	if f.key != "" {
		o.Once = &client.Once{Key: f.key}
	}
	return e, o, err
}

// openRequest connects for a call that waits for a response for so long. Without a node that
// serves it goes on trying no longer than that either.
func (a *app) openRequest(within time.Duration, f func(*client.Client) error) error {
	c, err := a.connect(min(a.timeout, within))
	if err != nil {
		return err
	}
	defer c.Close()
	return f(c)
}

// writeResponse writes the data of a response for people, all of it for programs.
func (a *app) writeResponse(r *event.Recorded) error {
	if a.output != outputText {
		b := r.AppendJSON(nil)
		if a.output == outputJSON {
			var indented bytes.Buffer
			if json.Indent(&indented, b, "", "  ") == nil {
				b = indented.Bytes()
			}
		}
		_, err := a.stdout.Write(append(b, '\n'))
		return wrapWrite(err)
	}
	if r.Data == nil {
		return nil
	}
	_, err := fmt.Fprintln(a.stdout, shownData(r.Data))
	return wrapWrite(err)
}

// unknownRequest tells how to find out about a request whose outcome is not known.
func unknownRequest(err error, e event.Event) error {
	if event.CodeOf(err) == event.CodeOutcomeUnknown {
		return fmt.Errorf("%w; the request may have been sent; to retry safely, repeat the command with --source %s --id %s. %s", err, e.Source, e.ID, repeatSoon)
	}
	return err
}

// gathered writes many responses, one line each.
func (a *app) gathered(responses []event.Recorded) error {
	out := newListWriter(a.stdout, a.output)
	for i := range responses {
		if err := out.event(&responses[i]); err != nil {
			return err
		}
	}
	return out.close()
}
