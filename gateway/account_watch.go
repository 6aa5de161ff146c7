package gateway

import (
	"bufio"
	"bytes"
	"context"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/edri-io/edri/gateway/internal/live"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/sitedef"
)

// loginRetryPause is the time between two checks of a login while the cluster does not answer.
const loginRetryPause = time.Second

var errLoginEnded = problems.Refusal{Status: http.StatusForbidden, Detail: "the login has ended, or its user has changed"}

// watchLogin makes the request's context end with the user's login. It is for event streams, live blocks
// and WebSockets, also on open routes. Call stop when the answer is complete.
func (x *exchange) watchLogin(rt *sitedef.Route) (stop func(), err error) {
	hub, err := x.following()
	if err != nil {
		return nil, err
	}
	if _, err := hub.Now(x.context()); err != nil {
		return nil, err
	}
	store := x.accounts()
	var keys []live.Channel
	for _, key := range store.LoginKeys() {
		keys = append(keys, live.Key(store.Bucket, key))
	}
	changed, stopNotify := hub.Notify(keys...)
	ctx, end := context.WithCancelCause(x.r.Context())
	x.r = x.r.WithContext(ctx)
	if !rt.TakesWebSocket() {
		x.w = keptConnection{x.w}
	}
	var watcher sync.WaitGroup
	first := &incoming{servedSite: x.servedSite, r: x.r, user: x.user} // x belongs to the request's goroutine
	watcher.Go(func() { end(first.awaitLoginEnd(rt, changed)) })
	return func() {
		end(nil)
		watcher.Wait()
		stopNotify()
	}, nil
}

// awaitLoginEnd checks the login until it has ended, or the request has. The first check finds a logout
// that came before the watch began. The timer is for a gateway whose role may not read the bucket's stream.
func (in *incoming) awaitLoginEnd(rt *sitedef.Route, changed <-chan struct{}) error {
	for {
		again, pause := &incoming{servedSite: in.servedSite, r: in.r}, in.recheckInterval
		err := again.identify()
		again.stopTimer()
		switch {
		case err != nil && problems.Of(err).MayPass():
			pause = loginRetryPause
		case again.user == nil || !bytes.Equal(encodedOwn(rt, again), encodedOwn(rt, in)):
			return errLoginEnded
		}
		select {
		case <-changed:
		case <-time.After(pause):
		case <-in.r.Context().Done():
			return nil
		}
	}
}

// keptConnection keeps the hub from taking a connection over. So the stream ends with its request's context.
type keptConnection struct{ http.ResponseWriter }

// Hijack implements http.Hijacker, and always fails.
func (keptConnection) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return nil, nil, http.ErrNotSupported
}

// Unwrap lets http.ResponseController flush and set deadlines.
func (w keptConnection) Unwrap() http.ResponseWriter { return w.ResponseWriter }
