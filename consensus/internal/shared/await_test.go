package shared

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// blockedFSM applies no entry until released is closed.
type blockedFSM struct {
	raft.FSM
	released chan struct{}
}

func (f blockedFSM) Apply(*raft.Log) any {
	<-f.released
	return nil
}

// synctest fails this test if Await blocks for ever, or leaves a goroutine behind.
func TestAwaitEndsAtShutdownAndLeavesNoGoroutine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config := raft.DefaultConfig()
		config.LocalID, config.LogOutput = "n1", io.Discard
		fsm, logs := blockedFSM{released: make(chan struct{})}, raft.NewInmemStore()
		address, network := raft.NewInmemTransport("")
		r, err := raft.NewRaft(config, fsm, logs, logs, raft.NewInmemSnapshotStore(), network)
		if err != nil {
			t.Fatal(err)
		}
		stopped := make(chan struct{})
		if err := Await(r.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "n1", Address: address}}}), stopped); err != nil {
			t.Fatal(err)
		}
		<-r.LeaderCh()
		var last raft.Future
		for range 64 { // After a shutdown, Raft applies each further batch with a chance of one half.
			last = r.Apply(nil, 0)
			synctest.Wait()
		}
		shutdown := r.Shutdown()
		close(fsm.released)
		if err := shutdown.Error(); err != nil {
			t.Fatal(err)
		}
		close(stopped)
		for _, future := range []raft.Future{last, r.Apply(nil, 0)} {
			if err := Await(future, stopped); !errors.Is(err, raft.ErrRaftShutdown) {
				t.Errorf("got %v, want %v", err, raft.ErrRaftShutdown)
			}
		}
	})
}
