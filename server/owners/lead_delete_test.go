package owners_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/freeport"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/server"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/server/owners"
	"github.com/edri-io/edri/workflows"
)

var errStopped = errors.New("the leader has stopped")

// failingLeader stops after its first commit.
type failingLeader struct {
	*consensus.Node
	hasProposed bool
}

func (l *failingLeader) Propose(ctx context.Context, op uint32, body []byte) error {
	if l.hasProposed {
		return errStopped
	}
	l.hasProposed = true
	return l.Node.Propose(ctx, op, body)
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// setup runs a node, and a worker for some workflows.
func setup(t *testing.T, flows ...workflows.Defined) (context.Context, *consensus.Node, *client.Client) {
	raft, quiet := must(freeport.Address()), slog.New(slog.DiscardHandler)
	loaded := must(config.Load(config.Sources{Preset: map[string]string{
		"node-id": "n1", "peers": "n1=" + raft, "data-dir": t.TempDir(), "listen": "127.0.0.1:0", "raft-listen": raft,
	}}))
	s := must(server.New(loaded.Config, server.Options{Logger: quiet, Exit: os.Exit}))
	c := must(client.New(client.Config{Servers: []string{s.URL()}}))
	runner := must(workflows.NewRunner(workflows.Config{Logger: quiet}, flows...))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	var running sync.WaitGroup
	running.Go(func() { _ = s.Run(ctx) })
	running.Go(func() { _ = runner.Run(ctx, c) })
	t.Cleanup(func() {
		cancel()
		c.Close()
		running.Wait()
	})
	for status, err := c.Status(ctx); err != nil || !status.Ready; status, err = c.Status(ctx) {
		if timing.Sleep(ctx, 10*time.Millisecond) != nil {
			t.Fatalf("the node is not ready: %v", err)
		}
	}
	return ctx, s.Node(), c
}

func TestANewLeaderFindsTheRestAfterEveryDeletion(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	leaf := workflows.Define("leaf", 1, func(_ workflows.Context, in string) (string, error) { return in, nil })
	child := workflows.Define("child", 1, func(ctx workflows.Context, in string) (string, error) {
		_, first := leaf.RunChild(ctx, in, workflows.ChildOptions{ID: "deleted"})
		_, second := leaf.RunChild(ctx, in, workflows.ChildOptions{ID: "existing"})
		return in, errors.Join(first, second)
	})
	parent := workflows.Define("parent", 1, func(ctx workflows.Context, in string) (string, error) {
		return child.RunChild(ctx, in, workflows.ChildOptions{ID: "child"})
	})
	ctx, node, c := setup(t, parent, child, leaf)
	must(c.SetRetention(ctx, client.RetentionChange{KeepRunHistory: new(true)}))
	must(must(parent.Start(ctx, c, "", workflows.StartOptions{ID: "customer/a"})).Result(ctx))
	for _, id := range []string{"child", "deleted", "existing"} {
		must(c.PutBlob(ctx, id, strings.NewReader(id), client.BlobOptions{}))
	}
	if err := c.DeleteRun(ctx, client.RunID{ID: "deleted"}); err != nil {
		t.Fatal(err)
	}

	for counts := (owners.Counts{Runs: 1}); counts != (owners.Counts{}); {
		v := node.View()
		found := must(owners.Find(v, &owners.Scope{Owner: "customer/a"}))
		v.Close()
		counts = found.Counts
		if err := owners.DeleteRuns(ctx, &failingLeader{Node: node}, found); err != nil && !errors.Is(err, errStopped) {
			t.Fatal(err)
		}
	}
	for e, err := range c.Read(ctx, client.Query{StreamPrefix: event.RunStreamPrefix}) {
		t.Errorf("%s of %s is left: %v", e.Type, e.Stream, err)
	}
	for _, id := range []string{"customer/a", "child", "existing"} {
		if _, err := c.Run(ctx, client.RunID{ID: id}, client.Linearizable); event.CodeOf(err) != event.CodeNotFound {
			t.Errorf("run %s: got %v, want not_found", id, err)
		}
	}
	if left := must(c.BlobUsage(ctx)).Blobs; left != 0 {
		t.Errorf("%d blobs are left", left)
	}
}
