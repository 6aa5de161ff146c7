package transport

import (
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// pipes is a raft.StreamLayer in memory, on which every connection leads to one follower.
type pipes struct {
	name           string
	dialed, accept chan net.Conn
	closed         chan struct{}
}

func (p pipes) Addr() net.Addr { return identified(p.name) }
func (p pipes) Close() error   { close(p.closed); return nil }

func (p pipes) Accept() (net.Conn, error) {
	select {
	case conn := <-p.accept:
		return conn, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p pipes) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) {
	near, far := net.Pipe()
	p.dialed <- far
	return near, nil
}

// lateConsumer makes a pipeline's answers reach Raft only after a round trip, in which Raft goes on sending.
type lateConsumer struct {
	raft.AppendPipeline
	opens time.Time
}

func (c lateConsumer) Consumer() <-chan raft.AppendFuture {
	time.Sleep(time.Until(c.opens))
	return c.AppendPipeline.Consumer()
}

type distant struct {
	*raft.NetworkTransport
	pipelines chan raft.AppendPipeline
}

func (d distant) AppendEntriesPipeline(id raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	p, err := d.NetworkTransport.AppendEntriesPipeline(id, to)
	if err == nil {
		d.pipelines <- p
	}
	return lateConsumer{p, time.Now().Add(time.Second)}, err
}

// afterARefusal returns how many entries a follower lacks a minute after it has refused a pipelined call.
func afterARefusal(t *testing.T, corrected bool) uint64 {
	conns := make(chan net.Conn, 16)
	network := func(stream pipes) *raft.NetworkTransport {
		stream.closed = make(chan struct{})
		return raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Stream: stream, MaxRPCsInFlight: 2, Timeout: rpcTimeout, Logger: hclog.NewNullLogger(),
		})
	}
	inner := distant{network(pipes{name: "n1", dialed: conns}), make(chan raft.AppendPipeline, 16)}
	follower := network(pipes{name: "n2", accept: conns})
	defer follower.Close()
	var received atomic.Uint64
	go func() {
		for refused := false; ; {
			select {
			case rpc := <-follower.Consumer():
				req := rpc.Command.(*raft.AppendEntriesRequest)
				ok := req.PrevLogEntry <= received.Load()
				if !refused && !isBeat(req) && len(inner.pipelines) > 0 {
					ok, refused = false, true
				}
				if ok {
					received.Store(max(received.Load(), entriesEnd(rpc)))
				}
				rpc.Respond(&raft.AppendEntriesResponse{Term: req.Term, Success: ok, LastLog: received.Load()}, nil)
			case <-t.Context().Done():
				return
			}
		}
	}()

	var trans raft.Transport = inner
	if corrected {
		trans = WrapRaft(inner, NewRounds(), distantLeader(2))
	}
	conf, store := raft.DefaultConfig(), raft.NewInmemStore()
	conf.LocalID, conf.Logger = "n1", hclog.NewNullLogger()
	set := raft.Configuration{Servers: []raft.Server{{ID: "n1", Address: "n1"}, {ID: "n2", Address: "n2", Suffrage: raft.Nonvoter}}}
	if err := raft.BootstrapCluster(conf, store, store, raft.NewInmemSnapshotStore(), trans, set); err != nil {
		t.Fatal(err)
	}
	r, err := raft.NewRaft(conf, nullFSM{}, store, store, raft.NewInmemSnapshotStore(), trans)
	if err != nil {
		t.Fatal(err)
	}
	<-r.LeaderCh()
	for range 200 {
		r.Apply([]byte("entry"), 0)
		time.Sleep(10 * time.Millisecond)
	}
	time.Sleep(time.Minute)
	missing := r.LastIndex() - received.Load()
	if corrected && len(inner.pipelines) != 2 {
		t.Errorf("%d pipelines were opened, want one before the refusal and one after it", len(inner.pipelines))
	}
	stopped := r.Shutdown()
	for len(inner.pipelines) > 0 {
		_ = (<-inner.pipelines).Close() // a wedged Raft cannot even stop
	}
	_ = stopped.Error()
	return missing
}

func distantLeader(term uint64) Local {
	return Local{
		State:     func() (raft.RaftState, uint64) { return raft.Leader, term },
		RoundTrip: func(raft.ServerID) time.Duration { return pipelineFrom },
		News:      &News{},
	}
}

func TestARefusalDoesNotWedgeAPipeline(t *testing.T) {
	t.Parallel()
	for range 20 {
		synctest.Test(t, func(t *testing.T) {
			if missing := afterARefusal(t, true); missing > 0 {
				t.Errorf("the follower lacks %d entries", missing)
			}
		})
	}
}

// The control. Raft's sender chooses at random between the pipeline's end and the next call.
func TestARefusalWedgesThePipelineOfRaftAlone(t *testing.T) {
	t.Parallel()
	wedged := false
	for try := 0; try < 100 && !wedged; try++ {
		synctest.Test(t, func(t *testing.T) { wedged = afterARefusal(t, false) > 0 })
	}
	if !wedged {
		t.Error("the follower always caught up, so this test no longer shows Raft's fault")
	}
}

func TestANearFollowerGetsNoPipeline(t *testing.T) {
	t.Parallel()
	local := distantLeader(2)
	local.RoundTrip = func(raft.ServerID) time.Duration { return pipelineFrom - 1 }
	_, err := openPort(t, Config{Local: local}).Raft().AppendEntriesPipeline("n2", "127.0.0.1:1")
	if !errors.Is(err, raft.ErrPipelineReplicationNotSupported) {
		t.Errorf("got %v", err)
	}
}

// The calls also pass a real connection, which the pipeline has opened itself.
func TestAPipelineSendsOnlyDurableCommitsAndOnlyInTheLeadersTerm(t *testing.T) {
	t.Parallel()
	local := distantLeader(3)
	local.Disk = halfDisk{durable: 5}
	leader, follower := openPort(t, Config{Local: local}), openPort(t, Config{ID: "n2"})
	p, err := leader.Raft().AppendEntriesPipeline("n2", raft.ServerAddress(follower.Addr().String()))
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	for i, term := range []uint64{2, 3, 3} {
		index := uint64(10 + i)
		req := &raft.AppendEntriesRequest{Term: term, PrevLogEntry: index - 1, LeaderCommitIndex: 9, Entries: []*raft.Log{{Index: index}}}
		if _, err := p.AppendEntries(req, &raft.AppendEntriesResponse{}); err != nil {
			t.Fatal(err)
		}
	}
	for index := uint64(11); index <= 12; index++ {
		rpc := <-follower.Raft().Consumer()
		if req := rpc.Command.(*raft.AppendEntriesRequest); entriesEnd(rpc) != index || req.LeaderCommitIndex != 5 {
			t.Fatalf("the call for entry %d is %+v", index, req)
		}
		rpc.Respond(&raft.AppendEntriesResponse{Term: 3, Success: true}, nil)
		select {
		case <-p.Consumer():
		case <-p.(*pipeline).lifetime.Done():
			t.Fatal("the pipeline has ended")
		}
		if got := leader.Rounds().Match("n2"); got != index {
			t.Errorf("the follower has acknowledged entry %d, want %d", got, index)
		}
	}
}

func TestADeposedLeaderSendsNoSingleCallOfItsOldTerm(t *testing.T) {
	t.Parallel()
	req := &raft.AppendEntriesRequest{Term: 2, PrevLogEntry: 9, LeaderCommitIndex: 10, Entries: []*raft.Log{{Index: 10, Term: 3}}}
	err := openPort(t, Config{Local: distantLeader(3)}).Raft().AppendEntries("n2", "127.0.0.1:1", req, &raft.AppendEntriesResponse{})
	if !errors.Is(err, raft.ErrLeadershipLost) {
		t.Errorf("got %v", err)
	}
}
