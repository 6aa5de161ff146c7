package workflow

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/complete"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/edri/internal/payload"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// startFlags are the flags that make up a start.
type startFlags struct {
	start                        workflows.Start
	input, memo, reuse, conflict string
	signal                       string
	attributes                   []string
	wait                         bool
}

func startCommand(a *app.App) *cobra.Command {
	var f startFlags
	cmd := &cobra.Command{
		Use:   "start TYPE",
		Short: "Start a run of a workflow",
		Long: `Start a run of a workflow. Any worker with the workflow's code can execute it. With
--wait, print the result when the run ends. The exit code is then 6 if the run did not
complete successfully.`,
		Example: `  edri workflow start fulfil --id order-7 --input '{"item":"lamp"}' --attribute total=7
  edri workflow start fulfil --input @order.json --delay 10m --run-timeout 24h
  edri workflow start counter --id c --conflict use --signal add=1`,
		Args: cobra.ExactArgs(1),
	}
	flags := cmd.Flags()
	flags.StringVar(&f.start.ID, "id", "", "id of the run; default a new UUID")
	flags.Uint32Var(&f.start.Version, "version", 0, "version of the workflow; 'edri workflow versions' shows the default")
	flags.StringVar(&f.input, "input", "", "input: JSON, @FILE, or - for standard input")
	flags.StringVar(&f.reuse, "reuse", string(workflows.ReuseAlways), "whether the id of a run that has ended may be used again: always, if-failed or never")
	flags.StringVar(&f.conflict, "conflict", string(workflows.ConflictFail), "what to do if an unfinished run has this id: fail, use (return the existing run) or terminate (end it and start a new run)")
	flagvalue.DurationVar(flags, &f.start.Delay, "delay", 0, "how long the run waits before it begins")
	flagvalue.DurationVar(flags, &f.start.Timeout, "run-timeout", 0, "time limit for the run, counted from when it begins; 0 for no limit")
	flags.StringArrayVar(&f.attributes, "attribute", nil, "searchable attribute as NAME=VALUE, with the type that the workflow declares; may be repeated")
	flags.StringVar(&f.memo, "memo", "", "note to store with the run: JSON, @FILE, or - for standard input")
	flags.StringVar(&f.start.Correlation, "correlation", "", "correlation id for all events of the run; default the run's id")
	flags.StringVar(&f.start.Cause, "cause", "", "why the run starts, such as an invoice's number; runs with the same cause and input give their steps the same idempotency keys (effect ids)")
	flags.StringVar(&f.signal, "signal", "", "signal to send with the start, as NAME or NAME=JSON; with --conflict use, an existing run gets it too")
	flags.BoolVar(&f.start.PassSignal, "pass-signal", false, "start the next run with the unread signal even if the existing run is canceled or times out; needs --signal and --conflict use")
	flags.IntVar(&f.start.Priority, "priority", 0, "priority in queues, from 1, the highest, to 5; default 3")
	flags.BoolVar(&f.wait, "wait", false, "wait for the run to end and print its result")
	_ = cmd.RegisterFlagCompletionFunc("id", complete.Runs(a)) // the flag is there
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		f.start.Type = args[0]
		s, err := f.parse(a)
		if err != nil {
			return err
		}
		attributes, err := attributesFrom(f.attributes)
		if err != nil {
			return err
		}
		connect := func() (*client.Client, error) { return a.Connect(a.Timeout) }
		if f.wait {
			connect = a.ConnectToStay
		}
		c, err := connect()
		if err != nil {
			return err
		}
		defer c.Close()
		first, cancel := context.WithTimeoutCause(ctx, a.Timeout, app.ErrTookTooLong)
		defer cancel()
		if s.Attributes, err = explain.DeclaredAttributes(first, c, s.Type, attributes); err != nil {
			return app.TooLong(first, err)
		}
		return startRun(ctx, a, c, s, f.wait)
	})
	return cmd
}

func (f *startFlags) parse(a *app.App) (workflows.Start, error) {
	s := f.start
	s.Reuse, s.Conflict = workflows.ReusePolicy(f.reuse), workflows.ConflictPolicy(f.conflict)
	switch s.Reuse {
	case workflows.ReuseAlways, workflows.ReuseIfFailed, workflows.ReuseNever:
	default:
		return s, cli.Usagef("--reuse %q: must be one of always, if-failed, never", f.reuse)
	}
	switch s.Conflict {
	case workflows.ConflictFail, workflows.ConflictUse, workflows.ConflictTerminate:
	default:
		return s, cli.Usagef("--conflict %q: must be one of fail, use, terminate", f.conflict)
	}
	if err := flagvalue.CheckPriority(s.Priority); err != nil {
		return s, err
	}
	if f.input == "-" && f.memo == "-" {
		return s, cli.Usagef("--input and --memo cannot both be standard input")
	}
	var err error
	if s.Input, err = payload.JSONFrom(a, "input", f.input); err != nil {
		return s, err
	}
	if s.Memo, err = payload.JSONFrom(a, "memo", f.memo); err != nil {
		return s, err
	}
	if f.signal != "" {
		s.Signal, err = signalFrom(f.signal)
	}
	return s, err
}

// signalFrom reads NAME or NAME=JSON.
func signalFrom(text string) (*workflows.Signal, error) {
	name, input, has := strings.Cut(text, "=")
	s := &workflows.Signal{Name: name}
	if has {
		if s.Input = []byte(input); !json.Valid(s.Input) {
			return nil, cli.Usagef("--signal %q: invalid JSON after =: %s; a string needs double quotes, as in '%s=\"text\"'", text, payload.WhyNotJSON(s.Input), name)
		}
	}
	if name == "" {
		return nil, cli.Usagef("--signal %q: must be NAME or NAME=JSON", text)
	}
	return s, nil
}

func startRun(ctx context.Context, a *app.App, c *client.Client, s workflows.Start, wait bool) error {
	first, cancel := context.WithTimeoutCause(ctx, a.Timeout, app.ErrTookTooLong)
	defer cancel()
	run, byThis, err := c.StartRun(first, s)
	if err != nil {
		if event.CodeOf(err) != event.CodeOutcomeUnknown {
			err = app.TooLong(first, err)
		}
		return err
	}
	if wait {
		o, err := awaitRun(ctx, a, c, run)
		if err != nil {
			return err
		}
		return writeOutcome(a, o)
	}
	if a.Output != output.Text {
		return a.WriteJSON(struct {
			ID      string `json:"id"`
			Number  uint64 `json:"number,string"`
			Started bool   `json:"started"`
		}{run.ID, run.Number, byThis})
	}
	suffix := ""
	if !byThis {
		suffix = " was under way"
	}
	_, err = fmt.Fprintf(a.Stdout, "run %s%s\n", explain.RunName(run), suffix)
	return output.WrapWrite(err)
}
