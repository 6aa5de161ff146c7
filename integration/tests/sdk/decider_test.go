package sdk_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/decider"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/schema"
)

// These types have the JSON and the names of the examples of docs/guides/events/event-sourcing.md.
type (
	bankAccount struct {
		Balance int `json:"balance"`
	}
	Withdraw struct {
		Cents int `json:"cents"`
	}
	bankDeposit    Withdraw
	bankWithdrawal Withdraw
)

const (
	bankDeposited schema.Notification[bankDeposit]    = "account.deposited.v2"
	bankWithdrawn schema.Notification[bankWithdrawal] = "account.withdrawn"
	bankStream                                        = "account/17"
)

var errOverdrawn = errors.New("the account has too little money")

// openBank returns a decider of accounts, and creates its bucket.
func openBank(t *testing.T, ctx context.Context, c *client.Client) decider.Decider[bankAccount, Withdraw, any] {
	t.Helper()
	_, err := c.EnsureBucket(ctx, "accounts-1", client.BucketConfig{})
	harness.Must(t, err)
	return decider.Decider[bankAccount, Withdraw, any]{
		Events: []schema.Type{bankDeposited, bankWithdrawn},
		Evolve: func(a bankAccount, e any) bankAccount {
			if deposit, ok := e.(bankDeposit); ok {
				return bankAccount{a.Balance + deposit.Cents}
			}
			return bankAccount{a.Balance - e.(bankWithdrawal).Cents}
		},
		Decide: func(a bankAccount, w Withdraw) ([]any, error) {
			if a.Balance < w.Cents {
				return nil, errOverdrawn
			}
			return []any{bankWithdrawal(w)}, nil
		},
		Snapshots: "accounts-1",
	}
}

// depositInBank appends equal deposits, and returns the position of the last.
func depositInBank(t *testing.T, ctx context.Context, c *client.Client, count, cents int) event.Position {
	t.Helper()
	e, err := bankDeposited.Event(bankDeposit{cents})
	harness.Must(t, err)
	e.Source = "/test"
	var ops []client.Op
	for range count {
		ops = append(ops, client.AppendOp(bankStream, event.ExpectAny, e))
	}
	done, err := c.Commit(ctx, ops...)
	harness.Must(t, err)
	return done.Position
}

// The writers want more money than there is. Each notes what it was told, and the stream must say the same.
func TestThirtyTwoWritersWithdrawOnceWhileTheLeaderIsKilled(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const writers, rounds, opening = 32, 8, 900
	nodes := harness.Start(t, 3)
	ctx := harness.Within(t, 2*time.Minute)
	reader := harness.Connect(t, nodes.URLs()...)
	accounts := openBank(t, ctx, reader)
	depositInBank(t, ctx, reader, 1, opening)

	var mu sync.Mutex
	paid, refused, doubts := map[string]int{}, map[string]int{}, 0
	underWay := make(chan struct{})
	var all sync.WaitGroup
	for writer := range writers {
		c, random := harness.Connect(t, nodes.URLs()...), rand.New(rand.NewPCG(1, uint64(writer)))
		all.Go(func() {
			for round := range rounds {
				id, cents := fmt.Sprint(writer, "-", round), 1+random.IntN(9)
				unknown, err := withdrawImpatiently(ctx, c, accounts, id, cents, time.Duration(random.IntN(2000))*time.Microsecond)
				mu.Lock()
				doubts += unknown
				switch {
				case err == nil:
					paid[id] = cents
				case errors.Is(err, errOverdrawn):
					refused[id] = cents
				default:
					t.Errorf("withdrawal %s: %v", id, err)
				}
				if err == nil && len(paid) == 60 {
					close(underWay)
				}
				mu.Unlock()
			}
		})
	}
	defer all.Wait()
	select {
	case <-underWay:
		harness.Must(t, harness.Leader(t, nodes).Kill())
	case <-ctx.Done():
	}
	all.Wait()

	stored, balance := map[string]int{}, opening
	for e, err := range reader.Read(ctx, client.Query{Stream: bankStream, Type: string(bankWithdrawn), Consistency: client.Linearizable}) {
		harness.Must(t, err)
		w, err := bankWithdrawn.Data(e.Event)
		harness.Must(t, err)
		stored[e.Extensions["commandid"].String()] += w.Cents
		balance -= w.Cents
	}
	t.Logf("%d paid, %d refused, %d unknown outcomes, %d cents left", len(paid), len(refused), doubts, balance)
	if !maps.Equal(stored, paid) {
		t.Errorf("the stream has %v, and the writers were paid %v", stored, paid)
	}
	if len(refused) == 0 || doubts == 0 {
		t.Fatal("the test needs a refusal and an unknown outcome")
	}
	if least := slices.Min(slices.Collect(maps.Values(refused))); balance < 0 || balance >= least {
		t.Errorf("%d cents are left, and a withdrawal of %d was refused", balance, least)
	}
	if a, err := accounts.Load(ctx, reader, bankStream); err != nil || a.State.Balance != balance {
		t.Errorf("the account is %+v: %v; want %d cents", a, err, balance)
	}
}

// withdrawImpatiently gives its first call up soon after the decision, often while the commit is on its way. It then
// repeats the command until it has an answer, and returns how many outcomes were unknown.
func withdrawImpatiently(ctx context.Context, c *client.Client, accounts decider.Decider[bankAccount, Withdraw, any], id string, cents int, patience time.Duration) (unknown int, err error) {
	first, giveUp := context.WithCancel(ctx)
	defer giveUp()
	decide := accounts.Decide
	accounts.Decide = func(a bankAccount, w Withdraw) ([]any, error) {
		time.AfterFunc(patience, giveUp)
		return decide(a, w)
	}
	for call := first; ; call = ctx {
		_, err = accounts.Execute(call, c, bankStream, id, Withdraw{cents})
		if event.CodeOf(err) == event.CodeOutcomeUnknown {
			unknown++
		} else if call == ctx || err == nil || errors.Is(err, errOverdrawn) {
			return unknown, err
		}
		if ctx.Err() != nil {
			return unknown, err
		}
	}
}

// The restore comes after a load has read the snapshot. The new history has other events at the same places.
func TestADeciderNeverAddsANewHistoryToAnOldSnapshot(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx := harness.Within(t, time.Minute)
	restorable := harness.NewRestorable(t)
	url := restorable.Cluster.URLs()[0]
	c := harness.Connect(t, url)
	fill := func(c *client.Client, cents int) decider.Decider[bankAccount, Withdraw, any] {
		accounts := openBank(t, ctx, c)
		depositInBank(t, ctx, c, 100, cents)
		_, err := accounts.Execute(ctx, c, bankStream, "", Withdraw{1})
		harness.Must(t, err)
		return accounts
	}
	accounts, calls := fill(c, 9), 0
	accounts.Initial = func() bankAccount {
		calls++
		if calls == 2 { // the load has read the snapshot
			harness.Must(t, restorable.Restore(ctx, new(strings.Builder)))
			fill(harness.Connect(t, url), 1)
		}
		return bankAccount{}
	}
	if a, err := accounts.Execute(ctx, c, bankStream, "", Withdraw{9}); err != nil || a.State.Balance != 90 {
		t.Errorf("got %+v, %v; want 90 cents", a, err)
	}
}

// withdrawers returns a function for each language. It withdraws one cent, and returns the balance and whether the id
// was a duplicate, or the code of an error.
func withdrawers(t *testing.T, sdk harness.TypeScriptSDK, ctx context.Context, url string) []func(id string) string {
	harness.SkipUnless(t, "Python 3.9 or later", "python3", "-c", "import ssl, sys; sys.exit(sys.version_info < (3, 9))")
	c := harness.Connect(t, url)
	accounts := openBank(t, ctx, c)
	run := func(program string, args ...string) string {
		cmd := sdk.Command(t, program, args...)
		cmd.Env = append(os.Environ(), "EDRI_URL="+url, "PYTHONPATH="+harness.PythonSDK(t)+":"+filepath.Join(harness.PythonSDK(t), "examples"))
		cmd.Stderr = t.Output()
		out, err := cmd.Output()
		harness.Must(t, err)
		return strings.ToLower(strings.TrimSpace(string(out)))
	}
	return []func(id string) string{
		func(id string) string {
			a, err := accounts.Execute(ctx, c, bankStream, id, Withdraw{1})
			if err != nil {
				return string(event.CodeOf(err))
			}
			return fmt.Sprint(a.State.Balance, a.Duplicate)
		},
		func(id string) string {
			return run("python3", "-B", "-c", `import sys, bank, edri
try:
    a = bank.accounts.execute(edri.Client(), "account/17", bank.Withdraw(1), id=sys.argv[1])
    print(a.state.balance, a.duplicate)
except edri.Error as error:
    print(error.code)`, id)
		},
		func(id string) string {
			return run("node", "--input-type=module", "-e", `import { Client } from "edri";
import { accounts } from "./dist/examples/bank.js";
const client = new Client({ defaults: "0.7" });
const done = accounts.execute(client, "account/17", { type: "Withdraw", cents: 1 }, { id: process.argv[1] });
console.log(await done.then((a) => a.state.balance + " " + a.duplicate, (error) => error.code));
await client.close();`, id)
		},
	}
}

// sharesAggregates lets each language save a snapshot, from which all three must load the state and the ids.
func sharesAggregates(t *testing.T, sdk harness.TypeScriptSDK) {
	ctx := harness.Within(t, 2*time.Minute)
	url := harness.Start(t, 1).URLs()[0]
	c, languages := harness.Connect(t, url), withdrawers(t, sdk, ctx, url)
	depositInBank(t, ctx, c, 1, 2)
	balance := 2
	for i, write := range languages {
		id := fmt.Sprint("é <", i, ">")
		write(id)
		depositInBank(t, ctx, c, 100, 1)
		write(id + " saves")
		balance += 98
		head, err := c.Stream(ctx, bankStream, client.ReadOptions{})
		harness.Must(t, err)
		harness.Must(t, c.PurgeStream(ctx, bankStream, head.Revision))
		for j, repeat := range languages {
			if got, want := repeat(id), fmt.Sprint(balance, true); got != want {
				t.Errorf("language %d repeats a command of language %d: got %q, want %q", j, i, got, want)
			}
		}
	}
}

// findsOldIDs repeats commands whose ids have left the snapshot, while retention rules delete events.
func findsOldIDs(t *testing.T, sdk harness.TypeScriptSDK) {
	ctx := harness.Within(t, 3*time.Minute)
	url := harness.Start(t, 1).URLs()[0]
	c, languages := harness.Connect(t, url), withdrawers(t, sdk, ctx, url)
	expect := func(language int, id, want string) {
		t.Helper()
		if got := languages[language](id); got != want {
			t.Errorf("language %d, command %q: got %q, want %q", language, id, got, want)
		}
	}
	expire := func(typ string) {
		_, err := c.Append(ctx, typ, 0, event.Event{Source: "/test", Type: typ})
		harness.Must(t, err)
		_, err = c.SetRetentionRule(ctx, client.RetentionRule{TypePrefix: typ, Age: time.Second})
		harness.Must(t, err)
		for isLeft := true; isLeft; {
			harness.Must(t, timing.Sleep(ctx, 50*time.Millisecond))
			isLeft = false
			for _, err := range c.Read(ctx, client.Query{Stream: typ}) {
				isLeft = err == nil
			}
		}
	}
	// The deposits push the ids of all withdrawals out of the next snapshot.
	deposit := func(prefix string) {
		e, err := bankDeposited.Event(bankDeposit{1})
		harness.Must(t, err)
		var ops []client.Op
		for i := range 1000 {
			e.Source, e.Extensions = "/test", map[string]event.Value{"commandid": event.String(fmt.Sprint(prefix, i))}
			ops = append(ops, client.AppendOp(bankStream, event.ExpectAny, e))
		}
		_, err = c.Commit(ctx, ops...)
		harness.Must(t, err)
	}
	depositInBank(t, ctx, c, 1, 3)
	for i := range languages {
		expect(i, fmt.Sprint("old ", i), fmt.Sprint(2-i, false))
	}
	deposit("a")
	expect(0, "", "999 false")
	expire("noise")
	for i := range languages {
		expect(i, fmt.Sprint("old ", (i+1)%3), fmt.Sprint(999-i, true))
		expect(i, fmt.Sprint("new ", i), fmt.Sprint(998-i, false))
	}

	deposit("b")
	accounts := openBank(t, ctx, c)
	accounts.Decide = func(bankAccount, Withdraw) ([]any, error) { return []any{bankDeposit{1}}, nil }
	_, err := accounts.Execute(ctx, c, bankStream, "", Withdraw{}) // the snapshot now includes all withdrawals
	harness.Must(t, err)
	expire(string(bankWithdrawn))
	for i := range languages {
		expect(i, "old 1", "compacted")
	}
	if a, err := accounts.Load(ctx, c, bankStream); err != nil || a.State.Balance != 1997 {
		t.Errorf("got %+v, %v; want 1997 cents", a, err)
	}
}
