package workflow

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/sdk/conformance/driver"
	"github.com/edri-io/edri/server/explain"
)

func conformCommand(a *app.App) *cobra.Command {
	cfg := driver.Config{Patience: time.Minute, Output: io.Discard}
	var only string
	cmd := &cobra.Command{
		Use:   "conform -- PROGRAM [ARGUMENT...]",
		Short: "Test an SDK with the conformance suite",
		Long: `Test a workflow SDK by running the scenarios of edri's conformance suite. This command is
for authors of SDKs. PROGRAM is a worker with the workflows that sdk/conformance/README.md
specifies. The command starts it beside a temporary node, and does not use your cluster.

Modes:
  plain    each scenario once
  replay   with a replay at every turn
  cut      once for each message, at which the connection is cut
  kill     once for each message, at which the program gets SIGKILL

The program has one minute to start, and one minute for each execution of a scenario.
--timeout changes this limit. --verbose shows the program's output. The exit code is 1 if
a scenario fails.`,
		Example: `  edri workflow conform -- python3 conformance.py
  edri workflow conform --mode cut,kill --only '^saga' -- node conformance.js
  edri workflow conform --mode plain --record histories -- python3 conformance.py`,
		Args: cobra.ArbitraryArgs,
	}
	cmd.Flags().StringSliceVar(&cfg.Modes, "mode", driver.Modes, "modes to play")
	cmd.Flags().StringVar(&only, "only", "", "only scenarios whose names match this regular expression")
	cmd.Flags().Uint32Var(&cfg.Rules, "rules", replayrules.Newest, "replay rules of the runs: 7, or 5 to test how older runs continue")
	cmd.Flags().IntVar(&cfg.Faults, "faults", 0, "maximum number of cuts or kills for each scenario; 0 for all")
	cmd.Flags().StringVar(&cfg.Record, "record", "", "directory in which to save the histories of the mode plain")
	cmd.RunE = a.Action(func(ctx context.Context, program []string) (err error) {
		if len(program) == 0 {
			return cli.Usagef("give a program after --")
		}
		if cfg.Only, err = regexp.Compile(only); err != nil {
			return cli.Usagef("--only: %w", err)
		}
		if len(cfg.Modes) == 0 || slices.ContainsFunc(cfg.Modes, func(m string) bool { return !slices.Contains(driver.Modes, m) }) {
			return cli.Usagef("--mode %q: must be some of %s", strings.Join(cfg.Modes, ","), strings.Join(driver.Modes, ", "))
		}
		if !slices.Contains(driver.AllRules, cfg.Rules) {
			return cli.Usagef("--rules %d: must be 5 or 7", cfg.Rules)
		}
		if cfg.Faults < 0 {
			return cli.Usagef("--faults %d: must not be negative", cfg.Faults)
		}
		if a.TimeoutGiven {
			cfg.Patience = a.Timeout
		}
		if a.Verbose {
			cfg.Output = a.Stderr
		}
		cfg.Command, cfg.Logger = program, a.Logger()
		return playScenarios(ctx, a, cfg)
	})
	return cmd
}

// playScenarios writes a line for each scenario and mode.
func playScenarios(ctx context.Context, a *app.App, cfg driver.Config) error {
	results, failed := 0, 0
	out := output.NewListWriter(a.Stdout, a.Output)
	err := driver.Run(ctx, cfg, func(r driver.Result) error {
		verdict := "ok  "
		results++
		if r.Error != "" {
			verdict = "FAIL"
			failed++
		}
		text := func(b []byte) ([]byte, error) {
			b = fmt.Appendf(b, "%s  %-6s  %s, %s", verdict, r.Mode, r.Scenario, plural.Count(r.Plays, "play"))
			for line := range strings.Lines(r.Error) {
				b = fmt.Appendf(b, "\n      %s", explain.Printable(strings.TrimSuffix(line, "\n")))
			}
			return b, nil
		}
		return errors.Join(out.Item(text, func(b []byte) ([]byte, error) { return output.AppendJSONLine(b, r) }), out.Flush())
	})
	if start, ok := errors.AsType[*driver.StartError](err); ok && start.Output != "" {
		fmt.Fprintln(a.Stderr, start.Output)
	}
	if err := errors.Join(err, out.Close()); err != nil || failed == 0 {
		return err
	}
	return fmt.Errorf("%d of %d checks failed", failed, results)
}
