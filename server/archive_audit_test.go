package server

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
)

func TestChangesOfTheArchiveAreAudited(t *testing.T) {
	t.Parallel()
	cfg := single(t)
	cfg.Archive = t.TempDir()
	g := newGateOf(t, cfg)
	g.bind("ann", access.Operator)
	archive := g.as("ann").Archive()
	g.fine(archive.SetKeep(g.ctx, time.Hour), archive.Resume(g.ctx))
	for _, keep := range []time.Duration{-time.Hour, 0, time.Millisecond, 101 * 365 * 24 * time.Hour} {
		if err := archive.SetKeep(g.ctx, keep); event.CodeOf(err) != event.CodeInvalid {
			t.Errorf("keep %v: %v, want invalid", keep, err)
		}
	}
	var got []string
	for _, e := range g.read(access.Admin, client.Query{Stream: event.AuditStream}) {
		if change, ok := strings.CutPrefix(e.Type, "edri.cluster.archive."); ok {
			got = append(got, e.Actor+" "+change+" "+string(e.Data))
		}
	}
	if want := []string{`token/ann set {"keep":"3600s"}`, `token/ann resumed {}`}; !slices.Equal(got, want) {
		t.Errorf("the audit has %q, want %q", got, want)
	}
	// The node reports an error if it stops before its first base backup.
	await(g.ctx, t, "the first base backup", func() bool {
		status, err := archive.Status(g.ctx, true)
		return err == nil && status.State == "writing"
	})
}
