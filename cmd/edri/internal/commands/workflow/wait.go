package workflow

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// firstLook and lastLook bound the pause between two looks at an awaited run. The pause doubles.
const (
	firstLook = time.Second
	lastLook  = 30 * time.Second
)

// errNotWithin is the cause of a wait's end by --within.
var errNotWithin = errors.New("the time of --within has passed")

// notEnded says how a run stands that was awaited for long enough.
func notEnded(ctx context.Context, c *client.Client, run client.RunID, within time.Duration) error {
	r, err := c.Run(ctx, run, client.Linearizable)
	if err != nil {
		return err
	}
	how := "is " + explain.RunState(r)
	switch {
	case r.Paused && r.Note != "":
		how += ": " + explain.RunNote(r)
	case r.Next != 0:
		how = "goes on as " + explain.RunName(client.RunID{ID: r.ID, Number: r.Next})
	}
	return event.Errorf(event.CodeDeadlineExceeded, "run %s has not ended within %s, it %s", explain.RunName(r.RunID), event.FormatDays(within), how)
}

func waitCommand(a *app.App) *cobra.Command {
	var within time.Duration
	cmd := &cobra.Command{
		Use:     "wait RUN",
		Aliases: []string{"result"},
		Short:   "Wait for a run to end and print its result",
		Long: `Wait for a run to end and print its result, which is the value that the workflow returned.
If the run has already ended, print the result at once. If the run continues as a new run,
wait for the new run too. The exit code is 6 if the run did not complete successfully.
While the run is paused or has no worker, a note on standard error says so.`,
		Example: `  edri workflow wait order-7
  edri workflow wait order-7 --within 1m -o jsonl`,
		Args: cobra.ExactArgs(1),
	}
	flagvalue.DurationVar(cmd.Flags(), &within, "within", 0, "give up after this time, with exit code 5; 0 for no limit")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		c, err := a.ConnectToStay()
		if err != nil {
			return err
		}
		defer c.Close()
		waited := ctx
		if within > 0 {
			var cancel context.CancelFunc
			waited, cancel = context.WithTimeoutCause(ctx, within, errNotWithin)
			defer cancel()
		}
		run, err := runAt(waited, c, args[0])
		if err != nil {
			return err
		}
		o, err := awaitRun(waited, a, c, run)
		if err != nil && errors.Is(context.Cause(waited), errNotWithin) {
			asked, cancel := context.WithTimeoutCause(ctx, a.Timeout, app.ErrTookTooLong)
			defer cancel()
			return app.TooLong(asked, notEnded(asked, c, run, within))
		}
		if err != nil {
			return err
		}
		return writeOutcome(a, o)
	})
	return cmd
}

// awaitRun waits for the end of a run. Meanwhile it tells the user if the run needs a person.
func awaitRun(ctx context.Context, a *app.App, c *client.Client, run client.RunID) (workflows.RunOutcome, error) {
	ctx, cancel := context.WithCancel(ctx)
	var looking sync.WaitGroup
	defer looking.Wait()
	defer cancel()
	looking.Go(func() { tellObstacles(ctx, a, c, run) })
	return c.WaitRun(ctx, run)
}

// tellObstacles prints each new obstacle of a run until ctx ends.
func tellObstacles(ctx context.Context, a *app.App, c *client.Client, run client.RunID) {
	told := ""
	pauses := timing.Backoff{First: firstLook, Max: lastLook}
	for {
		if timing.Sleep(ctx, pauses.Next()) != nil {
			return
		}
		r, err := c.Run(ctx, run, client.Linearizable)
		if err != nil {
			continue // the wait itself reports errors
		}
		now := obstacle(r)
		if now != "" && now != told {
			fmt.Fprintf(a.Stderr, "still waiting: run %s %s; see '%s'\n", explain.RunName(r.RunID), now,
				shell.Edri("workflow show", fmt.Sprintf("%s/%d", r.ID, r.Number)))
			if command := explain.CommandWithoutSignal(ctx, c, r); command != "" {
				fmt.Fprintln(a.Stderr, "to continue without that signal and the later ones:", explain.Printable(command))
			}
		}
		told = now
	}
}

// obstacle says why a run cannot go on by itself. It is empty if the run can.
func obstacle(r client.Run) string {
	switch {
	case r.Paused && r.Note != "":
		return "is paused: " + explain.RunNote(r)
	case r.Paused:
		return "is paused"
	case explain.LacksWorker(r):
		return "has no worker"
	}
	return ""
}
