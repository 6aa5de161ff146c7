package keyapi

import (
	"cmp"
	"context"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/wake"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/nobucket"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/managers/kv"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/reading"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

func registerWatch(t *rpc.Table) {
	rpc.ServerStream(t, rpcnames.KeysWatchProcedure, watchKeys,
		auth.On(core.Read, core.Keys, func(r *edriv1.WatchKeysRequest) string {
			if r.Key != "" {
				return r.Bucket + "/" + r.Key
			}
			return r.Bucket + "/" + r.Prefix + "*"
		}).Unaudited(auth.OnlyReads))
}

// watchKeys follows the stream of a bucket. A view ends with a whole commit. So the
// changes of its last commit are complete once the view is read to its end.
func watchKeys(ctx context.Context, s *backend.Service, r *connect.Request[watchFrame], stream *connect.ServerStream[edriv1.WatchKeysResponse]) error {
	w, err := beginWatch(ctx, s, r.Msg)
	if err != nil {
		return err
	}
	w.send = func(response *edriv1.WatchKeysResponse) error {
		return s.Readers.Send(rpc.ResponseOf(ctx), w.readyBytes+w.openBytes, func() error { return stream.Send(response) })
	}
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	if err := w.progress(); err != nil { // from where on it watches
		return err
	}
	for {
		auth.FlowOf(ctx).Await(ctx) // otherwise the send would wait for the rate limit, and count as a stall
		_, caughtUp, err := reading.NextBatch(ctx, s, w.scan, w.take)
		if err != nil {
			return err
		}
		if caughtUp {
			w.whole(w.scan.Looked)
		}
		// A watch that is often woken for nothing never waits long enough in follow to say how far it is.
		if len(w.ready) > 0 || time.Since(w.sent) >= s.Progress {
			if err := w.progress(); err != nil {
				return err
			}
		}
		if err := ctx.Err(); err != nil {
			return s.WhyEnded(err)
		}
		if !caughtUp {
			continue
		}
		err = reading.Follow(ctx, s, w.scan, func() error {
			w.whole(w.scan.Looked)
			return w.progress()
		})
		if err != nil {
			return err
		}
	}
}

// entryBytes is about the memory of a change without its key and value.
const entryBytes = 200

// watch is a watch under way.
type watch struct {
	watched kv.Watched
	scan    *reading.Scan
	// ready are whole commits, up to the position through; open is the commit after
	// them, of which more may come.
	ready   []*edriv1.KeyEntry
	through event.Position
	open    []*edriv1.KeyEntry
	commit  event.Position
	// readyBytes and openBytes estimate the memory of ready and open.
	readyBytes, openBytes int
	send                  func(*edriv1.WatchKeysResponse) error
	sent                  time.Time // the last response
}

func beginWatch(ctx context.Context, s *backend.Service, f *watchFrame) (*watch, error) {
	request, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	w := &watch{watched: kv.Watched{Bucket: request.Bucket, Key: request.Key, Prefix: request.Prefix}}
	if err := w.watched.Check(); err != nil {
		return nil, err
	}
	if request.From != 0 && request.Cursor != "" {
		return nil, event.Errorf(event.CodeInvalid, "give either from or cursor, not both")
	}
	read := &edriv1.ReadRequest{
		Stream: w.watched.Stream(), From: request.From, Cursor: request.Cursor, MinPosition: request.MinPosition,
	}
	if request.From == 0 && request.Cursor == "" {
		// From now on: the watch leaves out changes acknowledged before and tells later
		// ones.
		if err := s.AwaitFresh(ctx, edriv1.Consistency_CONSISTENCY_LINEARIZABLE, request.MinPosition); err != nil {
			return nil, err
		}
		v := s.Config.Node.View()
		read.From = uint64(v.Journal().Last()) + 1
		v.Close()
	}
	if request.From > 1 {
		// The caller has seen the changes before From: the node must have them too.
		read.MinPosition = max(read.MinPosition, request.From-1)
	}
	// The right to the keys was checked; it may be to a part of the bucket alone.
	if w.scan, err = reading.BeginScan(ctx, s, auth.Caller{}, read, true); err != nil {
		return nil, err
	}
	if err := bucketToWatch(s, request.Bucket); err != nil {
		return nil, err
	}
	w.scan.Whole = w.watched.Types()
	// A change has its key as its subject. Changes of long keys and of the bucket have no subject.
	w.scan.Wakes = wake.OfSubject(w.watched.Stream(), cmp.Or(request.Key, request.Prefix), request.Key == "")
	v := s.Config.Node.View()
	defer v.Close()
	if err := w.scan.CheckWhole(v, w.scan.Lo); err != nil {
		return nil, err
	}
	w.through = w.scan.Looked
	return w, nil
}

// bucketToWatch refuses to wait for a bucket that never was.
func bucketToWatch(s *backend.Service, name string) error {
	v := s.Config.Node.View()
	defer v.Close()
	_, err := v.Stream(kv.StreamPrefix + name)
	if event.CodeOf(err) == event.CodeNotFound && name != kv.DefaultBucket {
		return nobucket.Error(name)
	}
	if event.CodeOf(err) == event.CodeNotFound {
		return nil
	}
	return err
}

// take takes a record of the bucket's stream.
func (w *watch) take(r *log.Record) (int, error) {
	change, ok, err := w.watched.Change(r)
	if err != nil || !ok {
		return 0, err
	}
	if change.Commit != w.commit {
		w.whole(r.Position - 1)
		w.commit = change.Commit
	}
	w.open = append(w.open, entryMessage(&change.Entry))
	bytes := len(change.Value) + len(change.Key) + entryBytes
	w.openBytes += bytes
	return bytes, nil
}

// whole says that all of the commit that is open is there, and nothing beyond it up to a
// position.
func (w *watch) whole(through event.Position) {
	w.ready = append(w.ready, w.open...)
	w.readyBytes += w.openBytes
	w.open, w.openBytes = nil, 0
	w.commit, w.through = 0, through
}

// progress sends the commits that are whole, be there none, and how far that is.
func (w *watch) progress() error {
	cursor := log.EncodeCursor(log.Cursor{Epoch: w.scan.Epoch, Position: w.through, Filter: w.scan.Query.Hash()})
	response := &edriv1.WatchKeysResponse{Changes: w.ready, Cursor: cursor, Position: uint64(w.through)}
	w.sent = time.Now()
	err := w.send(response)
	w.ready, w.readyBytes = nil, 0
	return err
}
