package decider_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/decider"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/schema"
	"github.com/edri-io/edri/server/servertest"
)

type (
	account   struct{ Balance int }
	deposit   struct{ Cents int }
	withdraw  struct{ Cents int }
	refund    struct{ Cents int } // a deposit, and then its withdrawal
	deposited struct{ Cents int }
	withdrawn struct{ Cents int }

	accountDecider = decider.Decider[account, any, any]
)

const stream = "account/17"

var errTooLittle = errors.New("the account has too little money")

func newAccounts() *accountDecider {
	return &accountDecider{
		Events: []schema.Type{schema.Notification[deposited]("deposited"), schema.Notification[withdrawn]("withdrawn")},
		Evolve: func(a account, e any) account {
			if w, ok := e.(withdrawn); ok {
				return account{a.Balance - w.Cents}
			}
			return account{a.Balance + e.(deposited).Cents}
		},
		Decide: func(a account, command any) ([]any, error) {
			if r, ok := command.(refund); ok {
				return []any{deposited(r), withdrawn(r)}, nil
			}
			switch w, ok := command.(withdraw); {
			case !ok:
				return []any{deposited(command.(deposit))}, nil
			case w.Cents > a.Balance:
				return nil, errTooLittle
			case w.Cents == 0:
				return nil, nil
			default:
				return []any{withdrawn(w)}, nil
			}
		},
		Snapshots: "accounts",
	}
}

// bank has accounts on a node of its own.
type bank struct {
	*testing.T
	ctx      context.Context
	url      string
	c        *client.Client
	accounts *accountDecider
}

func setup(t *testing.T) *bank {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	b := &bank{T: t, ctx: ctx, url: servertest.Node(t, nil), accounts: newAccounts()}
	b.c = b.connect(client.Config{})
	return b
}

func (b *bank) connect(cfg client.Config) *client.Client {
	cfg.Servers = []string{b.url}
	c, err := client.New(cfg)
	b.must(c, err)
	b.Cleanup(func() { _ = c.Close() })
	return c
}

func (b *bank) must(_ any, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func (b *bank) execute(id string, command any) decider.Aggregate[account] {
	b.Helper()
	a, err := b.accounts.Execute(b.ctx, b.c, stream, id, command)
	b.must(a, err)
	return a
}

func (b *bank) refuses(code event.Code, id string, command any) {
	b.Helper()
	if a, err := b.accounts.Execute(b.ctx, b.c, stream, id, command); event.CodeOf(err) != code {
		b.Errorf("command %q: got %+v, %v; want %s", id, a, err, code)
	}
}

func (b *bank) has(cents int, revision event.Revision) {
	b.Helper()
	if a, err := b.accounts.Load(b.ctx, b.c, stream); err != nil || a.State.Balance != cents || a.Revision != revision {
		b.Errorf("got %+v, %v; want %d cents at revision %d", a, err, cents, revision)
	}
}

// fill appends deposits of one cent, whose commands had the ids PREFIX0, PREFIX1 and so on.
func (b *bank) fill(prefix string, n int) {
	b.Helper()
	var ops []client.Op
	for i := range n {
		e := event.Event{Source: "/test", Type: "deposited", Subject: fmt.Sprint(prefix, i), Data: []byte(`{"Cents":1}`)}
		e.Extensions = map[string]event.Value{"commandid": event.String(e.Subject)}
		ops = append(ops, client.AppendOp(stream, event.ExpectAny, e))
	}
	b.must(b.c.Commit(b.ctx, ops...))
}

// revisionOf returns 0 for a stream that does not exist.
func (b *bank) revisionOf(name string) event.Revision {
	head, _ := b.c.Stream(b.ctx, name, client.ReadOptions{})
	return head.Revision
}

// background runs a worker until stop is called, or the test ends.
func (b *bank) background(run func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(b.ctx)
	var running sync.WaitGroup
	running.Go(func() { _ = run(ctx) })
	stop = func() {
		cancel()
		running.Wait()
	}
	b.Cleanup(stop)
	return stop
}

func (b *bank) purge(before event.Revision) {
	b.Helper()
	b.must(nil, b.c.PurgeStream(b.ctx, stream, before))
}

func (b *bank) await(what string, done func() bool) {
	b.Helper()
	for !done() {
		if timing.Sleep(b.ctx, 20*time.Millisecond) != nil {
			b.Fatalf("waited in vain for %s", what)
		}
	}
}

// isCompacted returns a test of whether a stream lacks an event that a load needs.
func (b *bank) isCompacted(name string) func() bool {
	return func() bool {
		_, err := b.accounts.Load(b.ctx, b.c, name)
		return event.CodeOf(err) == event.CodeCompacted
	}
}

// beforeDecision makes the next decision wait for f.
func (b *bank) beforeDecision(f func()) {
	decide := b.accounts.Decide
	b.accounts.Decide = func(a account, command any) ([]any, error) {
		b.accounts.Decide = decide
		f()
		return decide(a, command)
	}
}
