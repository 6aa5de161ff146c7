package workflow

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/server/testnode"
)

// rulesEnv names the environment variable with the replay rules that the test node gives each new run. The SDKs set it
// to test how the runs of earlier releases continue.
const rulesEnv = "EDRI_TEST_REPLAY_RULES"

// rulesOfNewRuns parses the value of rulesEnv. It returns 0 if the value is empty.
func rulesOfNewRuns(value string) (uint32, error) {
	if value == "" {
		return 0, nil
	}
	rules, err := strconv.ParseUint(value, 10, 32)
	if err != nil || !replayrules.OfRuns(uint32(rules)) {
		return 0, event.Errorf(event.CodeInvalid, "%s is %.20q: set it to 1, 2, 5 or 7, or leave it unset", rulesEnv, value)
	}
	return uint32(rules), nil
}

func testServerCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "test-server",
		Short: "Run a temporary node on virtual time, for tests of workflows",
		Long: `Run a temporary node for tests, with a virtual clock that can skip time. The test helpers
of the Python and TypeScript SDKs start it for you.

The command prints the node's URL as a line of JSON. It stops, and deletes all data, when
its standard input ends. The node replays a run's history each time the run makes
progress, so nondeterministic workflow code is detected immediately, and the run is
paused.

The node's clock jumps only during POST /v1/test/time, and only while no step or handler
runs. The body {"ms":86400000} lets a day pass. The body {"run":"ID"} lets time pass until
that run has ended.`,
		Example: `  edri workflow test-server`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			rules, err := rulesOfNewRuns(os.Getenv(rulesEnv))
			if err != nil {
				return err
			}
			node, err := testnode.Start(ctx, testnode.Config{Values: checking.ReplayEachTurn, Logger: a.Logger()})
			if err != nil {
				return err
			}
			node.BeginRunsWith(rules)
			if err := json.NewEncoder(a.Stdout).Encode(map[string]string{"url": node.URL}); err != nil {
				return errors.Join(output.WrapWrite(err), node.Close())
			}
			closed := make(chan struct{})
			go func() { // it ends with the input, or with the process
				defer close(closed)
				_, _ = io.Copy(io.Discard, a.Stdin)
			}()
			select {
			case <-closed:
			case <-ctx.Done():
			}
			return node.Close()
		}),
	}
}
