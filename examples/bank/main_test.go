package main

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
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
	c, err := client.New(client.Config{Defaults: "0.7", Servers: []string{servertest.Node(t, nil)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return &opened{t, c, ctx}
}

func (o *opened) append(stream, typ, data string) event.Position {
	o.Helper()
	done, err := o.Append(o.ctx, stream, event.ExpectAny, event.Event{Source: "/test", Type: typ, Data: []byte(data)})
	if err != nil {
		o.Error(err)
	}
	return done.Position
}

func (o *opened) has(stream string, cents int) {
	o.Helper()
	if a, err := load(o.ctx, o.Client, stream); err != nil || a.Balance != cents {
		o.Errorf("%s is %+v: %v; want %d cents", stream, a, err, cents)
	}
}

// keep keeps a list of balances until the test ends.
func (o *opened) keep(name string) {
	o.Helper()
	if err := define(o.ctx, o.Client, name); err != nil {
		o.Fatal(err)
	}
	ctx, stop := context.WithCancel(o.ctx)
	ended := make(chan error, 1)
	go func() { ended <- project(ctx, o.Client, name) }()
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
			_, err := withdraw(o.ctx, o.Client, "account/17", 30)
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
	o.append("account/17", "account.frozen", `{}`)
	if _, err := withdraw(o.ctx, o.Client, "account/17", 1); err == nil {
		t.Error("an account was changed whose events are not all known")
	}
}

// The events before the snapshot are purged, so that the balance can only come from it.
func TestASnapshotIsUsed(t *testing.T) {
	o := open(t)
	for range snapshotEvery {
		o.append("account/17", deposited, `{"cents":1}`)
	}
	o.has("account/17", snapshotEvery)
	if err := o.PurgeStream(o.ctx, "account/17", snapshotEvery+1); err != nil {
		t.Fatal(err)
	}
	o.has("account/17", snapshotEvery)
	if _, err := withdraw(o.ctx, o.Client, "account/17", 40); err != nil {
		t.Fatal(err)
	}
	o.has("account/17", snapshotEvery-40)
	if _, err := o.Bucket("default").Delete(o.ctx, "snapshot-1/account/17", client.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	if a, err := load(o.ctx, o.Client, "account/17"); event.CodeOf(err) != event.CodeCompacted {
		t.Errorf("without the purged events and the snapshot the account is %+v: %v", a, err)
	}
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
				if _, err := withdraw(o.ctx, o.Client, stream, 5); err != nil {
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
		cents, unknown := change(e)
		if err != nil || unknown != nil {
			t.Fatal(err, unknown)
		}
		want[e.Stream] += cents
	}
	for _, name := range []string{"balances-1", "balances-2"} {
		o.handled(name, 0)
		if got := o.balances(name); !maps.Equal(got, want) {
			t.Errorf("%s are %v, want %v", name, got, want)
		}
	}
}
