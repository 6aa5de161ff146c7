package transport

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/internal/base/wakeup"
)

const (
	// If the round trip to a follower takes at least pipelineFrom, the leader sends calls without waiting for earlier
	// answers. For a nearer follower, most of a call's time goes to its disk, so fewer and larger calls are faster.
	pipelineFrom = time.Millisecond
	// maxInFlight bounds the unanswered calls of a pipeline.
	maxInFlight = 64
	// shortestHold is the shortest timeout for delaying a call that carries no new information.
	shortestHold = 2 * time.Millisecond
)

var (
	errRefused   = errors.New("the follower refused a call")
	errLostTouch = errors.New("the follower did not answer a call on another connection")
	errNear      = errors.New("the follower has turned out to be near, and needs no pipeline")
)

// pipeline sends entries to a distant follower without waiting for the answers to earlier calls.
// The follower handles the calls of one connection in order, so it needs no support for this.
//
// raft 1.7.3 stops reading a pipeline's answers at the first refusal. If its sender then waits for room in the
// pipeline, it waits for ever, and the follower gets only heartbeats. These rules prevent that:
//
//  1. A refusal or an error ends the pipeline before Raft hears of it.
//  2. The pipeline's end closes the inner pipeline, and ends every wait of the sender.
//
// Raft then goes back to single calls, from the last entry that the follower has acknowledged.
// Raft sees only real answers, so an entry never counts as replicated before the follower has synced it.
type pipeline struct {
	transport *Raft
	inner     raft.AppendPipeline
	follower  raft.ServerID
	target    raft.ServerAddress
	lifetime  context.Context
	end       context.CancelCauseFunc
	done      sync.WaitGroup

	inFlight chan sentCall          // the unanswered calls, oldest first
	answers  chan raft.AppendFuture // read by Raft
	answered chan struct{}          // signals that an answer has arrived
	syncTime atomic.Int64           // average nanoseconds that the follower needs for a call with entries

	// Only the goroutine in which Raft replicates to this follower uses these fields.
	lastSent   time.Time
	sentCommit uint64
}

type sentCall struct {
	at    time.Time
	round uint64
}

// AppendEntriesPipeline implements raft.Transport. Only distant followers get a pipeline.
func (t *Raft) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	if t.idle.news == nil || t.roundTrip(id) < pipelineFrom {
		return nil, raft.ErrPipelineReplicationNotSupported
	}
	inner, err := t.Inner.AppendEntriesPipeline(id, target)
	if err != nil {
		return nil, err
	}
	p := &pipeline{
		transport: t, inner: inner, follower: id, target: target, lastSent: time.Now(),
		inFlight: make(chan sentCall, maxInFlight), answers: make(chan raft.AppendFuture), answered: make(chan struct{}, 1),
	}
	p.lifetime, p.end = context.WithCancelCause(t.lifetime)
	p.done.Go(func() {
		p.end(p.readAnswers())
		_ = inner.Close()
	})
	return p, nil
}

// AppendEntries implements raft.AppendPipeline. It returns no future, since Raft uses only Consumer.
func (p *pipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if p.transport.deposed(args) {
		return nil, nil // Raft is about to close the pipeline
	}
	args = p.transport.committed(args)
	if len(args.Entries) == 0 {
		args = p.hold(args)
	}
	if args == nil || p.lifetime.Err() != nil {
		return nil, context.Cause(p.lifetime)
	}
	select {
	case p.inFlight <- sentCall{time.Now(), p.transport.rounds.sending(args)}:
	case <-p.lifetime.Done():
		return nil, context.Cause(p.lifetime)
	}
	p.lastSent, p.sentCommit = time.Now(), args.LeaderCommitIndex
	if _, err := p.inner.AppendEntries(args, resp); err != nil {
		p.transport.idle.forget(p.follower)
		return nil, err
	}
	if len(args.Entries) > 0 {
		p.pace()
	}
	return nil, nil
}

// hold delays an AppendEntries call without entries until there is a new commit index. It returns nil if the call is
// not needed.
//
// While calls are in flight, this delay would also hold up a leadership transfer. So a long delay is allowed only after
// the pipeline has been idle for a long time.
func (p *pipeline) hold(args *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	idle := time.Since(p.lastSent)
	if idle >= holdFor {
		return args
	}
	timeout := time.NewTimer(max(idle/4, shortestHold))
	defer timeout.Stop()
	for {
		now, next := p.transport.idle.news.look()
		last := p.transport.idle.last(p.follower)
		newer := *args
		newer.LeaderCommitIndex = max(args.LeaderCommitIndex, now.committed)
		switch {
		case last.term != args.Term:
			p.end(errLostTouch) // the follower may have restarted, and lost the connection and the commit index
			return nil
		case now.over(args.Term):
			return args
		case now.stored > args.PrevLogEntry:
			return nil // Raft sends the new entries at once
		case newer.LeaderCommitIndex > max(p.sentCommit, last.committed):
			return &newer
		}
		select {
		case <-next:
		case <-timeout.C:
			return nil
		case <-p.lifetime.Done():
			return nil
		}
	}
}

// pace delays Raft's next call by the time that the follower needs to sync a call. More frequent calls would queue at
// the follower, and each would need its own sync. If the entries wait at the leader instead, they share one call.
func (p *pipeline) pace() {
	synced := time.NewTimer(time.Duration(p.syncTime.Load()) - time.Since(p.lastSent))
	defer synced.Stop()
	for len(p.inFlight) > 0 {
		select {
		case <-p.answered:
		case <-synced.C:
			return
		case <-p.lifetime.Done():
			return
		}
	}
}

// readAnswers passes the follower's acknowledgements to Raft, and returns why the pipeline must end. It does not pass
// refusals on. The follower will refuse again when Raft makes its next call outside the pipeline.
func (p *pipeline) readAnswers() error {
	var lastAnswer time.Time
	for {
		var call raft.AppendFuture
		select {
		case call = <-p.inner.Consumer():
		case <-p.lifetime.Done():
			return nil
		}
		if err := call.Error(); err != nil {
			p.transport.idle.forget(p.follower)
			return err
		}
		sent, args, resp := <-p.inFlight, call.Request(), call.Response()
		p.transport.rounds.answered(p.follower, sent.round, args, resp)
		p.transport.idle.answered(p.follower, p.target, args, resp)
		if !resp.Success || resp.Term != args.Term {
			return errRefused
		}
		trip := p.transport.roundTrip(p.follower)
		if trip < pipelineFrom/2 {
			return errNear
		}
		if len(args.Entries) > 0 {
			// Estimate how long the follower needed to store the entries. It began when they arrived, or when it had
			// answered the previous call, whichever was later.
			took := min(time.Since(sent.at)-trip, time.Since(lastAnswer))
			p.syncTime.Add((int64(max(took, 0)) - p.syncTime.Load()) / 8)
		}
		lastAnswer = time.Now()
		select {
		case p.answers <- call:
			wakeup.Send(p.answered)
		case <-p.lifetime.Done():
			return nil
		}
	}
}

// Consumer implements raft.AppendPipeline.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.answers }

// Close implements raft.AppendPipeline.
func (p *pipeline) Close() error {
	p.end(raft.ErrPipelineShutdown)
	p.done.Wait()
	return nil
}
