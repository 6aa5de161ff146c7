package raftlogger

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/transport"
)

func TestRaftLinesKeepLevelAndValues(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		log  func(hclog.Logger)
		want string // empty: no line
	}{
		"info": {
			func(l hclog.Logger) { l.Info("entering follower state", "leader-address", raft.ServerAddress("a:1")) },
			`level=INFO msg="entering follower state" component=raft leader_address=a:1`,
		},
		"a routine warning": {
			func(l hclog.Logger) { l.Warn("heartbeat timeout reached, starting election") },
			`level=INFO msg="heartbeat timeout reached, starting election" component=raft`,
		},
		"a repeated failure": {func(l hclog.Logger) { l.Error("failed to heartbeat to") }, ``},
		"a snapshot for a dead node": {
			func(l hclog.Logger) {
				l.Error("failed to send snapshot to", "error", fmt.Errorf("x: %w", transport.ErrUnreachable))
			}, ``,
		},
		"a refused snapshot": {
			func(l hclog.Logger) { l.Error("failed to send snapshot to", "error", errors.New("full")) },
			`level=WARN msg="failed to send snapshot to" component=raft error=full`,
		},
		"a truncated entry": {
			func(l hclog.Logger) { l.Error("failed to get log", "error", raft.ErrLogNotFound) },
			`level=INFO msg="failed to get log" component=raft error="log not found"`,
		},
		"an unreadable entry": {
			func(l hclog.Logger) { l.Error("failed to get log", "error", errors.New("checksum")) },
			`level=WARN msg="failed to get log" component=raft error=checksum`,
		},
		"warn":  {func(l hclog.Logger) { l.Warn("w", "term", uint64(3)) }, `level=WARN msg=w component=raft term=3`},
		"error": {func(l hclog.Logger) { l.Error("e", "error", errors.New("refused")) }, `level=WARN msg=e component=raft error=refused`},
		"debug": {func(l hclog.Logger) { l.Debug("d") }, ``},
		"trace": {func(l hclog.Logger) { l.Log(hclog.Trace, "t") }, ``},
		"format": {
			func(l hclog.Logger) { l.Info("f", "servers", hclog.Fmt("%+v", []int{1})) },
			`level=INFO msg=f component=raft servers=[1]`,
		},
		"odd":              {func(l hclog.Logger) { l.Info("o", "k", 1, "left") }, `level=INFO msg=o component=raft k=1 extra=left`},
		"nil":              {func(l hclog.Logger) { l.Info("n", "k", nil) }, `level=INFO msg=n component=raft k=<nil>`},
		"not a string key": {func(l hclog.Logger) { l.Info("n", 7, 8) }, `level=INFO msg=n component=raft 7=8`},
		"with and named": {
			func(l hclog.Logger) { l.Named("snapshot").With("id", "x").Info("s") },
			`level=INFO msg=s component=raft name=snapshot id=x`,
		},
		"standard logger": {
			func(l hclog.Logger) {
				l.StandardLogger(&hclog.StandardLoggerOptions{InferLevels: true}).Print("[WARN] old")
			},
			`level=WARN msg=old component=raft`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var out bytes.Buffer
			test.log(New(slog.New(slog.NewTextHandler(&out, nil)), func() bool { return false }))
			got := strings.TrimSpace(out.String())
			if _, rest, ok := strings.Cut(got, " "); ok { // without the time
				got = rest
			}
			if got != test.want {
				t.Errorf("got  %s\nwant %s", got, test.want)
			}
		})
	}
}

func TestALostQuorumIsAWarningUnlessTheNodeStops(t *testing.T) {
	t.Parallel()
	for stopping, want := range map[bool]string{false: "level=WARN", true: "level=INFO"} {
		var out bytes.Buffer
		New(slog.New(slog.NewTextHandler(&out, nil)), func() bool { return stopping }).Warn("failed to contact quorum of nodes, stepping down")
		if !strings.Contains(out.String(), want) {
			t.Errorf("stopping is %v: got %s, want %s", stopping, &out, want)
		}
	}
}
