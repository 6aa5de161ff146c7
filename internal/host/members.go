package host

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/internal/foreign"
	"github.com/edri-io/edri/internal/hosted"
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
	c.members, err = foreign.Join(foreign.Socket{
		Subscriptions: h.Subscriptions, Member: h.Name, Grace: h.GraceMs.Duration(), Logger: c.logger(),
		Send: c.sendLine, Keep: c.keep, AckWith: ackWith,
	})
	if err != nil {
		return err
	}
	context.AfterFunc(c.life, func() {
		cause := context.Cause(c.life)
		if errors.As(cause, new(stopped)) { // no handler has failed
			c.members.Lose(&foreign.Settlement{Verb: int(hosted.GiveBack), Reason: cause.Error()})
			return
		}
		c.members.Lose(fmt.Errorf("the worker's connection has ended: %s", byeOf(cause).Message))
	})
	return nil
}

// ackWith returns the settlement of an ack whose effects are operations in JSON.
func ackWith(ops json.RawMessage) error {
	var commit wire.Frame[edriv1.Commit]
	err := wire.JSON{}.Unmarshal(fmt.Appendf(nil, `{"ops":%s}`, ops), &commit)
	if err = errors.Join(err, commit.Err); err != nil {
		return invalid("ops: %v", err)
	}
	s := hosted.AckWith(commit.Bytes)
	return &foreign.Settlement{Verb: int(s.Verb), Reason: s.Reason}
}
