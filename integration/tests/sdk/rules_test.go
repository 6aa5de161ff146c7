package sdk_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// TestEachRuleHoldsInEachInterface takes the rules of rules_table_test.go through a cluster of three nodes.
func TestEachRuleHoldsInEachInterface(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	nodes, c, callers := startInterfaces(t)
	for _, r := range rules {
		t.Run(r.name, func(t *testing.T) {
			for _, face := range interfaces {
				if reason, excepted := r.exception(face); excepted {
					t.Logf("%s: %s", face, reason)
					continue
				}
				t.Run(face, func(t *testing.T) {
					r.check(ruleScene{t, harness.Within(t, time.Minute), nodes, c, callers[face], strings.ToLower(strings.Fields(r.name)[0]) + "-" + face})
				})
			}
		})
	}
}

func TestTheTableOfRulesHasEachPair(t *testing.T) {
	t.Parallel()
	tests := sourceOfTests(t)
	for _, r := range rules {
		for _, face := range interfaces {
			if _, excepted := r.exception(face); !excepted && r.check == nil {
				t.Errorf("%s in %s: has no check, no other test and no reason", r.name, face)
			}
		}
		for _, test := range r.testedBy {
			if !strings.Contains(tests, test) {
				t.Errorf("%s: there is no test %q", r.name, test)
			}
		}
	}
}

// sourceOfTests returns the text of the files whose tests the table may name.
func sourceOfTests(t *testing.T) string {
	var all strings.Builder
	for _, pattern := range []string{
		"../*/*_test.go", "../gateway/internal/*/*_test.go", "tests/*/*_test.go",
		"../sdk/python/tests/flow/*.py", "../sdk/typescript/test/*.*", "../sdk/conformance/scenarios/*.yaml",
	} {
		files, err := filepath.Glob(pattern)
		harness.Must(t, err)
		for _, file := range slices.DeleteFunc(files, func(file string) bool { return filepath.Base(file) == "rules_table_test.go" }) {
			text, err := os.ReadFile(file)
			harness.Must(t, err)
			all.Write(text)
		}
	}
	return all.String()
}

// ruled continues as new if its input is true. It then accepts two updates, until it gets the signal "end".
var ruled = workflows.Define("ruled", 1, func(ctx workflows.Context, continues bool) (any, error) {
	if continues {
		return nil, workflows.ContinueAsNew(false)
	}
	for _, name := range []string{"reserve", "release"} {
		workflows.HandleUpdate(ctx, name, func(workflows.Context, any) (string, error) { return name, nil }, nil)
	}
	return workflows.Signals[any](ctx, "end").Receive(ctx)
})

// startInterfaces starts a cluster with a worker of ruled. It returns a Go client and a caller for each interface.
// All but the gateway call the first node.
func startInterfaces(t *testing.T) (*cluster.Cluster, *client.Client, map[string]caller) {
	python := pythonDriver(t)
	python.script = "testdata/sdk/rules.py"
	_, sdk := compileTypeScriptSDK(t)
	typescript := sdkDriver{program: "node", script: filepath.Join(string(sdk), "rules.mjs")}
	harness.CopySDKFile(t, "testdata/sdk/rules.mjs", typescript.script)

	worker, err := filepath.Abs("testdata/sdk/rules_worker.py")
	harness.Must(t, err)
	config := filepath.Join(t.TempDir(), "edri.yaml")
	entry := fmt.Sprintf("workers: [{name: node, filter: {exact: {type: node}}, max-deliver: 1, command: [python3, %q]}]", worker)
	harness.Must(t, os.WriteFile(config, []byte(entry), 0o600))
	nodes := harness.Start(t, 3, append([]string{"--config", config}, harness.PatientRaft...)...)
	first := nodes.Nodes()[0]
	c := harness.Connect(t, first.URL())
	ctx := harness.Within(t, time.Minute)
	harness.WaitUntil(t, ctx, func() bool { return errorOf(c.Subscription(ctx, "node", client.Linearizable)) == nil })

	if out := harness.Edri(t, first.URL(), nil, "subscriptions", "create", "process", "--type", "process", "--max-deliver", "1"); out.Code != 0 {
		t.Fatal(out.Stderr)
	}
	process := cluster.NewProcess("worker", filepath.Join(t.TempDir(), "worker.log"), nodes.Edri(), []string{"EDRI_URL=" + first.URL()},
		"worker", "run", "--subscription", "process", "--", "python3", worker)
	harness.Must(t, process.Start())
	t.Cleanup(func() { harness.Must(t, process.Kill()) })

	for _, name := range []string{"ruled", "other"} {
		harness.Must(t, c.Define(ctx, workflows.Definition{Name: name, Version: 1}))
	}
	runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, ruled)
	harness.Must(t, err)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { _ = runner.Run(t.Context(), c) }) // the checks fail without it

	return nodes, c, map[string]caller{
		"go":         goCaller(c),
		"python":     python.with("EDRI_URL=" + first.URL()).caller,
		"typescript": typescript.with("EDRI_URL=" + first.URL()).caller,
		"command":    commandCaller(first),
		"console":    consoleCaller(first),
		"gateway":    gatewayCaller(t, nodes),
		"process":    workerCaller(c, "process"),
		"node":       workerCaller(c, "node"),
		"http":       httpCaller(first),
		"grpc":       grpcCaller(t, first),
	}
}

// ruleScene is one rule in one interface. The Go client prepares the cluster, and looks at the result.
type ruleScene struct {
	*testing.T
	ctx    context.Context
	nodes  *cluster.Cluster
	client *client.Client
	caller caller
	name   string
}

func (s ruleScene) call(verb, value string) error { return s.caller(s.T, verb, s.name, value) }

func (s ruleScene) succeeds(verb, value string) {
	s.Helper()
	harness.Must(s, s.call(verb, value))
}

// fails expects an error that has one of some words.
func (s ruleScene) fails(verb, value string, words ...string) {
	s.Helper()
	s.expect(s.call(verb, value), words...)
}

func (s ruleScene) expect(err error, words ...string) {
	s.Helper()
	if err == nil || !slices.ContainsFunc(words, func(word string) bool { return strings.Contains(err.Error(), word) }) {
		s.Errorf("got %.2000v, want an error with one of %q", err, words)
	}
}

func (s ruleScene) append() {
	harness.Must(s, errorOf(s.client.Append(s.ctx, s.name, event.ExpectAny, event.Event{Source: "/rules", ID: "first-" + s.name, Type: "placed"})))
}

func (s ruleScene) events() (count int) {
	for _, err := range s.client.Read(s.ctx, client.Query{Stream: s.name}) {
		harness.Must(s, err)
		count++
	}
	return count
}

func (s ruleScene) start(continues bool) client.RunID {
	run, err := ruled.Start(s.ctx, s.client, continues, workflows.StartOptions{ID: s.name})
	harness.Must(s, err)
	return run.RunID()
}

func (s ruleScene) emptyValueIsRefused() {
	s.append()
	s.succeeds("select", s.name)
	s.fails("select", "", "empty", "required", "is missing")
}

func (s ruleScene) missingBucketIsAnError() {
	harness.Must(s, errorOf(s.client.Bucket("default").Put(s.ctx, s.name, []byte("1"), client.PutOptions{})))
	s.succeeds("get", "default")
	s.fails("get", "misspelt", "the bucket does not exist", `"misspelt" does not exist`, `"misspelt\" does not exist`)
}

func (s ruleScene) duplicateFailsItsCommit() {
	s.succeeds("book", "10")
	s.fails("book", "20", s.name)
	if key, err := s.client.ReadKey(s.ctx, "default", s.name); err != nil || string(key.Value) != "10" || s.events() != 1 {
		s.Errorf("got the balance %s, %v and %d events", key.Value, err, s.events())
	}
}

// An SDK begins at the first event. Other callers must say where to begin.
func (s ruleScene) storedEventsAreNotSkipped() {
	s.append()
	if err := s.call("subscribe", ""); err != nil {
		s.expect(err, "may match stored events", "--from")
		return
	}
	info, err := s.client.Subscription(s.ctx, s.name, client.Linearizable)
	harness.Must(s, err)
	for stored, err := range s.client.Read(s.ctx, client.Query{Stream: s.name}) {
		if err != nil || info.Cursor >= stored.Position && info.Pending == 0 {
			s.Errorf("the subscription is at %d, and has skipped the event at %d (%v)", info.Cursor, stored.Position, err)
		}
	}
}

func (s ruleScene) lossRaisesAnAlarm() {
	subscription := strings.TrimPrefix(s.name, "lost-") // a worker has its subscription already
	if subscription != "node" && subscription != "process" {
		subscription = s.name
		s.succeeds("subscribe", "")
	}
	if info, err := s.client.Subscription(s.ctx, subscription, client.Linearizable); err != nil || info.OnLoss != event.OnLossAlarm {
		s.Errorf("got on_loss %q, %v", info.OnLoss, err)
	}
}

func (s ruleScene) startUsesNoOtherWorkflow() {
	s.start(false)
	s.succeeds("start", "ruled")
	s.fails("start", "other", "belongs to another workflow")
}

func (s ruleScene) updateIDKeepsItsName() {
	s.start(false)
	s.succeeds("update", "reserve")
	s.succeeds("update", "reserve")
	s.fails("update", "release", "belongs to the update reserve")
}

func (s ruleScene) handleFollowsItsRun() {
	first := s.start(true)
	harness.WaitUntil(s.T, s.ctx, func() bool {
		last, err := s.client.Run(s.ctx, client.RunID{ID: s.name}, client.Linearizable)
		return err == nil && last.Number != first.Number
	})
	s.succeeds("signal", strconv.FormatUint(first.Number, 10))
	if outcome, err := s.client.WaitRun(s.ctx, first); err != nil || outcome.Status != workflows.Completed {
		s.Errorf("got %+v, %v", outcome, err)
	}
}

func (s ruleScene) cronStepFitsItsField() {
	s.fails("schedule", "*/90 * * * *", "the step 90 exceeds")
	s.succeeds("schedule", "*/30 * * * *")
}

// A caller either gets an event for each due time, or is told how to ask for that.
func (s ruleScene) secondReminderIsNotDropped() {
	s.succeeds("remind", "2020-01-01T00:00:00Z")
	harness.WaitUntil(s.T, s.ctx, func() bool { return s.events() == 1 })
	if err := s.call("remind", "2100-01-01T00:00:00Z"); err != nil {
		s.expect(err, "id_per_time")
		return
	}
	s.succeeds("remind", "2020-01-02T00:00:00Z")
	harness.WaitUntil(s.T, s.ctx, func() bool { return s.events() == 2 })
}

// The handler is a command that dies in its first attempt, and gives another answer in its second.
func (s ruleScene) commandNeverMixesTwoAnswers() {
	const answers = `cat >/dev/null; if [ "$TUNNEL_ATTEMPT" = 1 ]; then echo yes; sleep 1; kill -9 $$; fi; echo never; echo both`
	node := s.nodes.Nodes()[0].URL()
	harness.Must(s, s.client.Subscribe(s.ctx, event.Subscription{Name: s.name, Stream: s.name}, managers.Start{}))
	handler := cluster.NewProcess("handler", filepath.Join(s.TempDir(), "handler.log"), s.nodes.Edri(), []string{"EDRI_URL=" + node},
		"tunnel", "serve", "--subscription", s.name, "--lines", "--", "sh", "-c", answers)
	harness.Must(s, handler.Start())
	defer func() { harness.Must(s, handler.Kill()) }()
	out := harness.Edri(s.T, node, []byte("both?\n"), "tunnel", "open", "--stream", s.name, "--type", "chat", "--kept", "--lines")
	if refused := out.Code != 0 && out.Stdout == "yes\n"; !refused && out.Stdout != "never\nboth\n" {
		s.Errorf("got %+v, want an error or only the second answer", out)
	}
}

// A node that is cut off cannot know the latest writes. The check stops the other two nodes while it reads.
func (s ruleScene) readIsLinearizable() {
	harness.Must(s, s.nodes.WaitReady(s.ctx))
	harness.WaitUntil(s.T, s.ctx, func() bool { return s.call("read", "50") == nil }) // An earlier check may have caused an election.
	for _, other := range s.nodes.Nodes()[1:] {
		harness.Must(s, other.Pause())
		defer func() { harness.Must(s, other.Resume()) }()
	}
	harness.WaitUntil(s.T, s.ctx, func() bool {
		status, err := s.nodes.Nodes()[0].Status(s.ctx)
		return err == nil && status.LeaderID == ""
	})
	if s.call("read", "2") == nil {
		s.Error("a node without a majority has answered")
	}
}
