package client

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/duplex"
	"github.com/edri-io/edri/internal/seen"
)

type (
	getManyFrame = wire.Frame[edriv1.GetManyKeysRequest]
	foundFrame   = wire.Frame[edriv1.GetManyKeysResponse]
)

const (
	// maxKeyBatches is how many batches of key reads may be in flight. With 2, a request can travel while a response
	// returns.
	maxKeyBatches = 2
	// maxKeyBatch is the maximum number of keys in a batch.
	maxKeyBatch = 256
)

// keyReads batches concurrent linearizable reads of keys over one stream. A node needs only one quorum round for a
// batch, however many keys it has. A single read is sent without delay.
//
// A read waits in a queue until it is sent as part of a batch. It returns to the queue if the stream breaks, or if the
// response covers only the first part of the batch.
type keyReads struct {
	cluster *nodes.Cluster
	wake    chan struct{} // wakes the sender; capacity 1
	nodes.Patience
	epoch event.Epoch // epoch of the current stream; only its receiver uses this field

	mu      sync.Mutex
	started bool
	closed  bool
	// waiting holds the unsent reads. It is bounded, because each caller blocks until its read is done.
	waiting []*keyRead
	sent    [][]*keyRead // unanswered batches, oldest first
	spare   []*keyRead   // slice to reuse for the next batch
	tried   nodes.Tries  // failures since the last response
}

// keyRead is the read of one key. Its result is set before the done channel is signaled.
type keyRead struct {
	bucket, key string
	known       *seen.Revisions // records the key's revision; may be nil
	abandoned   bool            // the caller no longer waits; guarded by keyReads.mu
	done        chan struct{}   // capacity 1
	entry       KeyEntry
	err         error
}

var keyReadPool = sync.Pool{New: func() any { return &keyRead{done: make(chan struct{}, 1)} }}

func (r *keyReads) get(ctx context.Context, bucket, key string) (KeyEntry, error) {
	if err := ctx.Err(); err != nil {
		return KeyEntry{}, nodes.Ended(ctx, nil)
	}
	if err := r.cluster.CheckVersion(ctx); err != nil {
		return KeyEntry{}, err
	}
	read, _ := keyReadPool.Get().(*keyRead)
	read.bucket, read.key, read.known = bucket, key, seen.In(ctx)
	r.submit(read)
	select {
	case <-read.done:
		entry, err := read.entry, read.err
		*read = keyRead{done: read.done}
		keyReadPool.Put(read)
		return entry, err
	case <-ctx.Done():
		r.mu.Lock()
		read.abandoned = true
		last := r.tried.Last
		r.mu.Unlock()
		return KeyEntry{}, nodes.Ended(ctx, last)
	}
}

// submit queues a read, or fails it if the client is closed.
func (r *keyReads) submit(read *keyRead) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.started {
		r.started, r.closed = true, !r.cluster.Launch(r.run)
	}
	if r.closed {
		read.fail(notSentErr())
		return
	}
	r.waiting = append(r.waiting, read)
	wakeup.Send(r.wake)
}

func notSentErr() error {
	return rpcerr.WithCause(event.Errorf(event.CodeUnavailable, "not sent"), ErrClosed)
}

// take moves the waiting reads into a batch, and appends the GetManyKeysRequest for it to dst. It appends nothing if no
// reads wait, or if maxKeyBatches are in flight.
func (r *keyReads) take(dst []byte) []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.sent) >= maxKeyBatches {
		return dst
	}
	batch := r.spare[:0]
	n := 0
	for ; n < len(r.waiting) && len(batch) < maxKeyBatch; n++ {
		if read := r.waiting[n]; !read.abandoned {
			batch = append(batch, read)
			dst = wire.AppendGetKey(dst, read.bucket, read.key)
		}
	}
	rest := copy(r.waiting, r.waiting[n:])
	clear(r.waiting[rest:])
	r.waiting, r.spare = r.waiting[:rest], nil
	if len(batch) == 0 {
		return dst
	}
	r.sent = append(r.sent, batch)
	return wire.AppendGetConsistency(dst, int32(edriv1.Consistency_CONSISTENCY_LINEARIZABLE))
}

// accept delivers the results of the oldest batch. If the values are large, the server answers only the first reads.
// The remaining reads are queued again.
func (r *keyReads) accept(found []wire.KeyFound) *event.Error {
	r.mu.Lock()
	if len(r.sent) == 0 || len(found) == 0 || len(found) > len(r.sent[0]) {
		r.mu.Unlock()
		return event.Errorf(event.CodeInternal, "server answered %d reads that were not asked for", len(found))
	}
	batch := r.sent[0]
	r.sent = append(r.sent[:0], r.sent[1:]...)
	r.waiting = append(batch[len(found):len(batch):len(batch)], r.waiting...)
	r.tried = nodes.Tries{}
	r.ResetPatience()
	r.mu.Unlock()
	for i := range found {
		var entry wire.KeyEntry
		if batch[i].known != nil && entry.Decode(found[i].Entry) == nil {
			batch[i].known.Saw(r.epoch, seen.Key(batch[i].bucket, batch[i].key), entry.Revision)
		}
		batch[i].settle(&found[i])
	}
	wakeup.Send(r.wake)
	return nil
}

// broke records why a stream ended. It returns the most informative error of the recent attempts, from which the
// caller decides whether to retry.
func (r *keyReads) broke(f nodes.Failure) *event.Error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.tried.Failed(r.cluster.Life, f)
	return r.tried.Explain(f.Err)
}

// rewind requeues all sent reads after the stream has broken. It reports whether any caller still waits.
func (r *keyReads) rewind() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []*keyRead
	for _, batch := range append(r.sent, r.waiting) {
		for _, read := range batch {
			if !read.abandoned {
				all = append(all, read)
			}
		}
	}
	r.sent, r.waiting = nil, all
	return len(all) > 0
}

// fail ends all waiting reads with a permanent error.
func (r *keyReads) fail(err error) {
	r.mu.Lock()
	reads := r.waiting
	r.waiting = nil
	r.mu.Unlock()
	for _, read := range reads {
		read.fail(err)
	}
}

// close fails all current and future reads.
func (r *keyReads) close() {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	r.rewind()
	r.fail(notSentErr())
}

func (r *keyReads) idle() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.waiting) == 0
}

func (read *keyRead) settle(f *wire.KeyFound) {
	var e wire.KeyEntry
	switch {
	case f.Entry == nil:
		read.fail(rpcerr.Decode(f.Error))
		return
	case e.Decode(f.Entry) != nil:
		read.fail(event.Errorf(event.CodeInternal, "server answered with a key that cannot be decoded"))
		return
	}
	read.entry = KeyEntry{
		Key: read.key, Value: bytes.Clone(e.Value), ContentType: string(e.ContentType), Kind: KeyKind(e.Kind),
		Revision: event.Position(e.Revision), Created: event.Position(e.Created), Stamp: time.Unix(0, e.Stamp).UTC(),
	}
	if e.Expires != 0 {
		read.entry.Expires = time.Unix(0, e.Expires).UTC()
	}
	read.done <- struct{}{}
}

func (read *keyRead) fail(err error) {
	read.err = err
	read.done <- struct{}{}
}

// owed reports whether the server has yet to answer a batch of reads.
func (r *keyReads) owed() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.sent) > 0
}

var errBetterServer = errors.New("the client has chosen a better server")

// run sends reads until the client is closed. It opens a new stream whenever reads are waiting and no stream is open.
func (r *keyReads) run() {
	ctx := r.cluster.Life
	pause := r.cluster.NewBackoff(nodes.MaxReadWait)
	defer r.close()
	for {
		for r.idle() {
			select {
			case <-ctx.Done():
				return
			case <-r.wake:
			}
			pause.Succeeded() // idle time must not count toward GiveUpAfter
		}
		progress, f := r.serve(ctx)
		if ctx.Err() != nil {
			return
		}
		if f.Err == nil {
			r.rewind()
			continue
		}
		if progress {
			pause.Succeeded()
		}
		r.cluster.Logger.Debug("stream of keys ended", "error", f.Err)
		err := r.broke(f)
		if !r.rewind() || rpcerr.Retryable(err.Code) && pause.Pause(ctx, err) {
			continue
		}
		if ctx.Err() == nil {
			r.fail(err)
			pause.Succeeded()
		}
	}
}

// serve sends reads and receives answers over one stream, and returns why the stream has ended. It
// returns no error if the client has chosen a better server. Unanswered reads are then sent again.
func (r *keyReads) serve(ctx context.Context) (progress bool, f nodes.Failure) {
	r.cluster.LearnMembers()
	n := r.cluster.Servers.Any()
	if err := r.cluster.Verify(ctx, n); err != nil {
		return false, nodes.Failure{Server: n, Err: err, Answered: false}
	}
	var found []wire.KeyFound
	ctx, abort := context.WithCancelCause(ctx)
	f = nodes.StreamFailure(n, duplex.Run(ctx, abort, keysGetStream.Open(ctx, n), duplex.User{
		Take: func(dst []byte) ([]byte, bool) { return duplex.IfAny(r.take(dst)) },
		Wake: r.wake,
		Idle: func() bool {
			r.cluster.Servers.MarkUsed()
			if chosen := r.cluster.Servers.Chosen.Load(); chosen != nil && chosen != n {
				abort(errBetterServer)
			}
			return false
		},
		Accept: func(frame []byte) (err error) {
			if found, err = wire.SplitFound(found[:0], frame); err != nil {
				return err
			}
			if !progress {
				r.epoch = n.LastEpoch()
			}
			if bad := r.accept(found); bad != nil {
				return bad
			}
			progress = true
			return nil
		},
		Watch: nodes.SilenceWatch{Server: n, Interval: r.cluster.SilenceAfter, Owes: r.owed, Patience: &r.Patience}.Watch,
	}))
	if errors.Is(context.Cause(ctx), errBetterServer) {
		return progress, nodes.Failure{}
	}
	r.cluster.Failed(n, f.Err, f.Answered)
	return progress, f
}
