package transport

import (
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

var errDown = errors.New("connection refused")

// absentee is a follower that gets no entries and no snapshots, together with its leader's transport.
type absentee struct {
	Inner
	leader *Raft
	news   News

	answers, removed, deposed atomic.Bool
	term                      atomic.Uint64 // the leader's
}

func newAbsentee() *absentee {
	_, inmem := raft.NewInmemTransport("n1")
	a := &absentee{Inner: inmem}
	a.term.Store(2)
	state := func() (raft.RaftState, uint64) {
		if a.deposed.Load() {
			return raft.Follower, a.term.Load()
		}
		return raft.Leader, a.term.Load()
	}
	a.leader = WrapRaft(a, NewRounds(), Local{State: state, News: &a.news, Member: func(raft.ServerID) bool { return !a.removed.Load() }})
	return a
}

func (a *absentee) AppendEntries(_ raft.ServerID, _ raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if !isBeat(req) || !a.answers.Load() {
		return errDown
	}
	resp.Term = req.Term + 1 // even such an answer ends the wait
	return nil
}

func (a *absentee) InstallSnapshot(raft.ServerID, raft.ServerAddress, *raft.InstallSnapshotRequest, *raft.InstallSnapshotResponse, io.Reader) error {
	return errDown
}

func (a *absentee) beat() {
	_ = a.leader.AppendEntries("n2", "", &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{Addr: []byte("n1")}, Term: 2}, &raft.AppendEntriesResponse{})
}

func (a *absentee) sendEntries() error {
	return a.leader.AppendEntries("n2", "", &raft.AppendEntriesRequest{Term: 2, Entries: []*raft.Log{{Index: 1}}}, &raft.AppendEntriesResponse{})
}

// inBackground starts a call, and lets it run until it ends or waits.
func inBackground(call func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- call() }()
	synctest.Wait()
	return result
}

// No simulated time passes in this test, so the wait delays nothing.
func TestAFailedCallWaitsOnlyWhileRaftWouldRetryInVain(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(a *absentee){
		"the follower answers":    func(a *absentee) { a.answers.Store(true); a.beat() },
		"the follower is removed": func(a *absentee) { a.removed.Store(true); a.news.Committed(2, 2) },
		"the leader steps down":   func(a *absentee) { a.deposed.Store(true); a.beat() },
		"the leader leads again":  func(a *absentee) { a.term.Add(1); a.news.Stored(2) },
		"the node shuts down":     func(a *absentee) { a.news.End() },
		"the transport is closed": func(a *absentee) { _ = a.leader.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newAbsentee()
				defer a.leader.Close()
				result := inBackground(a.sendEntries)
				a.beat()
				a.news.Stored(1)
				synctest.Wait()
				if len(result) > 0 {
					t.Fatalf("Raft learned of the failure too soon: %v", <-result)
				}
				end(a)
				synctest.Wait()
				if len(result) == 0 {
					t.Fatal("the call still waits")
				}
				if err := <-result; !errors.Is(err, ErrUnreachable) || !errors.Is(err, errDown) {
					t.Errorf("got %v, want %v with its cause", err, ErrUnreachable)
				}
			})
		})
	}
}

func TestAFollowerThatAnswersHeartbeatsIsNotCalledUnreachable(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newAbsentee()
		defer a.leader.Close()
		a.answers.Store(true)
		result := inBackground(a.sendEntries)
		a.beat()
		if err := <-result; !errors.Is(err, errDown) || errors.Is(err, ErrUnreachable) {
			t.Errorf("got %v, want only %v", err, errDown)
		}
	})
}

type openSnapshot struct {
	io.Reader
	closed atomic.Bool
}

func (s *openSnapshot) Close() error {
	s.closed.Store(true)
	return nil
}

func TestAFailedSnapshotIsClosedWhileItsCallWaits(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a, snapshot := newAbsentee(), &openSnapshot{Reader: strings.NewReader("state")}
		defer a.leader.Close()
		result := inBackground(func() error {
			return a.leader.InstallSnapshot("n2", "", &raft.InstallSnapshotRequest{Term: 2}, &raft.InstallSnapshotResponse{}, snapshot)
		})
		if len(result) > 0 || !snapshot.closed.Load() {
			t.Errorf("%d results, and closed is %v; want a closed snapshot and no result yet", len(result), snapshot.closed.Load())
		}
		a.answers.Store(true)
		a.beat()
		if err := <-result; !errors.Is(err, errDown) {
			t.Errorf("got %v, want %v", err, errDown)
		}
	})
}
