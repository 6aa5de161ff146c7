package transport

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// beaten notes when each follower gets a heartbeat.
type beaten struct {
	Inner
	begun time.Time
	got   chan string
	dead  bool
}

func (b *beaten) AppendEntries(id raft.ServerID, _ raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	b.got <- string(id) + " " + time.Since(b.begun).String()
	if b.dead {
		return errors.New("connection refused")
	}
	*resp = raft.AppendEntriesResponse{Term: req.Term, Success: true}
	return nil
}

func TestHeartbeatsAreHeldBack(t *testing.T) {
	for name, c := range map[string]struct {
		dead bool
		then func(rounds *Rounds, beat func(raft.ServerID))
		want []string // after the first heartbeats of n2 at 0 and n3 at 30 ms
	}{
		"until they are due, all together": {
			then: func(_ *Rounds, beat func(raft.ServerID)) {
				go beat("n3")
				beat("n2")
			},
			want: []string{"n2 100ms", "n3 100ms"},
		},
		"until a read begins": {
			then: func(rounds *Rounds, beat func(raft.ServerID)) {
				time.AfterFunc(10*time.Millisecond, func() { rounds.Begin() })
				beat("n2")
			},
			want: []string{"n2 40ms"},
		},
		"but not after a read began": {
			then: func(rounds *Rounds, beat func(raft.ServerID)) {
				rounds.Begin()
				beat("n2")
			},
			want: []string{"n2 30ms"},
		},
		"but not after a failure": {
			dead: true,
			then: func(_ *Rounds, beat func(raft.ServerID)) { beat("n2") },
			want: []string{"n2 30ms"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, inmem := raft.NewInmemTransport("n1")
				inner, rounds := &beaten{Inner: inmem, begun: time.Now(), got: make(chan string, 10), dead: c.dead}, NewRounds()
				trans := WrapRaft(inner, rounds, Local{Beat: 100 * time.Millisecond})
				defer trans.Close()
				beat := func(id raft.ServerID) {
					req := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{Addr: []byte("n1")}, Term: 2}
					if err := trans.AppendEntries(id, "", req, &raft.AppendEntriesResponse{}); (err != nil) != c.dead {
						t.Error(err)
					}
				}
				beat("n2")
				time.Sleep(30 * time.Millisecond)
				beat("n3")
				c.then(rounds, beat)
				synctest.Wait()
				close(inner.got)
				var got []string
				for at := range inner.got {
					got = append(got, at)
				}
				got = got[2:]
				slices.Sort(got)
				if !slices.Equal(got, c.want) {
					t.Errorf("followers got heartbeats at %q, want %q", got, c.want)
				}
			})
		})
	}
}
