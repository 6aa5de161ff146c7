package openruns

import (
	"context"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/base/freeport"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/server"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/server/virtual"
)

const nodeID = "n1"

// A recording has two files: a backup, and the trace of the attempts that the release has made.
const (
	backupSuffix = ".edri.gz"
	traceSuffix  = ".trace"
)

// Program is an SDK's program of the conformance suite.
type Program struct {
	Command []string
	Env     []string // added to the test's environment
}

// site is a single node on virtual time, with a program as its worker.
type site struct {
	t         *testing.T
	ctx       context.Context
	dir, raft string
	trace     string // the file in which the program notes each attempt of a step
	clock     *virtual.Clock
	client    *client.Client
}

func newSite(t *testing.T) *site {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	s := &site{t: t, ctx: ctx, dir: t.TempDir(), trace: filepath.Join(t.TempDir(), "trace")}
	var err error
	s.raft, err = freeport.Address()
	s.check(err)
	return s
}

func (s *site) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// await polls for a condition that nothing announces.
func (s *site) await(what string, holds func() bool) {
	s.t.Helper()
	for !holds() {
		if err := timing.Sleep(s.ctx, 2*time.Millisecond); err != nil {
			s.t.Fatalf("wait for %s: %v", what, err)
		}
	}
}

func (s *site) startNode(clock *virtual.Clock) {
	s.clock = clock
	loaded, err := config.Load(config.Sources{Preset: map[string]string{
		"node-id": nodeID, "peers": nodeID + "=" + s.raft, "data-dir": s.dir, "listen": "127.0.0.1:0", "raft-listen": s.raft,
	}})
	s.check(err)
	quiet := slog.New(slog.DiscardHandler)
	node, err := server.New(loaded.Config, server.Options{Logger: quiet, Exit: os.Exit, Virtual: clock, Tune: s.tune})
	s.check(err)
	ended := make(chan error, 1)
	go func() { ended <- node.Run(s.t.Context()) }()
	s.t.Cleanup(func() { s.check(<-ended) })
	s.client, err = client.New(client.Config{Servers: []string{node.URL()}, Logger: quiet})
	s.check(err)
	s.t.Cleanup(func() { s.check(s.client.Close()) })
	s.await("the node to lead", clock.Ready)
}

func (s *site) tune(c *consensus.Config) {
	const timeout = 20 * time.Millisecond // a single node waits that long before it elects itself
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaseTimeout = timeout, timeout, timeout
	c.LogSegmentBytes, c.DiskReserve = 1<<20, 1<<20
	c.SessionTTL = 366 * 24 * time.Hour // clients keep their sessions over the clock's jumps
	c.Clock = s.clock.Now
}

// startProgram returns when the program is a worker. The program is killed when the test ends.
func (s *site) startProgram(p Program, env ...string) {
	cmd := exec.CommandContext(s.ctx, p.Command[0], p.Command[1:]...)
	inherited := slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "EDRI_") })
	cmd.Env = slices.Concat(inherited, p.Env, env, []string{"EDRI_URL=" + s.client.Servers()[0], "EDRI_CONFORM_TRACE=" + s.trace})
	var output strings.Builder
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &output, &output, time.Second
	s.check(cmd.Start())
	s.t.Cleanup(func() {
		_ = cmd.Wait() // it reports the kill
		if s.t.Failed() {
			s.t.Logf("the program's output:\n%s", &output)
		}
	})
	s.await("the program to connect", func() bool {
		n, err := s.clock.Workers()
		s.check(err)
		return n > 0
	})
}

// perform does some acts, and waits after each until the runs have reacted.
func (s *site) perform(id string, list []act) {
	s.t.Helper()
	for i, a := range list {
		if err := a(s, client.RunID{ID: id}); err != nil {
			s.t.Fatalf("%s, act %d: %v", id, i+1, err)
		}
		s.check(s.clock.Pass(s.ctx, 0))
	}
}

func (s *site) run(id string) client.Run {
	s.t.Helper()
	r, err := s.client.Run(s.ctx, client.RunID{ID: id}, client.Linearizable)
	s.check(err)
	return r
}

// checkRules fails unless the latest run with an id has the rules.
func (s *site) checkRules(id string, rules int) {
	s.t.Helper()
	if r := s.run(id); !r.HashedIDs || r.Defaults != replayrules.DefaultsOf(uint32(rules)) {
		s.t.Errorf("%s has the defaults %q and hashed ids: %v; want rules %d", id, r.Defaults, r.HashedIDs, rules)
	}
}

func (s *site) readFile(name string) []byte {
	s.t.Helper()
	b, err := os.ReadFile(name)
	s.check(err)
	return b
}
