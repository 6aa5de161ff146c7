package transport

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// listening answers every call and notes its commit index. Heartbeats fail.
type listening struct {
	Inner
	heard chan uint64
}

func (l *listening) AppendEntries(_ raft.ServerID, _ raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	l.heard <- req.LeaderCommitIndex
	if isBeat(req) {
		return errors.New("connection reset")
	}
	*resp = raft.AppendEntriesResponse{Term: req.Term, Success: true, LastLog: req.PrevLogEntry}
	return nil
}

func TestCallsWithoutNewsAreHeldBack(t *testing.T) {
	for name, c := range map[string]struct {
		news  func(n *News, trans *Raft, inner *listening)
		after time.Duration // until the call ends
		heard int           // commit index, -1: the call is not sent
	}{
		"nothing":       {func(*News, *Raft, *listening) {}, holdFor, 7},
		"an entry":      {func(n *News, _ *Raft, _ *listening) { n.Stored(10) }, 0, -1},
		"the same end":  {func(n *News, _ *Raft, _ *listening) { n.Stored(9) }, holdFor, 7},
		"a commit":      {func(n *News, _ *Raft, _ *listening) { n.Committed(9, 2) }, 0, 9},
		"an old commit": {func(n *News, _ *Raft, _ *listening) { n.Committed(7, 2) }, holdFor, 7},
		"a commit, and the announced entry": {func(n *News, _ *Raft, _ *listening) {
			n.Announce(true)
			n.Committed(9, 2)
			synctest.Wait()
			n.Stored(10)
		}, 0, -1},
		"a commit, and the announced entry does not come": {func(n *News, _ *Raft, _ *listening) {
			n.Announce(true)
			n.Committed(9, 2)
			time.AfterFunc(time.Millisecond, func() { n.Announce(false) })
		}, time.Millisecond, 9},
		// The node was deposed, and the next leader has replaced its entries up to 9.
		"a commit of a later term": {func(n *News, _ *Raft, _ *listening) { n.Stored(9); n.Committed(9, 3) }, 0, 7},
		"the end":                  {func(n *News, _ *Raft, _ *listening) { n.End() }, 0, 7},
		"a lost heartbeat": {func(_ *News, trans *Raft, inner *listening) {
			_ = trans.AppendEntries("n2", "n2", &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{Addr: []byte("n1")}, Term: 2}, &raft.AppendEntriesResponse{})
			<-inner.heard
		}, 0, 7},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, inmem := raft.NewInmemTransport("n1")
				inner, news := &listening{Inner: inmem, heard: make(chan uint64, 10)}, &News{}
				trans := WrapRaft(inner, NewRounds(), Local{News: news})
				defer trans.Close()
				call := func(entries int) error {
					req := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{Addr: []byte("n1")}, Term: 2, PrevLogEntry: 9 - uint64(entries), Entries: []*raft.Log{{Index: 8}, {Index: 9}}[:entries], LeaderCommitIndex: 7}
					var resp raft.AppendEntriesResponse
					err := trans.AppendEntries("n2", "n2", req, &resp)
					if err == nil && !resp.Success {
						t.Error("raft is told that the follower refused")
					}
					return err
				}
				if err := call(2); err != nil {
					t.Fatal(err)
				}
				<-inner.heard
				begun, done := time.Now(), make(chan error, 1)
				go func() { done <- call(0) }()
				synctest.Wait()
				if len(inner.heard) > 0 {
					t.Fatal("a call without news is sent at once")
				}
				c.news(news, trans, inner)
				if err := <-done; err != nil || time.Since(begun) != c.after {
					t.Errorf("the call ended after %v: %v", time.Since(begun), err)
				}
				heard := -1
				if len(inner.heard) > 0 {
					heard = int(<-inner.heard)
				}
				if heard != c.heard {
					t.Errorf("the follower heard of commit %d, want %d", heard, c.heard)
				}
			})
		})
	}
}
