package workflow

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
)

func outputCommand(a *app.App) *cobra.Command {
	var follow bool
	cmd := &cobra.Command{
		Use:   "output RUN",
		Short: "Print the output that a run's steps have streamed",
		Long: `Print the output that a run's steps have streamed, such as the tokens of a language model
or the progress of a job. For the value that the workflow returned, use
'edri workflow result'.

Strings are joined, and any other item is a line of JSON. Each call of a step begins on a
new line. If a step was retried, only its last attempt is printed. With --follow, a later
retry can replace text that is already printed, and a note on standard error says so.

As JSON, the command prints the parts that the SDKs read. If a part has "replaces", discard
the earlier items of its call. The exit code is 0 even if the run has failed.`,
		Example: `  edri workflow output chat-1
  edri workflow output chat-1 --follow -o jsonl`,
		Args: cobra.ExactArgs(1),
	}
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "keep printing new output until the run ends")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		connect := func() (*client.Client, error) { return a.Connect(a.Timeout) }
		if follow {
			connect = a.ConnectToStay
		}
		c, err := connect()
		if err != nil {
			return err
		}
		defer c.Close()
		run, err := runAt(ctx, c, args[0])
		if err != nil {
			return err
		}
		if a.Output != output.Text {
			return writeOutputParts(ctx, a, c, run, follow)
		}
		text := outputText{app: a, printed: map[string]bool{}}
		if err := text.printRun(ctx, c, run, follow); err != nil {
			return err
		}
		if len(text.printed) == 0 {
			a.Note(fmt.Sprintf("run %s has no output; for its result, use '%s'", explain.Printable(args[0]), shell.Edri("workflow result", args[0])))
		}
		return nil
	})
	return cmd
}

func writeOutputParts(ctx context.Context, a *app.App, c *client.Client, run client.RunID, follow bool) error {
	read := c.StoredOutput
	if follow {
		read = c.Output
	}
	out := output.NewListWriter(a.Stdout, a.Output)
	for part, err := range read(ctx, run, "") {
		if err == nil {
			err = out.Item(nil, func(b []byte) ([]byte, error) { return output.AppendJSONLine(b, part) })
		}
		if err == nil {
			err = out.Flush()
		}
		if err != nil {
			if out.Count > 0 {
				_ = out.Close() // the first error says more
			}
			return err
		}
	}
	return out.Close()
}
