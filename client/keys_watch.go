package client

import (
	"context"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/nobucket"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/seen"
	"github.com/edri-io/edri/managers"
)

const keysWatch nodes.Download[edriv1.WatchKeysRequest, edriv1.WatchKeysResponse] = rpcnames.KeysWatchProcedure

// maxBucketCheckWait is how long Bucket.Watch waits for the check that the bucket exists.
const maxBucketCheckWait = 5 * time.Second

// WatchOptions select the keys of a watch and its beginning.
type WatchOptions struct {
	// Set either Key or Prefix. If both are empty, the watch covers all keys of the bucket.
	Key, Prefix string
	// From is the first position whose changes are returned; 0 means from now on.
	From event.Position
	// Cursor resumes an earlier watch of the same keys. Set it instead of From.
	Cursor string
}

// Watch follows the changes of a bucket in order, without gaps or duplicates. The changes of one
// commit arrive together. If a server is unavailable, the watch continues from the same place on
// another.
//
//	for w := b.Watch(ctx, o); w.Next(); {
//		use(w.Changes())
//	}
//	... w.Err() ...
//
// The error code is compacted if the history no longer reaches back to the beginning of the watch: list the keys, and
// watch from after the list's position.
//
// Without From and Cursor, Watch waits for the cluster's current position, and the watch begins there. It waits as any
// other call does, so the watch reports every later change or fails.
//
// The watch ends when ctx ends or the client is closed.
func (b *Bucket) Watch(ctx context.Context, o WatchOptions) *KeyWatch {
	w := b.newWatch(ctx, o)
	if o.From == 0 && o.Cursor == "" {
		w.err = b.beginNow(ctx, w, o)
	}
	if w.err == nil && b.name != managers.DefaultBucket { // a node also watches a deleted bucket
		ctx, cancel := context.WithTimeout(ctx, maxBucketCheckWait)
		defer cancel()
		if _, err := b.client.BucketInfo(ctx, b.name, KeyReadOptions{}); nobucket.Is(err) {
			w.err = keyReadError(b.name, err)
		}
	}
	return w
}

// beginNow makes a watch begin at the cluster's current position. A server's first response has no changes, only the
// cursor at which the watch begins.
func (b *Bucket) beginNow(ctx context.Context, w *KeyWatch, o WatchOptions) error {
	probe := b.newWatch(ctx, o)
	if !probe.Next() {
		return probe.err
	}
	probe.Close()
	probe.disconnect()
	w.epoch = probe.epoch
	w.request.Cursor, w.request.MinPosition = probe.request.Cursor, probe.request.MinPosition
	return nil
}

func (b *Bucket) newWatch(ctx context.Context, o WatchOptions) *KeyWatch {
	w := &KeyWatch{
		client: b.client, pause: b.client.cluster.NewBackoff(nodes.MaxReadWait),
		request: edriv1.WatchKeysRequest{Bucket: b.name, Key: o.Key, Prefix: o.Prefix, From: uint64(o.From), Cursor: o.Cursor},
	}
	w.ctx, w.cancel = b.client.cluster.Until(ctx)
	return w
}

// KeyWatch is an open watch. Only Close may be called from other goroutines.
type KeyWatch struct {
	client  *Client
	request edriv1.WatchKeysRequest // the request that resumes the watch; each response updates Cursor and MinPosition
	pause   nodes.Backoff
	tried   nodes.Tries // failures since the last response
	ctx     context.Context
	cancel  func()

	server *nodes.Server
	epoch  event.Epoch // epoch of the first response; the cursor is valid in no other epoch
	stream *connect.ServerStreamForClient[edriv1.WatchKeysResponse]

	changes  []KeyEntry
	position event.Position
	err      error
}

// Next waits for changes, or for the server's periodic notice that there were none. If it returns
// false, Err says why.
func (w *KeyWatch) Next() bool {
	for w.err == nil {
		if w.stream == nil && !w.connect() {
			continue
		}
		if w.stream.Receive() {
			w.accept(w.stream.Msg())
			return true
		}
		err := w.stream.Err()
		w.disconnect()
		if err == nil {
			w.again(event.Errorf(event.CodeUnavailable, "server closed the stream"), false)
		} else {
			w.again(rpcerr.From(err), rpcerr.Answered(err))
		}
	}
	w.Close()
	return false
}

// Changes returns the changes that Next received, in order and as whole commits. It is empty if
// nothing changed up to Position.
func (w *KeyWatch) Changes() []KeyEntry { return w.changes }

// Position returns the position up to which the watch has returned all changes.
func (w *KeyWatch) Position() event.Position { return w.position }

// Cursor lets another watch of the same keys continue after the current changes.
func (w *KeyWatch) Cursor() string { return w.request.Cursor }

// Err is why Next returned false.
func (w *KeyWatch) Err() error { return w.err }

// Close ends the watch. It may be called at any time, and more than once.
func (w *KeyWatch) Close() { w.cancel() }

func (w *KeyWatch) accept(m *edriv1.WatchKeysResponse) {
	w.pause.Succeeded()
	w.tried = nodes.Tries{}
	w.changes, w.position = newKeyEntries(m.Changes), event.Position(m.Position)
	if w.epoch.IsZero() {
		w.epoch = w.server.LastEpoch()
	}
	sawKeys(seen.In(w.ctx), w.epoch, w.request.Bucket, w.changes...)
	w.request.From, w.request.Cursor = 0, m.Cursor
	// After a reconnect, the next server must have applied at least this position.
	w.request.MinPosition = max(w.request.MinPosition, m.Position)
}

func (w *KeyWatch) connect() bool {
	w.err = w.client.cluster.CheckVersion(w.ctx)
	if w.err != nil {
		return false
	}
	w.server = w.client.cluster.Servers.Any()
	if e := w.client.cluster.Verify(w.ctx, w.server); e != nil {
		w.again(e, false)
		return false
	}
	if w.request.From != 0 { // the client may just have created the bucket
		if err := w.client.catchUp(w.ctx, w.server, nodes.FromJournal, AllowStale); err != nil {
			w.again(rpcerr.From(err), rpcerr.Answered(err))
			return false
		}
	}
	stream, err := keysWatch.Open(w.ctx, w.server, &w.request)
	if err != nil {
		w.again(rpcerr.From(err), rpcerr.Answered(err))
		return false
	}
	w.stream = stream
	w.client.cluster.LearnMembers()
	return true
}

func (w *KeyWatch) disconnect() {
	_ = w.stream.Close() // discard unread messages
	w.stream = nil
}

// This method handles a failed attempt. If a retry may help, it waits for the backoff, so that the watch can try
// another server. Otherwise it ends the watch by setting w.err.
func (w *KeyWatch) again(e *event.Error, answered bool) {
	w.tried.Failed(w.ctx, nodes.Failure{Server: w.server, Err: e, Answered: answered})
	if w.ctx.Err() == nil && rpcerr.Retryable(e.Code) {
		w.client.cluster.Failed(w.server, e, answered)
		w.client.cfg.Logger.Debug("watch goes on elsewhere", "server", w.server.URL, "error", e)
		if w.pause.Pause(w.ctx, e) {
			return
		}
	}
	w.err = keyReadError(w.request.Bucket, w.tried.Explain(e))
	if w.ctx.Err() != nil {
		w.err = nodes.Ended(w.ctx, w.tried.Last)
	}
}
