//go:build linux

package deploy

import (
	"context"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/ledger"
	"github.com/edri-io/edri/integration/workload"
)

// load is clients that append all the time.
type load struct {
	*workload.Writers
	cfg          client.Config
	acknowledged int // set by stop
}

func startLoad(t *testing.T, folder string, servers ...string) *load {
	t.Helper()
	certificates, err := client.TLSFolder(folder)
	must(t, err)
	l := &load{cfg: client.Config{Servers: servers, TLS: certificates, GiveUpAfter: patience}}
	l.Writers, err = workload.Start(t.Context(), workload.Config{
		Servers: servers, TLS: certificates, Writers: 4, Pace: 40 * time.Millisecond, Ledger: ledger.New(),
	})
	must(t, err)
	l.goesOn(t)
	return l
}

// goesOn waits for more acknowledgements.
func (l *load) goesOn(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	must(t, l.WaitFor(ctx, 20))
	t.Logf("%d appends, the longest pause so far was %v", l.Acknowledged(), l.LongestPause())
}

// stop ends the load. No append may have failed.
func (l *load) stop(t *testing.T) {
	t.Helper()
	l.goesOn(t)
	done, err := l.Stop()
	must(t, err)
	if done.Unknown > 0 || len(done.Refused) > 0 {
		t.Fatalf("%d appends have no outcome, and these failed: %v", done.Unknown, done.Refused)
	}
	l.acknowledged = done.Acknowledged
}

// isStoredAt checks that each node has every acknowledged event once.
func (l *load) isStoredAt(t *testing.T, nodes ...string) {
	t.Helper()
	for _, node := range nodes {
		cfg := l.cfg
		cfg.Servers = []string{node}
		c, err := client.New(cfg)
		must(t, err)
		defer c.Close()
		count, ids := 0, map[string]bool{}
		for e, err := range c.Read(t.Context(), client.Query{Consistency: client.Linearizable}) {
			must(t, err)
			if e.Type == "test.written" {
				count, ids[e.ID] = count+1, true
			}
		}
		if count != l.acknowledged || len(ids) != count {
			t.Errorf("%s has %d events with %d ids, want %d", node, count, len(ids), l.acknowledged)
		}
	}
}

// isArchived waits until the archive has all writes.
func (l *load) isArchived(t *testing.T) {
	t.Helper()
	c, err := client.New(l.cfg)
	must(t, err)
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	must(t, workload.AwaitArchive(ctx, c))
}
