package server

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestAHostLeavesAFrozenLeaderOnceAnotherLeads(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var leader atomic.Value
		leader.Store("n2")
		d := &leaderDialer{
			self:   "n1",
			leader: func() (string, string) { return leader.Load().(string), "" },
			dial: func(context.Context, string, string) (net.Conn, error) {
				near, _ := net.Pipe()
				return near, nil
			},
		}
		go d.watch(t.Context())
		conns := map[string]net.Conn{}
		for _, id := range []string{"n1", "n2"} {
			conns[id], _ = d.dialMember(t.Context(), "tcp", id+memberDomain+":80")
		}
		for _, step := range []struct {
			leader string
			open   bool
		}{{"n2", true}, {"", true}, {"n3", false}} {
			leader.Store(step.leader)
			time.Sleep(2 * leaderLook)
			if open := conns["n2"].SetDeadline(time.Time{}) == nil; open != step.open {
				t.Errorf("while %q leads, the connection to n2 is open: got %v, want %v", step.leader, open, step.open)
			}
		}
		if err := conns["n1"].SetDeadline(time.Time{}); err != nil {
			t.Errorf("the connection to the node itself: %v", err)
		}
	})
}
