package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
	"github.com/edri-io/edri/server/servertest"
)

// opened is a bank on a node of its own.
type opened struct {
	*testing.T
	*client.Client
	ctx context.Context
}

func open(t *testing.T) *opened {
	t.Parallel()
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, nil)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return &opened{t, c, ctx}
}

func (o *opened) append(stream string, typ schema.Type, data string) event.Position {
	o.Helper()
	done, err := o.Append(o.ctx, stream, event.ExpectAny, event.Event{Source: "/test", Type: typ.Describe().Name, Data: []byte(data)})
	if err != nil {
		o.Error(err)
	}
	return done.Position
}

func (o *opened) has(stream string, cents int) {
	o.Helper()
	if a, err := accounts.Load(o.ctx, o.Client, stream); err != nil || a.State.Balance != cents {
		o.Errorf("%s is %+v: %v; want %d cents", stream, a, err, cents)
	}
}

// keep keeps a list of balances until the test ends.
func (o *opened) keep(name string) {
	o.Helper()
	if err := define(o.ctx, o.Client, name); err != nil {
		o.Fatal(err)
	}
	o.run(func(ctx context.Context) error { return project(ctx, o.Client, name) })
}

// run does work until the test ends.
func (o *opened) run(work func(context.Context) error) {
	ctx, stop := context.WithCancel(o.ctx)
	ended := make(chan error, 1)
	go func() { ended <- work(ctx) }()
	o.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			o.Error(err)
		}
	})
}

// handled waits until a list has the events up to a position; 0: all.
func (o *opened) handled(name string, position event.Position) {
	o.Helper()
	if done, err := o.WaitHandled(o.ctx, name, position); err != nil || len(done.Dead) > 0 {
		o.Errorf("%s has handled %+v: %v", name, done, err)
	}
}

func (o *opened) balances(name string) map[string]int {
	o.Helper()
	all := make(map[string]int)
	for k, err := range o.Bucket(name).List(o.ctx, "", client.KeyReadOptions{}) {
		var cents int
		if err == nil {
			err = json.Unmarshal(k.Value, &cents)
		}
		if err != nil {
			o.Fatal(err)
		}
		all[k.Key] = cents
	}
	return all
}

// Ten withdrawals at a time see the same balance, which is enough for each and not for all.
func TestConcurrentWithdrawalsTakeOnlyTheMoneyThatIsThere(t *testing.T) {
	o := open(t)
	o.append("account/17", deposited, `{"cents":100}`)
	var taken atomic.Int32
	var all sync.WaitGroup
	for range 10 {
		all.Go(func() {
			_, err := accounts.Execute(o.ctx, o.Client, "account/17", "", Withdraw{30})
			switch {
			case err == nil:
				taken.Add(1)
			case !strings.Contains(err.Error(), "has only 10 cents"):
				t.Error(err)
			}
		})
	}
	all.Wait()
	if got := taken.Load(); got != 3 {
		t.Errorf("%d withdrawals took place, want 3", got)
	}
	o.has("account/17", 10)
}

func TestAnOldEventIsConverted(t *testing.T) {
	o := open(t)
	o.append("account/17", depositedEuros, `{"euros":50}`)
	o.append("account/17", deposited, `{"cents":5}`)
	o.has("account/17", 5005)
	o.append("account/17", schema.Notification[struct{}]("account.frozen"), `{}`)
	if _, err := accounts.Execute(o.ctx, o.Client, "account/17", "", Withdraw{1}); err == nil {
		t.Error("an account was changed whose events are not all known")
	}
}

func TestAWithdrawalNeedsNoNode(t *testing.T) {
	events, err := accounts.Given(Deposited{5000}).When(Withdraw{2000})
	if err != nil || !slices.Equal(events, []Change{Withdrawn{2000}}) {
		t.Errorf("got %v, %v", events, err)
	}
}

func TestAHandlerWithdraws(t *testing.T) {
	o := open(t)
	c := o.Client
	o.append("account/17", deposited, `{"cents":100}`)
	cards := event.Subscription{Name: "cards", StreamPrefix: "card/", OrderingKey: event.OrderByStream}
	if err := c.Subscribe(o.ctx, cards, managers.Start{}); err != nil {
		t.Fatal(err)
	}
	m, err := managers.New("cards", managers.Config{Existing: true, Concurrency: 8})
	if err != nil {
		t.Fatal(err)
	}
	managers.Handle(m, "card.paid", func(ctx context.Context, paid Payment) (effects managers.Effects, err error) {
		_, err = accounts.Prepare(ctx, c, &effects, paid.Account, "", Withdraw{paid.Cents})
		return effects, err
	})
	o.run(func(ctx context.Context) error { return m.Run(ctx, c) })
	for range 5 {
		o.append("card/4", schema.Notification[Payment]("card.paid"), `{"account":"account/17","cents":10}`)
	}
	o.handled("cards", 0)
	o.has("account/17", 50)
}

type Payment struct {
	Account string
	Cents   int
}

// While accounts change, one list is made from all events, and another one goes on serving.
func TestAListIsMadeAnewBesideTheOther(t *testing.T) {
	o := open(t)
	for i := range 500 {
		o.append(fmt.Sprint("account/", i%20), depositedEuros, `{"euros":1}`)
	}
	o.keep("balances-1")
	o.handled("balances-1", 0)
	loaded, stop := context.WithCancel(o.ctx)
	var load sync.WaitGroup
	for i := range 4 {
		load.Go(func() {
			for n := 0; loaded.Err() == nil; n++ {
				stream := fmt.Sprint("account/", (n+i)%20)
				o.append(stream, deposited, `{"cents":7}`)
				if _, err := accounts.Execute(o.ctx, o.Client, stream, "", Withdraw{5}); err != nil {
					t.Error(err)
				}
			}
		})
	}
	o.keep("balances-2")
	var anew atomic.Bool
	load.Go(func() {
		o.handled("balances-2", 0)
		anew.Store(true)
	})
	own := 0
	for !anew.Load() && !t.Failed() {
		own++
		o.handled("balances-1", o.append("account/own", deposited, `{"cents":1}`))
		if got := o.balances("balances-1")["account/own"]; got != own {
			t.Errorf("after the own write the balance is %d, want %d", got, own)
		}
	}
	stop()
	load.Wait()
	t.Logf("%d own writes were read meanwhile", own)

	want := make(map[string]int)
	for e, err := range o.Read(o.ctx, client.Query{StreamPrefix: "account/"}) {
		var data struct{ Euros, Cents int }
		if err := cmp.Or(err, json.Unmarshal(e.Data, &data)); err != nil {
			t.Fatal(err)
		}
		if e.Type == string(withdrawn) {
			data.Cents = -data.Cents
		}
		want[e.Stream] += 100*data.Euros + data.Cents
	}
	for _, name := range []string{"balances-1", "balances-2"} {
		o.handled(name, 0)
		if got := o.balances(name); !maps.Equal(got, want) {
			t.Errorf("%s are %v, want %v", name, got, want)
		}
	}
}
