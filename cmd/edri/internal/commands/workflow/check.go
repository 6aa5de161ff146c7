package workflow

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/server/explain"
)

func checkCommand(a *app.App) *cobra.Command {
	var filter, dir string
	var limit uint64
	var check replayCheck
	cmd := &cobra.Command{
		Use:   "check [--dir DIR] [-- PROGRAM [ARGUMENT...]]",
		Short: "Replay the histories of open runs with new code before it is deployed",
		Long: `Check that new workflow code is compatible with existing runs, by replaying their
histories. By default, the command checks all runs that have not ended. PROGRAM is your
worker with the new code, in Go, Python or TypeScript. The command starts PROGRAM, makes
it replay the histories instead of taking real work, and then stops it. No step is
executed. Calls that PROGRAM makes through edri's client libraries do not reach the
cluster.

The exit code is 1 if a run could not continue: the code diverges from the history,
panics, cannot decode a recorded value, or lacks the run's workflow. It is also 1 if the
code passes a different input to a step than the history recorded, although such a run
could continue. If you changed the input on purpose, for example by adding a field, give
--allow-changed-inputs.

If other services use the cluster too, give --only-served. The check then passes over the
runs of workflows that PROGRAM lacks, and names these workflows. It still fails if PROGRAM
has a run's workflow, but not the run's version.

If the code changes an unfinished call, the run would be paused. The check then prints the
command 'edri workflow answer' that lets such runs continue. It follows the answers that
the cluster already has.

Without --filter, PROGRAM also replays the failed runs that nobody has retried or
dismissed. Such a run fails the check only if retrying it could reuse a step's idempotency
key (effect id) for different work. Other differences are warnings.

--dir saves the histories as DIR/TYPE/NUMBER.jsonl. Without PROGRAM, the command only
saves them. A test can then replay them:

  func TestRunsUnderWayCanGoOn(t *testing.T) {
      files, err := workflows.CheckRecorded("testdata/histories", fulfil, fulfilV2)
      if err != nil || files == 0 {
          t.Fatal(files, err)
      }
  }

Each file contains a run's history as it was when the command read it. Files from earlier
checks are not deleted. JSON output lists each run with its file and any error.

` + explain.FilterHelp,
		Example: `  edri workflow check -- ./orders --server http://127.0.0.1:7420
  edri workflow check --only-served -- python3 app.py
  edri workflow check --dir testdata/histories
  edri workflow check --dir testdata/histories --filter 'type = "fulfil"' --limit 100`,
		Args: cobra.ArbitraryArgs,
	}
	cmd.Flags().StringVar(&dir, "dir", "", "directory in which to save the histories")
	cmd.Flags().StringVar(&filter, "filter", `status = "running"`, "only runs that match")
	cmd.Flags().Uint64Var(&limit, "limit", 0, "maximum number of runs; 0 for all")
	cmd.Flags().BoolVar(&check.allowChanged, "allow-changed-inputs", false, "list runs whose steps get other inputs, but do not fail for them")
	cmd.Flags().BoolVar(&check.onlyServed, "only-served", false, "pass over the runs of workflows that PROGRAM lacks")
	cmd.Flags().DurationVar(&check.startWithin, "start-timeout", time.Minute, "how long PROGRAM may take to begin its work")
	cmd.RunE = a.Action(func(ctx context.Context, program []string) error {
		if dir == "" && len(program) == 0 {
			return cli.Usagef("give a program after --, or give --dir")
		}
		into := dir
		if dir == "" {
			var err error
			if into, err = os.MkdirTemp("", "edri-check-*"); err != nil {
				return err
			}
			defer os.RemoveAll(into)
		}
		folders := historyFolders{dir: into, hasResults: len(program) > 0}
		runs, err := exportRuns(ctx, a, folders, filter, limit)
		if err != nil {
			return err
		}
		if len(program) == 0 {
			return tellKept(a, runs)
		}
		if !cmd.Flags().Changed("filter") {
			defer os.RemoveAll(filepath.Join(into, checking.FailedFolder))
			if err := exportFailedRuns(ctx, a, into, limit, runs); err != nil {
				return err
			}
		}
		return replayWith(ctx, a, into, program, runs, check)
	})
	return cmd
}

// exportRuns writes the histories of runs to files, and returns the runs by the files' names
// within the folder.
func exportRuns(ctx context.Context, a *app.App, folders historyFolders, filter string, limit uint64) (map[string]client.RunID, error) {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	runs := map[string]client.RunID{}
	hasAnswers := map[string]bool{} // by workflow
	for r, err := range c.ListRuns(ctx, filter, client.ListOptions{Consistency: client.Linearizable}) {
		if err != nil {
			return runs, err
		}
		file, err := exportRun(ctx, a, c, r, folders)
		if event.CodeOf(err) == event.CodeNotFound {
			continue // forgotten meanwhile
		}
		if err != nil {
			return runs, err
		}
		if r.Defaults != "" && !hasAnswers[r.Type] {
			hasAnswers[r.Type] = true
			if err := exportAnswers(ctx, c, r.Type, filepath.Join(folders.dir, filepath.Dir(file))); err != nil {
				return runs, fmt.Errorf("write the answers of workflow %s: %w", explain.Printable(r.Type), err)
			}
		}
		runs[file] = r.RunID
		if uint64(len(runs)) == limit {
			break
		}
	}
	return runs, nil
}

// exportRun writes a run's history to its file, whole or not at all, and returns the name of
// that within the folder.
func exportRun(ctx context.Context, a *app.App, c *client.Client, r client.Run, folders historyFolders) (file string, err error) {
	name := folders.nameOf(r.Type)
	folder := filepath.Join(folders.dir, name)
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return "", fmt.Errorf("make folder: %w", err)
	}
	f, err := os.CreateTemp(folder, ".history-*")
	if err != nil {
		return "", fmt.Errorf("write history: %w", err)
	}
	defer os.Remove(f.Name()) // gone when all went well
	file = filepath.Join(name, fmt.Sprintf("%d.jsonl", r.Number))
	err = errors.Join(writeHistory(ctx, c, r.RunID, f, output.JSONL), f.Close())
	if err == nil {
		err = os.Rename(f.Name(), filepath.Join(folders.dir, file))
	}
	if err != nil {
		return "", fmt.Errorf("write history of run %s: %w", explain.RunName(r.RunID), err)
	}
	return file, nil
}

// historyFolders is a directory with a folder of histories for each workflow.
type historyFolders struct {
	dir        string
	hasResults bool // a program will write its results file into the directory
}

// nameOf returns the name of the folder for a workflow's histories. The name is not hidden, and means neither the
// folder above nor the results file.
func (f historyFolders) nameOf(workflow string) string {
	name := url.PathEscape(workflow)
	if strings.HasPrefix(name, ".") || f.hasResults && name == run.CheckResults {
		return fmt.Sprintf("%%%02X%s", name[0], name[1:])
	}
	return name
}
