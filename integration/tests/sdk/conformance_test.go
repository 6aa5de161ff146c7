package sdk_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// quickScenarios are played with cuts and kills in every test run. They have effects, a step that
// runs at most once, an update, a cancel and compensations.
const quickScenarios = "^(once|effects|queries-and-updates|canceled-step-succeeds)$"

// conform holds a program to the conformance suite, with new runs and with older runs: all of it in a soak, else all
// scenarios without faults and a few with them.
func conform(t *testing.T, env []string, program ...string) {
	t.Helper()
	shares := [][]string{
		{"--mode", "plain,replay"},
		{"--mode", "cut,kill", "--only", quickScenarios, "--faults", "2"},
		{"--rules", "5", "--mode", "replay"},
		{"--rules", "5", "--mode", "cut,kill", "--only", quickScenarios, "--faults", "1"},
	}
	if harness.Soak() {
		shares = [][]string{nil, {"--rules", "5"}}
	}
	for _, flags := range shares {
		verdicts, stderr, err := harness.PlaySuite(t, env, flags, program...)
		for _, v := range verdicts {
			if v.Error != "" {
				t.Errorf("%s, %s: %s", v.Mode, v.Scenario, v.Error)
			} else if faulty := v.Mode == "cut" || v.Mode == "kill"; faulty != (v.Plays > 1) {
				t.Errorf("%s, %s: %d plays", v.Mode, v.Scenario, v.Plays)
			}
		}
		if err != nil || len(verdicts) < 8 {
			t.Fatalf("conform %v: %d verdicts, %v\n%s", flags, len(verdicts), err, stderr)
		}
	}
}

// checkHistories runs `edri workflow check` over a copy of a folder, beside an empty cluster.
func checkHistories(t *testing.T, folder string, env []string, program ...string) (output string, err error) {
	t.Helper()
	dir := t.TempDir()
	harness.Must(t, os.CopyFS(dir, os.DirFS(folder)))
	args := append([]string{"--server", startTestServer(t), "workflow", "check", "--dir", dir, "--"}, program...)
	cmd := exec.CommandContext(harness.Within(t, 3*time.Minute), filepath.Join(harness.Binaries, "edri"), args...)
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// replayRecorded replays the recorded histories of an SDK with its program. The runs that a person has answered need
// the code after the deploy.
func replayRecorded(t *testing.T, sdk string, env []string, program ...string) {
	t.Helper()
	env = append(slices.Clone(env), "EDRI_CONFORM_DEPLOYED=1")
	out, err := checkHistories(t, filepath.Join("..", "sdk", "conformance", "histories", sdk), env, program...)
	if err != nil || !strings.Contains(out, " runs can go on") || strings.Contains("\n"+out, "\n0 runs") {
		t.Errorf("%v: %v\n%s", program, err, out)
	}
}

func TestGoConforms(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	conform(t, nil, filepath.Join(harness.Binaries, "conformer"))
}

func TestRecordedHistoriesReplayInGo(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	replayRecorded(t, "go", nil, filepath.Join(harness.Binaries, "conformer"))
}

// The permit of a queue expires after a second, which must not count against a program that is started again.
func TestAProgramThatStartsSlowlyConforms(t *testing.T) {
	if !harness.Soak() {
		t.Skip("waits for many slow starts: run make soak, or set EDRI_SOAK=1")
	}
	t.Parallel()
	flags := []string{"--mode", "kill", "--only", "^queue-timeout$"}
	verdicts, stderr, err := harness.PlaySuite(t, nil, flags, "sh", "-c", `sleep 1.5; exec "$0"`, filepath.Join(harness.Binaries, "conformer"))
	if err != nil || len(verdicts) != 1 {
		t.Errorf("%v: %v\n%s", verdicts, err, stderr)
	}
}

// The suite itself must bite. Each program here is the right one, made wrong by a script around it.
func TestTheSuiteFindsWrongPrograms(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, c := range []struct{ name, mode, only, script, want string }{
		{"ends at once", "plain", "^echo$", `echo no luck; exit 3`, "no luck\nedri: the program ended with exit status 3"},
		{"writes no trace", "plain", "^steps$", `EDRI_CONFORM_TRACE= exec "$0"`, "has a result, but no line in the trace"},
		{
			"runs a step twice", "kill", "^once$",
			`echo once-1/1/1 once 1 >>"$EDRI_CONFORM_TRACE"; exec "$0"`, "the step runs at most once, and began twice",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			verdicts, stderr, err := harness.PlaySuite(t, nil, []string{"--mode", c.mode, "--only", c.only}, "sh", "-c", c.script, filepath.Join(harness.Binaries, "conformer"))
			for _, v := range verdicts {
				stderr += v.Error
			}
			if err == nil || !strings.Contains(stderr, c.want) {
				t.Errorf("got %v, %q; want a failure with %q", err, stderr, c.want)
			}
		})
	}
}

// checkFindsDivergence gives `edri workflow check` three runs of the suite: one that waits for a step, one
// whose history has another step than the code asks for, and one of an unknown workflow. line begins the
// place in the program's source that the reason must name.
func checkFindsDivergence(t *testing.T, line string, env []string, program ...string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "sdk", "conformance", "histories", "go", "1", "steps.jsonl"))
	harness.Must(t, err)
	open := strings.Join(slices.Collect(strings.Lines(string(text)))[:3], "")
	dir, trace := t.TempDir(), filepath.Join(t.TempDir(), "trace")
	for name, history := range map[string]string{
		"open":    open,
		"changed": strings.Replace(open, `"name":"add"`, `"name":"subtract"`, 1),
		"unknown": strings.Replace(open, `{"type":"steps"`, `{"type":"other"`, 1),
	} {
		harness.Must(t, os.WriteFile(filepath.Join(dir, name+".jsonl"), []byte(history), 0o600))
	}
	out, err := checkHistories(t, dir, append(env, "EDRI_CONFORM_TRACE="+trace), program...)
	for _, want := range []string{
		`(?m)^changed.jsonl: .*diverges.*subtract.*` + regexp.QuoteMeta(line) + `\d+`,
		`(?m)^unknown.jsonl: the program has no code for it$`,
		`2 runs cannot continue with this code, 1 can`,
	} {
		if err == nil || !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("got %v, and no match of %s in:\n%s", err, want, out)
		}
	}
	if _, err := os.Stat(trace); err == nil {
		t.Error("a step ran during the check")
	}
}
