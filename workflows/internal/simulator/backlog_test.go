package simulator

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/internal/hooks"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// crowdSize is more waits than apply compares with one event.
const crowdSize = 1100

// invoice is the input of a run that waits for a payment.
type invoice struct {
	Kind, Customer int
	Delay, Timeout time.Duration
	FromStart      bool // the wait also takes the payments from before it, since the run's start
}

// matchKinds return a wait for the payments of a customer. The leader must sweep the last two, and the crowd is in their groups.
var matchKinds = []func(customer string) workflows.Match{
	func(c string) workflows.Match {
		return workflows.Match{Values: map[string]string{"/customer": c, "/currency": "EUR"}}
	},
	func(c string) workflows.Match { return workflows.Match{StreamPrefix: "account/" + c + "/"} },
	func(c string) workflows.Match {
		return workflows.Match{Filter: &event.Filter{All: []event.Filter{{Exact: map[string]string{"subject": "of-" + c}}}}}
	},
	func(c string) workflows.Match {
		return workflows.Match{Filter: &event.Filter{Suffix: map[string]string{"subject": "-" + c}}}
	},
	func(c string) workflows.Match {
		return workflows.Match{Values: map[string]string{"/currency": "EUR"}, Filter: &event.Filter{Suffix: map[string]string{"subject": "-" + c}}}
	},
}

func paymentOf(kind int, customer string) workflows.Match {
	match := matchKinds[kind](customer)
	match.Type = "paid"
	return match
}

// collect returns the position of its payment, or 0 after its timeout.
var collect = workflows.Define("collect", 1, func(ctx workflows.Context, in invoice) (event.Position, error) {
	if err := workflows.Sleep(ctx, in.Delay); err != nil {
		return 0, err
	}
	match := paymentOf(in.Kind, strconv.Itoa(in.Customer))
	if in.FromStart {
		match.After = workflows.Info(ctx).Position
	}
	limited, cancel := workflows.WithTimeout(ctx, in.Timeout)
	defer cancel()
	paid, _ := workflows.NextEvent(limited, match).Get(limited)
	return paid.Position, nil
})

// crowd waits for payments that never come.
var crowd = workflows.Define("crowd", 1, func(ctx workflows.Context, kind int) (any, error) {
	for range crowdSize {
		workflows.NextEvent(ctx, paymentOf(kind, "nobody"))
	}
	return nil, workflows.Sleep(ctx, 24*time.Hour)
})

// backlog plays runs that wait for payments, while the leader's searches stall, workers are gone and the cluster restarts.
type backlog struct {
	world
	random   *rand.Rand
	invoices []invoice
	payments map[int][]event.Recorded // by customer
	stalled  bool
}

func TestAnEventWinsIfItWasStoredBeforeTheDeadline(t *testing.T) {
	t.Parallel()
	var paid, unpaid int
	count := seeds{4, 40, 5000}.count(t)
	for seed := *firstSeed; seed < *firstSeed+count; seed++ {
		synctest.Test(t, func(t *testing.T) {
			b := &backlog{world: world{t: t}, random: rand.New(rand.NewPCG(seed, 0)), payments: map[int][]event.Recorded{}}
			b.play()
			for i, in := range b.invoices {
				got, want := b.outcome(i, in)
				if got != want {
					t.Errorf("seed %d: the run with %+v got the position %d, want %d", seed, in, got, want)
				}
				paid += int(min(want, 1))
				unpaid += 1 - int(min(want, 1))
			}
		})
	}
	if paid == 0 || unpaid == 0 {
		t.Errorf("%d runs were to be paid and %d unpaid, want some of both", paid, unpaid)
	}
}

func (b *backlog) play() {
	b.restart(nil)
	for _, kind := range []int{3, 4} {
		if b.random.IntN(4) > 0 {
			b.start("crowd", fmt.Sprint("crowd-", kind), kind)
		}
	}
	for range 60 {
		b.act()
		time.Sleep(time.Second)
		synctest.Wait()
	}
	b.stall(false)
	b.stopWorker()
	b.work()
	time.Sleep(time.Minute)
	b.stopWorker()
}

// act happens at whole seconds. Timeouts end between these, so that no payment comes exactly at a deadline.
func (b *backlog) act() {
	customer := b.random.IntN(8)
	switch n := b.random.IntN(30); {
	case n < 14:
		in := invoice{
			Kind: b.random.IntN(len(matchKinds)), Customer: customer, FromStart: b.random.IntN(2) == 0,
			Delay: time.Duration(b.random.IntN(10)) * time.Second, Timeout: time.Duration(b.random.IntN(12))*time.Second + time.Second/2,
		}
		b.start("collect", strconv.Itoa(len(b.invoices)), in)
		b.invoices = append(b.invoices, in)
	case n < 24:
		for range 12 * b.random.IntN(2) { // more than a search reads before it skips
			b.pay(8)
		}
		b.pay(customer)
	case n < 27:
		b.stall(!b.stalled)
	case n < 29:
		b.stopWorker()
		if b.random.IntN(3) > 0 {
			b.work()
		}
	default:
		b.stopWorker()
		b.restart(b.hooks.Entries())
	}
}

func (b *backlog) restart(entries []hooks.Entry) {
	b.cluster = workflowstest.NewCluster()
	hooks.Of(b.cluster).StallSearches(b.stalled)
	b.must(hooks.Of(b.cluster).Restore(entries))
	b.hooks = hooks.Of(b.cluster)
	b.work()
}

func (b *backlog) stall(stalled bool) {
	b.stalled = stalled
	b.hooks.StallSearches(stalled)
	b.hooks.Settle()
}

func (b *backlog) work() {
	runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, collect, crowd)
	b.must(err)
	b.stopWorker = b.background(func(ctx context.Context) { _ = runner.Run(ctx, b.cluster) }) // no run would end without it
}

func (b *backlog) start(workflow, id string, input any) {
	encoded, err := json.Marshal(input)
	b.must(err)
	_, err = b.cluster.Start(workflows.Start{ID: id, Type: workflow, Input: encoded})
	b.must(err)
	synctest.Wait()
}

func (b *backlog) pay(customer int) {
	position := b.cluster.Append(fmt.Sprintf("account/%d/card", customer), event.Event{
		Type: "paid", Source: "/bank", Subject: fmt.Sprint("of-", customer), DataContentType: "application/json",
		Data: fmt.Appendf(nil, `{"customer":%d.0,"currency":"EUR"}`, customer),
	})
	b.payments[customer] = append(b.payments[customer], event.Recorded{Position: position, Stamp: time.Now()})
	synctest.Wait()
}

// outcome returns the result of an invoice's run, and the result that its history and the payments call for.
func (b *backlog) outcome(i int, in invoice) (got, want event.Position) {
	run, err := b.cluster.Look(strconv.Itoa(i))
	b.must(err)
	b.must(json.Unmarshal(run.Result, &got))
	history := b.cluster.Recorded(run.Number)
	wait := history[slices.IndexFunc(history, func(e event.Recorded) bool {
		return e.Type == workflows.HistoryPrefix+workflows.KindEventAwaited
	})]
	after := wait.Position
	if in.FromStart {
		after = history[0].Position
	}
	for _, p := range b.payments[in.Customer] {
		if p.Position > after && p.Stamp.Before(wait.Stamp.Add(in.Timeout)) {
			return got, p.Position
		}
	}
	return got, 0
}
