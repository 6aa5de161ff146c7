package host

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/reasons"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/internal/worker/nodeconsumer"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// joinTime is how long the hello waits for the members. A member cannot join while there is no leader.
const joinTime = 2 * time.Second

// The pauses between the attempts of a member that lacks a permission.
const (
	firstDeniedPause   = 100 * time.Millisecond
	longestDeniedPause = 2 * time.Second
)

// subscriptionError is why the member of a subscription has ended.
type subscriptionError struct {
	name string
	err  error
}

func (e subscriptionError) Error() string { return e.err.Error() }
func (e subscriptionError) Unwrap() error { return e.err }

// join prepares the members of the hello's subscriptions.
func (c *conn) join() (err error) {
	h := c.hello
	if len(h.Subscriptions) == 0 {
		return nil
	}
	c.members, err = managers.JoinForeign(foreign.Socket{
		Subscriptions: h.Subscriptions, Member: h.Name, Grace: h.GraceMs.Duration(), Logger: c.logger(),
		Send: c.sendLine, Keep: c.keep, EncodeOps: encodeOps,
	})
	if err != nil {
		return err
	}
	context.AfterFunc(c.life, func() {
		cause := context.Cause(c.life)
		if errors.As(cause, new(stopped)) { // no handler has failed
			c.members.Lose(foreign.HostStopped{Reason: cause.Error()})
			return
		}
		c.members.Lose(errors.New(reasons.WorkerLost + byeOf(cause).Message))
	})
	return nil
}

// runMembers has the members run, and waits until they have joined: a program that is told hello may send
// itself a request. Attempts from another host cannot wait for that.
//
// A deleted subscription ends the connection only if the worker has no other work.
func (c *conn) runMembers(ctx context.Context, cluster workflows.Cluster, run func(func() error)) {
	ctx = nodeconsumer.WithInstance(ctx, c.hello.Instance)
	joins := make(chan struct{}, len(c.hello.Subscriptions))
	var work atomic.Int64 // the workflows, and the subscriptions that still exist
	work.Store(int64(len(c.hello.Subscriptions) + len(c.hello.Workflows)))
	for i, s := range c.hello.Subscriptions {
		joined := sync.OnceFunc(func() { joins <- struct{}{} })
		run(func() error {
			deliveries, ok := cluster.(managers.Cluster)
			if !ok {
				return subscriptionError{s.Name, invalid("this host serves no subscriptions")}
			}
			err := c.runMember(ctx, i, deliveries, joined)
			if err == nil {
				return nil
			}
			if event.CodeOf(err) != event.CodeNotFound || work.Add(-1) == 0 {
				return subscriptionError{s.Name, err}
			}
			joined()
			c.goOnWithout(ctx, s.Name, err)
			return nil
		})
	}
	late := time.After(joinTime)
	for n := cap(joins); n > 0 && len(c.hello.Held) == 0; n-- {
		select {
		case <-joins:
		case <-late:
			return
		case <-ctx.Done():
			return
		}
	}
}

// runMember runs the member of the hello's subscription with an index. After a denial it logs an error and keeps
// trying, unless the worker has no other work and has never joined. It calls joined when the hello need not wait.
func (c *conn) runMember(ctx context.Context, index int, cluster managers.Cluster, joined func()) error {
	var isNews atomic.Bool // the member has joined since the last report of a denial
	ctx = nodeconsumer.WithJoined(ctx, func() {
		isNews.Store(true)
		joined()
	})
	isAlone := len(c.hello.Subscriptions)+len(c.hello.Workflows) == 1
	pauses := timing.Backoff{First: firstDeniedPause, Max: longestDeniedPause}
	for first := true; ; first = false {
		err := c.members.Run(spans.Hosted(ctx), index, cluster)
		hasJoined := isNews.Swap(false)
		if event.CodeOf(err) != event.CodeDenied || first && isAlone && !hasJoined {
			return err
		}
		joined()
		select {
		case <-c.welcomed:
		case <-ctx.Done():
			return nil
		}
		if first || hasJoined {
			pauses.Reset()
			c.logger().Error("worker lacks a permission for a subscription; it keeps trying, and goes on with its other work",
				"subscription", c.hello.Subscriptions[index].Name, "error", err)
		}
		if timing.Sleep(ctx, timing.Jitter(pauses.Next())) != nil {
			return nil
		}
	}
}

// goOnWithout tells the SDK of a deleted subscription. It returns only when ctx ends, because the end of one part of
// a connection stops the others.
func (c *conn) goOnWithout(ctx context.Context, subscription string, why error) {
	select {
	case <-c.welcomed:
		c.send("deleted", deleted{subscription, event.AsError(why).Message})
	case <-ctx.Done():
	}
	<-ctx.Done()
}

// encodeOps implements foreign.Socket.EncodeOps.
func encodeOps(ops json.RawMessage) ([]byte, error) {
	var commit wire.Frame[edriv1.Commit]
	err := wire.JSON{}.Unmarshal(fmt.Appendf(nil, `{"ops":%s}`, ops), &commit)
	if err = errors.Join(err, commit.Err); err != nil {
		return nil, invalid("ops: %v", err)
	}
	return commit.Bytes, nil
}
