package client

import (
	"context"
	"iter"
	"strconv"
	"sync"
	"sync/atomic"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/readrights"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/internal/seen"
)

type responseFrame = wire.Frame[edriv1.ReadResponse]

const (
	eventsRead nodes.Download[edriv1.ReadRequest, responseFrame] = rpcnames.EventsReadProcedure
	eventsTail nodes.Download[edriv1.ReadRequest, responseFrame] = rpcnames.EventsTailProcedure
)

// Read returns the events that match and that were there when the read began.
// The sequence ends after the first error. Each loop over the sequence starts a new read.
func (c *Client) Read(ctx context.Context, q Query) iter.Seq2[event.Recorded, error] {
	return func(yield func(event.Recorded, error) bool) { c.OpenRead(ctx, q).all(yield) }
}

// Tail returns the matching events, and then new ones as they are appended. It stops at Limit or
// To, or with an error when ctx ends. Each loop over the sequence starts a new read.
func (c *Client) Tail(ctx context.Context, q Query) iter.Seq2[event.Recorded, error] {
	return func(yield func(event.Recorded, error) bool) { c.OpenTail(ctx, q).all(yield) }
}

// OpenRead is like Read, but returns a Reader instead of an iterator.
func (c *Client) OpenRead(ctx context.Context, q Query) *Reader { return newReader(ctx, c, q, false) }

// OpenTail is like Tail, but returns a Reader instead of an iterator.
func (c *Client) OpenTail(ctx context.Context, q Query) *Reader { return newReader(ctx, c, q, true) }

// Reader reads events one after another. If a server is unavailable, the Reader continues from the
// same place on another, without gaps or duplicates.
//
//	for r := c.OpenRead(ctx, q); r.Next(); {
//		use(r.Event())
//	}
//	... r.Err() ...
type Reader struct {
	client *Client
	tail   bool
	query  Query // the rest of the read; Cursor, Limit and MinPosition change with each batch
	pause  nodes.Backoff
	tried  nodes.Tries // failures since the last batch

	ctx    context.Context
	cancel func()

	server *nodes.Server
	epoch  event.Epoch     // epoch of the first batch; the cursor is valid in no other epoch
	known  *seen.Revisions // records the revisions of the events; may be nil

	streamMu sync.Mutex // guards stream, because another goroutine may call Close
	stream   *connect.ServerStreamForClient[responseFrame]

	// batch[at:] has the events that were received but not yet returned. Two cursors mark the batch's start (before)
	// and its end (query.Cursor).
	batch  [][]byte
	at     int
	before string

	// progress is the callback that OnProgress has set. It receives the last position that the server has scanned
	// (looked).
	progress func(event.Position)
	looked   event.Position

	warn        func(string)
	warnOfWhere func([]string)

	current event.Recorded
	err     error
	full    bool        // the limit is reached with this batch
	done    atomic.Bool // Close was called
}

func newReader(ctx context.Context, c *Client, q Query, tail bool) *Reader {
	r := &Reader{
		client: c, tail: tail, query: q, before: q.Cursor, known: seen.In(ctx),
		pause: c.cluster.NewBackoff(nodes.MaxReadWait),
	}
	r.warn = func(warning string) {
		c.urgent.Warn(warnings.DeletedEvents, "a read lacks deleted events", "stream", q.Stream, "warning", warning)
	}
	r.warnOfWhere = func(found []string) {
		for _, warning := range found {
			c.urgent.Warn(warnings.UnmatchedField, "a read may select other events than you mean", "warning", warning)
		}
	}
	r.ctx, r.cancel = c.cluster.Until(ctx)
	r.err = q.check()
	return r
}

// Next advances to the next event; a tail waits for one. It returns false at the end of the read or
// after an error; see Err.
func (r *Reader) Next() bool {
	return r.fill() && r.decode()
}

// NextEncoded is like Next, but returns all events that have arrived, each as the protobuf message edri.v1.RecordedEvent.
// It is faster for a caller that needs only a few fields. It returns no events where Next would return false.
// The list is valid until the next call. You may keep the events, but do not change their bytes, and do not call Event.
func (r *Reader) NextEncoded() [][]byte {
	if !r.fill() {
		return nil
	}
	first := r.at
	if r.known == nil {
		r.at = len(r.batch)
	}
	for r.at < len(r.batch) { // r.known must learn each revision
		if !r.decode() {
			break
		}
	}
	return r.batch[first:r.at]
}

// fill receives batches until an unread event is available. It returns false when the read has ended.
func (r *Reader) fill() bool {
	for !r.done.Load() && r.at == len(r.batch) {
		if r.progress != nil && r.looked > 0 {
			r.progress(r.looked)
			r.looked = 0
		}
		if !r.receive() || r.done.Load() {
			r.Close()
		}
	}
	return !r.done.Load()
}

// OnProgress sets a callback that reports how far the read has got. Next calls f with a position once the caller has
// received all matching events up to that position. In a tail, f is also called within about 20 ms after an event that
// does not match. Call OnProgress before Next.
func (r *Reader) OnProgress(f func(event.Position)) { r.progress = f }

// OnWarning makes Next call f if deleted events affect the read. That is the case if retention or a purge has deleted
// the beginning of the query's Stream. It is also the case if events may have been deleted after the query's Since,
// From or Cursor, even during the read.
//
// Without a callback, the warning goes to Config.Logger. To make the read of a stream fail instead, set Query.From.
// Call OnWarning before Next.
func (r *Reader) OnWarning(f func(warning string)) { r.warn = f }

// OnWhereWarnings makes Next call f if a path in the query's Where was missing from every event, or if a tail or a lenient
// read has misread values. That happens at the end of a read, or when a tail has caught up. The counts in the warnings
// include the events before the query's Cursor. Without f, Config.Logger gets the warnings. Call OnWhereWarnings before
// Next.
func (r *Reader) OnWhereWarnings(f func(warnings []string)) { r.warnOfWhere = f }

// Event returns the current event.
func (r *Reader) Event() event.Recorded { return r.current }

// Err is why Next returned false, nil if all was read or Close was called.
func (r *Reader) Err() error { return r.err }

// Cursor lets another reader with the same filter continue from here, without skipping an event.
//
// The cursor advances only after the last event of each batch from the server. So a cursor from the middle of a batch
// repeats that batch. To continue a forward read exactly after one event, also set From to its position + 1. Pass the
// cursor in that case too, because it lets the read detect a restore.
func (r *Reader) Cursor() string {
	if r.at < len(r.batch) {
		return r.before
	}
	return r.query.Cursor
}

// Close ends the read. It may be called at any time, from any goroutine, and more than once.
func (r *Reader) Close() {
	r.done.Store(true)
	r.cancel()
	if r.streamMu.TryLock() { // otherwise Next is receiving, and calls Close afterwards
		defer r.streamMu.Unlock()
		r.disconnect()
	}
}

func (r *Reader) disconnect() {
	if r.stream != nil {
		_ = r.stream.Close() // discard unread messages
		r.stream = nil
	}
}

func (r *Reader) all(yield func(event.Recorded, error) bool) {
	defer r.Close()
	for r.Next() {
		if !yield(r.current, nil) {
			return
		}
	}
	if r.err != nil {
		yield(event.Recorded{}, r.err)
	}
}

// decode makes the next event of the batch current.
func (r *Reader) decode() bool {
	recorded, err := runwire.DecodeRecorded(r.batch[r.at])
	if err != nil {
		r.err = err
		r.Close()
		return false
	}
	r.current = recorded
	r.known.Saw(r.epoch, seen.Stream(recorded.Stream), uint64(recorded.Revision))
	r.at++
	return true
}

// receive gets the next batch, and connects first if no stream is open. It returns false if the read has ended or
// failed.
func (r *Reader) receive() bool {
	r.streamMu.Lock()
	defer r.streamMu.Unlock()
	if r.full || r.err != nil {
		return false
	}
	next := r.nextResponse
	if r.stream == nil {
		if err := r.client.cluster.CheckVersion(r.ctx); err != nil {
			if !r.done.Load() {
				r.err = err
			}
			return false
		}
		r.server = r.client.cluster.Servers.Any()
		if e := r.client.cluster.Verify(r.ctx, r.server); e != nil {
			return r.again(e, false)
		}
		next = r.connect
	}
	received, err := next()
	if received {
		return r.accept(r.stream.Msg().Bytes)
	}
	r.disconnect()
	switch {
	case err != nil:
		return r.again(rpcerr.From(err), rpcerr.Answered(err))
	case r.tail && r.query.To == 0:
		return r.again(event.Errorf(event.CodeUnavailable, "server closed the stream"), false)
	}
	return false
}

// nextResponse waits for a response on the open stream. At the stream's regular end, it returns false and nil.
func (r *Reader) nextResponse() (received bool, err error) {
	received = r.stream.Receive()
	return received, r.stream.Err()
}

// connect opens a stream at r.server, and waits for its first response.
func (r *Reader) connect() (received bool, err error) {
	o := ReadOptions{Consistency: r.query.Consistency, MinPosition: r.query.MinPosition}
	if r.tail { // it gets every write in the end
		return r.open(r.ctx, nodes.Freshness{Linearizable: o.Consistency == Linearizable, Min: o.MinPosition})
	}
	err = r.client.readAt(r.ctx, r.server, nodes.FromJournal, o, func(ctx context.Context, f nodes.Freshness) (err error) {
		r.disconnect()
		received, err = r.open(ctx, f)
		return err
	})
	return received, err
}

func (r *Reader) open(ctx context.Context, f nodes.Freshness) (received bool, err error) {
	procedure := eventsRead
	if r.tail {
		procedure = eventsTail
	}
	request := connect.NewRequest(r.query.request(f))
	request.Msg.Progress = r.progress != nil
	if r.query.Where != "" {
		request.Header().Set(filter.StrictHeader, strconv.FormatBool(r.query.StrictWhere))
		request.Header().Set(filter.LenientHeader, strconv.FormatBool(r.query.LenientWhere))
	}
	readrights.SetHeader(ctx, request.Header())
	stream, err := procedure.OpenRequest(ctx, r.server, request)
	if err != nil {
		return false, err
	}
	r.stream = stream
	r.client.cluster.LearnMembers()
	return r.nextResponse()
}

// accept decodes a ReadResponse as the current batch, and advances the query past it.
func (r *Reader) accept(b []byte) bool {
	batch, cursor, end, looked, err := wire.SplitResponse(r.batch[:0], b)
	if err == nil && uint64(len(batch)) > r.query.Limit && r.query.Limit > 0 {
		err = wire.ErrMalformed
	}
	var last wire.Recorded
	if err == nil && len(batch) > 0 {
		err = last.Decode(batch[len(batch)-1])
	}
	if err != nil || cursor == "" {
		r.batch = r.batch[:0]
		return r.again(event.Errorf(event.CodeUnavailable, "decode answer: %v", err), false)
	}
	if warning := wire.ResponseWarning(b); warning != "" {
		r.warn(warning)
	}
	if r.query.Where != "" {
		if warnings := wire.WhereWarnings(b); warnings != nil {
			r.warnOfWhere(warnings)
		}
	}
	r.pause.Succeeded()
	r.tried = nodes.Tries{}
	if r.epoch.IsZero() {
		r.epoch = r.server.LastEpoch()
	}
	r.batch, r.at, r.looked = batch, 0, event.Position(looked)
	r.before, r.query.Cursor = r.query.Cursor, cursor
	if !r.query.Reverse {
		// After a reconnect, the next server must have applied at least this position.
		r.query.MinPosition = max(r.query.MinPosition, event.Position(last.Position), event.Position(end))
	}
	if first := max(r.query.From, 1); event.Position(end) >= first {
		// After a reconnect, the read must not include events that were appended after it began.
		r.query.To = event.Position(end)
	}
	if r.query.Limit > 0 {
		r.query.Limit -= uint64(len(batch))
		r.full = r.query.Limit == 0
	}
	return true
}

// This method handles a failed attempt, and reports whether the read should try another server. If so, it first waits
// for the backoff. Otherwise it sets r.err.
func (r *Reader) again(e *event.Error, answered bool) bool {
	r.tried.Failed(r.ctx, nodes.Failure{Server: r.server, Err: e, Answered: answered})
	if r.ctx.Err() == nil && rpcerr.Retryable(e.Code) {
		r.client.cluster.Failed(r.server, e, answered)
		r.client.cfg.Logger.Debug("read goes on elsewhere", "server", r.server.URL, "error", e)
		if r.pause.Pause(r.ctx, e) {
			return true
		}
	}
	if r.done.Load() {
		return false
	}
	r.err = r.tried.Explain(e)
	if r.ctx.Err() != nil {
		r.err = nodes.Ended(r.ctx, r.tried.Last)
	}
	return false
}
