package decider_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/decider"
	"github.com/edri-io/edri/event"
	_ "github.com/edri-io/edri/internal/base/uncached"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// counting is the decider of accounts, and counts the events that it applies.
func counting(read *int) *accountDecider {
	d := newAccounts()
	d.Evolve = func(a account, e any) account {
		*read++
		return account{a.Balance + e.(deposited).Cents}
	}
	return d
}

func TestUnchangedCodeLoadsFromItsSnapshotAfterARestart(t *testing.T) {
	if url := os.Getenv("DECIDER_NODE"); url != "" {
		b := &bank{T: t, ctx: t.Context(), url: url}
		var read int
		b.must(counting(&read).Execute(b.ctx, b.connect(client.Config{}), stream, "", deposit{1}))
		fmt.Printf("read %d\n", read-1)
		return
	}
	b := setup(t)
	b.fill("", 250)
	for _, want := range []string{"read 250\n", "read 1\n"} {
		program := exec.CommandContext(b.ctx, os.Args[0], "-test.run=^"+t.Name()+"$")
		program.Env = append(os.Environ(), "DECIDER_NODE="+b.url)
		if out, err := program.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
			t.Errorf("got %s, %v; want %s", out, err, want)
		}
	}
}

func TestTwoReleasesKeepTheirOwnSnapshots(t *testing.T) {
	b := setup(t)
	b.fill("", 250)
	var read int
	releases := map[int]*accountDecider{1: counting(&read), 2: newAccounts()}
	releases[2].Evolve = func(a account, e any) account {
		read++
		return account{a.Balance + 2*e.(deposited).Cents}
	}
	for round, wantRead := range []int{251, 252, 3, 3, 5, 5} {
		factor := 1 + round%2
		read = 0
		a, err := releases[factor].Execute(b.ctx, b.c, stream, "", deposit{1})
		if err != nil || a.State.Balance != factor*(251+round) || read != wantRead {
			t.Errorf("round %d: got %+v, %v after %d events", round, a, err, read)
		}
	}
}

// The snapshot has the form of release 0.7.0, and a wrong balance.
func TestASnapshotOfOtherCodeIsUsedOnlyIfItsEventsAreGone(t *testing.T) {
	b := setup(t)
	b.fill("", 100)
	b.execute("", deposit{1})
	key, err := b.c.ReadKey(b.ctx, "accounts", stream)
	b.must(key, err)
	var old map[string]any
	b.must(nil, json.Unmarshal(key.Value, &old))
	delete(old, "code")
	old["state"] = account{7}
	value, err := json.Marshal(old)
	b.must(value, err)
	putOld := func() { b.must(b.c.Bucket("accounts").Put(b.ctx, stream, value, client.PutOptions{})) }

	putOld()
	b.has(101, 101)
	b.purge(50)
	b.has(101, 101) // the load has stored its own snapshot
	putOld()
	b.has(8, 101)
	b.execute("", deposit{1})
	b.accounts.Initial = func() account { return account{1} } // it no longer fits
	b.refuses(event.CodeCompacted, "", deposit{1})
	if key, err := b.c.ReadKey(b.ctx, "accounts", stream); err != nil || string(key.Value) != string(value) {
		t.Errorf("got the snapshot %s, %v", key.Value, err)
	}
}

func TestASnapshotThatCannotBeStoredNeverBlocksACommand(t *testing.T) {
	b := setup(t)
	b.fill("", 100)
	revision := event.Revision(100)
	works := func(why string, c *client.Client) {
		t.Helper()
		var effects managers.Effects
		_, prepared := b.accounts.Prepare(b.ctx, c, &effects, stream, "", deposit{1})
		a, err := b.accounts.Execute(b.ctx, c, stream, "", deposit{1})
		revision++
		if prepared != nil || effects.Len() != 1 || err != nil || a.Revision != revision {
			t.Errorf("%s: got %v, and %+v, %v", why, prepared, a, err)
		}
	}
	b.accounts.Snapshots = "small"
	b.must(b.c.CreateBucket(b.ctx, "small", client.BucketConfig{MaxValueBytes: 10}))
	works("too large", b.c)

	b.accounts.Snapshots = "missing"
	logIn := func(name string, grants ...client.Grant) *client.Client {
		token, err := b.c.CreateToken(b.ctx, name, time.Time{})
		b.must(token, err)
		grants = append(grants, client.Grant{May: []string{"read", "append"}, Names: map[string][]string{"streams": {stream}, "sources": {"*"}}})
		b.must(nil, b.c.SetRole(b.ctx, client.Role{Name: name, Grants: grants}))
		b.must(nil, b.c.BindRole(b.ctx, "token/"+name, name))
		return b.connect(client.Config{Token: func(context.Context) (string, error) { return token, nil }})
	}
	blind := logIn("blind")
	viewer := logIn("viewer", client.Grant{May: []string{"read"}, Names: map[string][]string{"keys": {"*"}}})
	owner := logIn("owner")
	b.must(nil, b.c.BindRole(b.ctx, "token/owner", "admin"))
	b.must(nil, owner.UnbindRole(b.ctx, "anonymous", "admin"))
	works("no right to read", blind)
	works("no right to write", viewer)
	works("no bucket", owner)
	b.must(owner.ReadKey(b.ctx, "missing", stream))
}

// A snapshot that came after the purge would bring the erased state back.
func TestAnErasureDuringACommandLeavesNoSnapshot(t *testing.T) {
	for name, fills := range map[string]int{"first": 1, "later": 2} {
		t.Run(name, func(t *testing.T) {
			b := setup(t)
			b.must(b.c.CreateBucket(b.ctx, "accounts", client.BucketConfig{}))
			b.fill("a", 100)
			if fills > 1 {
				b.execute("", deposit{1})
				b.fill("b", 100)
			}
			b.beforeDecision(func() {
				b.purge(b.revisionOf(stream) + 1)
				_, _ = b.c.Bucket("accounts").Delete(b.ctx, stream, client.DeleteOptions{}) // there may be no key
			})
			b.execute("", deposit{1})
			if key, err := b.c.ReadKey(b.ctx, "accounts", stream); event.CodeOf(err) != event.CodeNotFound {
				t.Errorf("got the snapshot %s, %v", key.Value, err)
			}
		})
	}
}

func TestACorrectionBeginsAtTheSnapshotThatStandsForDeletedEvents(t *testing.T) {
	b := setup(t)
	b.fill("a", 100)
	b.execute("", deposit{1})
	b.purge(101)
	b.accounts.Evolve = func(a account, e any) account { return account{a.Balance + 2*e.(deposited).Cents} }
	for round := range 3 {
		b.fill(fmt.Sprint(round, "/"), 600)
		b.execute("", deposit{1})
	}
	b.accounts = counting(new(int))
	b.has(1904, 1904)
}

func TestAStateThatItsTagsWouldChangeGetsNoSnapshot(t *testing.T) {
	type tagged struct {
		Counts map[string]int `json:",omitempty"`
		Sum    int            `json:"-"`
	}
	for want, state := range map[string]tagged{"omitzero": {Counts: map[string]int{}}, "field Sum": {Sum: 1}, "<nil>": {Counts: map[string]int{"a": 1}}} {
		d := decider.Decider[[]*tagged, int, int]{
			Events: []schema.Type{schema.Notification[int]("added")}, Snapshots: "sums",
			Evolve: func([]*tagged, int) []*tagged { return []*tagged{&state} },
			Decide: func(_ []*tagged, n int) ([]int, error) { return []int{n}, nil },
		}
		if _, err := d.Given().When(1); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

type (
	tally struct{ Sum int }
	// ledger has each tally in its list, and the newest of each kind also in its index.
	ledger struct {
		List  []*tally
		Index map[int]*tally
	}
	// renamedLedger has the JSON of an empty ledger, but its tallies have another field.
	renamedLedger struct {
		List  []*struct{ Total int }
		Index map[int]*struct{ Total int }
	}
)

func addUp(l ledger, n int) ledger {
	if l.Index[n%3] == nil || n > 90 {
		l.Index[n%3] = new(tally)
		l.List = append(l.List, l.Index[n%3])
	}
	l.Index[n%3].Sum += n
	return l
}

func addTwice(l ledger, n int) ledger { return addUp(addUp(l, n), n%90) }

func addRenamed(l renamedLedger, n int) renamedLedger {
	l.List = append(l.List, &struct{ Total int }{n})
	return l
}

// release executes a command. It returns the state, and that of a plain fold over the stream.
type release func(b *bank, name, bucket string, command []int, isPrepared bool) (got, want any)

func newRelease[S any](initial func() S, evolve func(S, int) S, decideChanges bool) release {
	return func(b *bank, name, bucket string, command []int, isPrepared bool) (got, want any) {
		d := decider.Decider[S, []int, int]{
			Events: []schema.Type{schema.Notification[int]("added")}, Initial: initial, Evolve: evolve, Snapshots: bucket,
			Decide: func(state S, command []int) ([]int, error) {
				if decideChanges {
					evolve(state, 1)
				}
				return command, nil
			},
		}
		if isPrepared {
			b.must(d.Prepare(b.ctx, b.c, new(managers.Effects), name, "", command)) // as an attempt that then fails
		}
		a, err := d.Execute(b.ctx, b.c, name, "", command)
		b.must(a, err)
		folded := initial()
		for e, err := range b.c.Read(b.ctx, client.Query{Stream: name}) {
			var n int
			b.must(nil, err)
			b.must(nil, json.Unmarshal(e.Data, &n))
			folded = evolve(folded, n)
		}
		return a.State, folded
	}
}

func TestEachResultEqualsAPlainFold(t *testing.T) {
	b := setup(t)
	newLedger := func() ledger { return ledger{Index: map[int]*tally{}} }
	newRenamed := func() renamedLedger { return renamedLedger{Index: map[int]*struct{ Total int }{}} }
	var releases []release
	for _, changes := range []bool{false, true} {
		releases = append(releases, newRelease(newLedger, addUp, changes), newRelease(newLedger, addTwice, changes), newRelease(newRenamed, addRenamed, changes))
	}
	for seed := range uint64(8) {
		random := rand.New(rand.NewPCG(seed, 0))
		running := releases[0]
		for round := range 15 {
			if random.IntN(3) == 0 {
				running = releases[random.IntN(len(releases))]
			}
			command := make([]int, random.IntN(70))
			for i := range command {
				command[i] = random.IntN(100)
			}
			bucket := []string{"ledgers", "ledgers", "ledgers", ""}[random.IntN(4)]
			if got, want := running(b, fmt.Sprint("ledger/", seed), bucket, command, random.IntN(3) == 0); !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d, round %d: the state differs from the fold", seed, round)
			}
		}
		b.must(b.c.ReadKey(b.ctx, "ledgers", fmt.Sprint("ledger/", seed)))
	}
}
