package client

import (
	"context"
	"errors"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/internal/format/duplex"
)

var errBetterServer = errors.New("the client has chosen a better server")

// run sends reads until the client is closed. It opens a new stream whenever reads are waiting and no stream is open.
func (r *keyReads) run() {
	ctx := r.client.ctx
	pause := r.client.newBackoff(maxReadWait)
	defer r.close()
	for {
		for r.idle() {
			select {
			case <-ctx.Done():
				return
			case <-r.wake:
			}
			pause.succeeded() // idle time must not count toward GiveUpAfter
		}
		progress, f := r.serve(ctx)
		if ctx.Err() != nil {
			return
		}
		if f.err == nil {
			r.rewind()
			continue
		}
		if progress {
			pause.succeeded()
		}
		r.client.cfg.Logger.Debug("stream of keys ended", "error", f.err)
		err := r.broke(f)
		if !r.rewind() || retryable(err.Code) && pause.pause(ctx, err) {
			continue
		}
		if ctx.Err() == nil {
			r.fail(err)
			pause.succeeded()
		}
	}
}

// serve sends reads and receives answers over one stream, and returns why the stream has ended. It
// returns no error if the client has chosen a better server. Unanswered reads are then sent again.
func (r *keyReads) serve(ctx context.Context) (progress bool, f failure) {
	r.client.learnMembers()
	n := r.client.servers.any()
	if err := r.client.vet(ctx, n); err != nil {
		return false, failure{n, err, false}
	}
	var found []wire.KeyFound
	ctx, abort := context.WithCancelCause(ctx)
	f = streamFailure(n, duplex.Run(ctx, abort, keysGetStream.open(ctx, n), duplex.User{
		Take: func(dst []byte) ([]byte, bool) { return duplex.IfAny(r.take(dst)) },
		Wake: r.wake,
		Idle: func() bool {
			r.client.servers.markUsed()
			if chosen := r.client.servers.chosen.Load(); chosen != nil && chosen != n {
				abort(errBetterServer)
			}
			return false
		},
		Accept: func(frame []byte) (err error) {
			if found, err = wire.SplitFound(found[:0], frame); err != nil {
				return err
			}
			if !progress {
				r.epoch = r.client.epochs.of(n)
			}
			if bad := r.accept(found); bad != nil {
				return bad
			}
			progress = true
			return nil
		},
		Watch: silenceWatch{n, r.client.silenceAfter, r.owed, &r.patience}.watch,
	}))
	if errors.Is(context.Cause(ctx), errBetterServer) {
		return progress, failure{}
	}
	r.client.lost(n, f.err, f.answered)
	return progress, f
}
