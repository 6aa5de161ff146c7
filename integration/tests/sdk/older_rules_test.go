package sdk_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

func TestTheTestServerBeginsRunsWithTheGivenRules(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	step := workflows.NewStep("tell", func(ctx context.Context, _ int) (string, error) { return workflows.EffectID(ctx), nil })
	flow := workflows.Define("tells", 1, step.Do)
	for rules, want := range map[string]struct {
		hashed   bool
		defaults string
	}{"1": {}, "2": {}, "5": {hashed: true}, "7": {true, "0.7"}, "": {true, "0.7"}} {
		t.Run("rules "+rules, func(t *testing.T) {
			n := connectVirtualNode(t, startTestServer(t, "EDRI_TEST_REPLAY_RULES="+rules), flow)
			handle, err := flow.Start(n.ctx, n.Client, 0, workflows.StartOptions{ID: "r"})
			harness.Must(t, err)
			effectID, err := handle.Result(n.ctx)
			harness.Must(t, err)
			run, err := n.Run(n.ctx, client.RunID{ID: "r"}, client.Linearizable)
			harness.Must(t, err)
			if counted := strings.Count(effectID, "/") == 2; counted == want.hashed || run.Defaults != want.defaults {
				t.Errorf("got the effect id %q and the defaults %q, want %+v", effectID, run.Defaults, want)
			}
		})
	}
}

func TestTheTestServerRefusesRulesThatNoRunHas(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cmd := exec.CommandContext(t.Context(), filepath.Join(harness.Binaries, "edri"), "workflow", "test-server")
	cmd.Env = append(os.Environ(), "EDRI_TEST_REPLAY_RULES=3")
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), "set it to 1, 2, 5 or 7") {
		t.Errorf("got %v: %s", err, out)
	}
}
