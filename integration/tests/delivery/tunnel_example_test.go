package delivery_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// The code of docs/guides/delivery/tunnels.md.

var Chat = schema.Tunnel[string, string]("chat.session")

func answer(ctx context.Context, t *managers.Tunnel[string, string]) error {
	for question, err := range t.Receive() {
		if err != nil {
			return err
		}
		for word := range strings.SplitAfterSeq("You asked: "+question, " ") {
			if err := t.Send(word); err != nil {
				return err
			}
		}
		if err := t.Commit(managers.Emit("questions", "chat.answered", question), "\n"); err != nil {
			return err
		}
	}
	return nil
}

func ask(ctx context.Context, c *client.Client, question string, out io.Writer) error {
	t, err := client.OpenTunnel(ctx, c, Chat, "", client.TunnelOptions{Kept: true})
	if err != nil {
		return err
	}
	defer t.Close()
	if err := errors.Join(t.Send(question), t.CloseSend()); err != nil {
		return err
	}
	for word, err := range t.Receive() {
		if err != nil {
			return err
		}
		fmt.Fprint(out, word)
	}
	return t.Wait()
}

func TestGoCodeOfTheTunnelsPageRuns(t *testing.T) {
	t.Parallel()
	c, err := client.New(client.Config{Servers: harness.Start(t, 1).URLs()})
	harness.Must(t, err)
	defer c.Close()
	ctx, stop := context.WithCancel(harness.Within(t, time.Minute))
	m, err := managers.New("chat", managers.Config{})
	harness.Must(t, err)
	managers.HandleTunnel(m, Chat, answer)
	ended := make(chan error, 1)
	go func() { ended <- m.Run(ctx, c) }()
	harness.WaitUntil(t, ctx, func() bool {
		_, err := c.Subscription(ctx, "chat", client.Linearizable)
		return err == nil
	})
	var out strings.Builder
	err = ask(ctx, c, "Why not?", &out)
	stop()
	if err := errors.Join(err, <-ended); err != nil || out.String() != "You asked: Why not?\n" {
		t.Errorf("got %q, %v", &out, err)
	}
}
