package workflow

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/server/explain"
)

// versionFlags change with which versions runs begin.
type versionFlags struct {
	set      string
	move, to uint32
}

func versionsCommand(a *app.App) *cobra.Command {
	var f versionFlags
	cmd := &cobra.Command{
		Use:   "versions [TYPE]",
		Short: "Show the versions of workflows, or choose the version for new runs",
		Long: `Show the versions that workers and runs use, for one workflow or all.

  RUNNING    open runs
  WAITING    open runs that wait for a worker
  NOT BEGUN  runs that have no worker and have recorded nothing yet

A run that is started without an explicit version uses the workflow's newest version. If
the newest version has had no worker for 30 s, such runs use an earlier version that has a
worker. --set pins the version for new runs, until you give --set auto.

For the other versions, the command says if runs will not leave them by themselves. Such
runs are paused, have no worker, or loop: continue-as-new keeps a run's version, unless the
code names another. The command sees a loop once the run has continued as new. It examines
the latest 1,000 open runs of each version.

--move moves runs that have not begun to another version, even if they were started with
an explicit version. A run also counts as not begun if its worker stopped during a step,
before anything was recorded. That step may already have had effects outside the cluster.`,
		Example: `  edri workflow versions
  edri workflow versions fulfil --set 1 --move 2
  edri workflow versions fulfil --set auto`,
		Args: cobra.MaximumNArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			version, err := f.parse(args)
			if err != nil {
				return err
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if f == (versionFlags{}) {
					return listVersions(ctx, a, c, args)
				}
				return changeVersions(ctx, a, c, args[0], f, version)
			})
		}),
	}
	cmd.Flags().StringVar(&f.set, "set", "", "version with which new runs begin; auto: the newest that workers serve")
	cmd.Flags().Uint32Var(&f.move, "move", 0, "move the runs of this version that have not begun")
	cmd.Flags().Uint32Var(&f.to, "to", 0, "target version for --move; default the version for new runs")
	return cmd
}

// parse returns the version of --set, 0 for auto.
func (f *versionFlags) parse(args []string) (uint32, error) {
	switch {
	case *f != versionFlags{} && len(args) == 0:
		return 0, cli.Usagef("--set and --move need TYPE, the name of a workflow")
	case f.to != 0 && f.move == 0:
		return 0, cli.Usagef("--to %d: needs --move", f.to)
	case f.set == "" || f.set == "auto":
		return 0, nil
	}
	version, err := strconv.ParseUint(f.set, 10, 32)
	if err != nil || version == 0 {
		return 0, cli.Usagef("--set %q: must be a version (1 or higher) or auto", f.set)
	}
	return uint32(version), nil
}

// versionsChangedJSON is a change of versions, as JSON.
type versionsChangedJSON struct {
	Name    string  `json:"name"`
	NewRuns uint32  `json:"new_runs,omitempty"`
	Set     *bool   `json:"set,omitempty"`
	Moved   *uint64 `json:"moved,omitempty,string"`
}

func changeVersions(ctx context.Context, a *app.App, c *client.Client, workflow string, f versionFlags, version uint32) error {
	done := versionsChangedJSON{Name: workflow}
	if f.set != "" {
		newRuns, err := c.SetWorkflowVersion(ctx, workflow, version)
		if err != nil {
			return err
		}
		set := version != 0
		done.NewRuns, done.Set = newRuns, &set
		if a.Output == output.Text {
			if _, err := fmt.Fprintf(a.Stdout, "new runs of %s begin with version %d\n", explain.Printable(workflow), newRuns); err != nil {
				return output.WrapWrite(err)
			}
		}
	}
	if f.move != 0 {
		moved, err := c.MoveRuns(ctx, workflow, f.move, f.to)
		if err != nil {
			return err
		}
		done.Moved = &moved
		if a.Output == output.Text {
			_, err := fmt.Fprintf(a.Stdout, "%s moved from version %d\n", plural.Count(moved, "run"), f.move)
			return output.WrapWrite(err)
		}
	}
	if a.Output == output.Text {
		return nil
	}
	return a.WriteJSON(done)
}

// versionsJSON are the versions of a workflow as JSON.
type versionsJSON struct {
	Name     string           `json:"name"`
	NewRuns  uint32           `json:"new_runs"`
	Set      bool             `json:"set"`
	Versions []versionUseJSON `json:"versions"`
}

type versionUseJSON struct {
	Version uint32 `json:"version"`
	Workers int    `json:"workers"`
	Running uint64 `json:"running,string"`
	Waiting uint64 `json:"waiting,string"`
	Unbegun uint64 `json:"not_begun,string"`
	staying
}

func listVersions(ctx context.Context, a *app.App, c *client.Client, args []string) error {
	workflow := ""
	if len(args) > 0 {
		workflow = args[0]
	}
	list, err := c.WorkflowVersions(ctx, workflow)
	if err != nil {
		return err
	}
	out := output.NewListWriter(a.Stdout, a.Output)
	if a.Output == output.Text && len(list) > 0 {
		out.Heading("%-24s  %7s  %7s  %7s  %7s  %9s  %s", "NAME", "VERSION", "WORKERS", "RUNNING", "WAITING", "NOT BEGUN", "NEW RUNS")
	}
	var notices strings.Builder
	for _, w := range list {
		j := versionsJSON{Name: w.Workflow, NewRuns: w.NewRuns, Set: w.Set}
		for _, v := range w.Versions {
			stay, err := stayingRuns(ctx, c, &w, v)
			if err != nil { // the counts of the table do not depend on it
				fmt.Fprintf(&notices, "cannot tell if all runs of %s will leave version %d: %s\n", explain.Printable(w.Workflow), v.Version, app.ErrorText(app.TooLong(ctx, err)))
			}
			stay.explain(&notices, &w, v)
			j.Versions = append(j.Versions, versionUseJSON{v.Version, v.Workers, v.Running, v.Waiting, v.Unbegun, stay})
		}
		err := out.Item(
			func(b []byte) ([]byte, error) { return appendVersions(b, &w), nil },
			func(b []byte) ([]byte, error) { return output.AppendJSONLine(b, j) },
		)
		if err != nil {
			return err
		}
	}
	if len(list) > 0 && list[0].More {
		notices.WriteString("only the latest 100,000 open runs are counted\n")
	}
	err = out.Close()
	fmt.Fprint(a.Stderr, notices.String())
	return err
}

// appendVersions appends a line for each version of a workflow.
func appendVersions(b []byte, w *client.WorkflowVersions) []byte {
	for i, v := range w.Versions {
		if i > 0 {
			b = append(b, '\n')
		}
		b = fmt.Appendf(b, "%-24s  %7d  %7d  %7d  %7d  %9d", explain.Printable(w.Workflow), v.Version, v.Workers, v.Running, v.Waiting, v.Unbegun)
		switch {
		case v.Version != w.NewRuns:
		case w.Set:
			b = append(b, "  begin here, as set"...)
		default:
			b = append(b, "  begin here"...)
		}
	}
	return b
}
