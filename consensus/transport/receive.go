package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/hashicorp/raft"
)

// maxSnapshotBytes is the size limit of a received snapshot. A larger size is treated as invalid.
const maxSnapshotBytes = 1 << 42

var (
	errReceiving    = errors.New("a snapshot of a later leader is being received")
	errSnapshotSize = errors.New("no snapshot has this size")
	errSuperseded   = errors.New("a later snapshot took its place")
)

// Receiver receives a snapshot. It reads the stream, fetches the segments that the stream refers to, and returns when
// Raft only has to activate the snapshot. The transport calls the returned function after Raft has answered, on success
// or failure.
//
// Raft itself would read the stream on its main loop, which could not vote or append entries meanwhile. calledConn
// detects a sender that stops sending.
type Receiver func(ctx context.Context, stream io.Reader, req *raft.InstallSnapshotRequest) (release func(), err error)

// The type receptions makes sure that this node receives only one snapshot at a time. A new snapshot cancels the
// current snapshot, unless the current snapshot has a later term. The cancelled snapshot is useless: either its sender
// has abandoned it, or a later leader has taken over.
type receptions struct {
	receive  Receiver
	lifetime context.Context // cancelled when the transport closes

	mu      sync.Mutex
	current *reception // the reception in progress, or nil; guarded by mu
}

type reception struct {
	term   uint64
	cancel context.CancelCauseFunc
	ended  chan struct{}
}

// take receives a snapshot from the stream, and then runs the install callback, which hands the snapshot to Raft.
func (r *receptions) take(stream io.Reader, req *raft.InstallSnapshotRequest, install func(*raft.InstallSnapshotRequest) raft.RPCResponse) raft.RPCResponse {
	if req.Size < 0 || req.Size > maxSnapshotBytes {
		return raft.RPCResponse{Error: fmt.Errorf("%w: %d bytes", errSnapshotSize, req.Size)}
	}
	ctx, cancel := context.WithCancelCause(r.lifetime)
	defer cancel(nil)
	mine := &reception{term: req.Term, cancel: cancel, ended: make(chan struct{})}
	if err := r.enter(mine); err != nil {
		return raft.RPCResponse{Error: err}
	}
	defer r.leave(mine)
	release, err := r.receive(ctx, io.LimitReader(stream, req.Size), req)
	if err != nil {
		return raft.RPCResponse{Error: fmt.Errorf("receive snapshot: %w", err)}
	}
	defer release()
	return install(req)
}

// enter cancels the snapshot transfer in progress, waits for its end, and registers the new transfer. It fails if the
// transfer in progress has a later term.
func (r *receptions) enter(mine *reception) error {
	for {
		r.mu.Lock()
		other := r.current
		if other == nil {
			r.current = mine
		}
		r.mu.Unlock()
		switch {
		case other == nil:
			return nil
		case other.term > mine.term:
			return fmt.Errorf("%w: of term %d, this is of %d", errReceiving, other.term, mine.term)
		}
		other.cancel(errSuperseded)
		select {
		case <-other.ended:
		case <-r.lifetime.Done():
			return raft.ErrTransportShutdown
		}
	}
}

func (r *receptions) leave(mine *reception) {
	r.mu.Lock()
	r.current = nil
	r.mu.Unlock()
	close(mine.ended)
}
