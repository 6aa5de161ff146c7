package workflows_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// leaderless is a cluster whose sessions end at once.
type leaderless struct {
	*workflowstest.Cluster
	sessions int
}

func (c *leaderless) Work(context.Context, run.Worker) (run.Session, error) {
	c.sessions++
	return c, nil
}

func (*leaderless) Receive() ([]run.Message, error) {
	return nil, event.Errorf(event.CodeNotLeader, "no leader is known")
}
func (*leaderless) Send(run.Reply) {}
func (*leaderless) Close(bool)     {}

func TestAWorkerWithoutALeaderTriesOftenAndWarnsRarely(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var logged strings.Builder
		idle := workflows.Define("idle", 1, func(workflows.Context, int) (int, error) { return 0, nil })
		runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.NewTextHandler(&logged, nil))}, idle)
		if err != nil {
			t.Fatal(err)
		}
		c := &leaderless{Cluster: workflowstest.NewCluster()}
		ctx, cancel := context.WithTimeout(t.Context(), 25*time.Second)
		defer cancel()
		if err := runner.Run(ctx, c); err != nil {
			t.Fatal(err)
		}
		if warnings := strings.Count(logged.String(), "level=WARN"); warnings != 3 || c.sessions < 100 {
			t.Errorf("%d warnings for %d sessions in 25 s, want 3 for at least 100", warnings, c.sessions)
		}
	})
}

// restarted is a cluster whose leader answers each session once, and restarts a minute later.
type restarted struct {
	leaderless
	answered bool
}

func (c *restarted) Work(context.Context, run.Worker) (run.Session, error) {
	c.sessions++
	c.answered = false
	return c, nil
}

func (c *restarted) Receive() ([]run.Message, error) {
	if !c.answered {
		c.answered = true
		return []run.Message{{}}, nil
	}
	time.Sleep(time.Minute)
	return nil, event.Errorf(event.CodeUnavailable, "the node is stopping")
}

func TestAWorkerDoesNotWarnOfARestartedLeader(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var logged strings.Builder
		idle := workflows.Define("idle", 1, func(workflows.Context, int) (int, error) { return 0, nil })
		runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.NewTextHandler(&logged, nil))}, idle)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 210*time.Second)
		defer cancel()
		if err := runner.Run(ctx, &restarted{leaderless: leaderless{Cluster: workflowstest.NewCluster()}}); err != nil {
			t.Fatal(err)
		}
		if text := logged.String(); strings.Contains(text, "level=WARN") || strings.Count(text, "session ended") != 3 {
			t.Errorf("want three ended sessions and no warning:\n%s", text)
		}
	})
}
