package workflows_test

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// ledger is a bank that drops repeated keys.
type ledger struct {
	mu    sync.Mutex
	keys  map[string]bool
	books map[string]int
}

func newLedger() *ledger { return &ledger{keys: map[string]bool{}, books: map[string]int{}} }

// book books an amount, unless its key is known. An empty key never is.
func (l *ledger) book(key, what string, amount int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if key == "" || !l.keys[key] {
		l.keys[key] = true
		l.books[what] += amount
	}
}

func (l *ledger) read() map[string]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.books)
}

// job is a random program: branches that run side by side.
type job struct {
	Branches [][]*deed
	// Join is what a failed branch does: "end" the run, "wait" for the others, or "cancel" them and wait.
	Join string
}

// deed is one action of a branch.
type deed struct {
	Kind, Name string
	Takes      time.Duration
	Flaky      bool
	Child      *job
	OnClose    workflows.ClosePolicy
}

// mendedAfter is when the flaky step can succeed.
const mendedAfter = 100 * time.Hour

type jobMaker struct {
	*rand.Rand
	deeds []*deed
}

func oneOf[T any](m *jobMaker, of ...T) T { return of[m.IntN(len(of))] }

func (m *jobMaker) deed(kind string) *deed {
	d := &deed{Kind: kind, Name: fmt.Sprint(kind, len(m.deeds)), Takes: time.Duration(1+m.IntN(5)) * time.Minute}
	m.deeds = append(m.deeds, d)
	return d
}

// job makes a program. Only deeds that begin with the root look at the clock, since the others may begin
// later in a run that has failed for a while.
func (m *jobMaker) job(depth int, withRoot bool) *job {
	j := &job{Join: oneOf(m, "end", "end", "wait", "cancel")}
	for range 1 + m.IntN(3) {
		var branch []*deed
		for i := range 1 + m.IntN(3) {
			kinds := []string{"charge", "charge", "wire", "sleep", "request", "spawn", "note", "trip"}
			if i == 0 && withRoot {
				kinds = append(kinds, "await", "await", "await")
			}
			if i == 0 && withRoot && depth == 0 && j.Join != "wait" {
				kinds = append(kinds, "alarm", "alarm")
			}
			if depth < 2 {
				kinds = append(kinds, "child", "child", "child")
			}
			d := m.deed(oneOf(m, kinds...))
			switch d.Kind {
			case "child":
				d.Child, d.OnClose = m.job(depth+1, withRoot && i == 0), oneOf(m, workflows.CloseTerminate, workflows.CloseAbandon)
			case "trip":
				d.Child = &job{Branches: [][]*deed{{m.deed("book"), m.deed("sleep"), m.deed("book")}}}
				d.OnClose = oneOf(m, workflows.CloseTerminate, workflows.CloseCancel, workflows.CloseAbandon)
			case "spawn":
				d.Child = &job{Branches: [][]*deed{{m.deed("fee")}}}
			case "await":
				d.Takes = oneOf(m, 10*time.Hour, 50*time.Hour) // its event comes after 30 hours
			}
			branch = append(branch, d)
			if d.Kind == "alarm" { // it rings after the retry
				break
			}
		}
		j.Branches = append(j.Branches, branch)
	}
	return j
}

// jobRunner runs programs. Its flaky step fails if fails is set, and else takes until it is mended.
type jobRunner struct {
	*ledger
	fails bool
	began time.Time
}

func (r *jobRunner) run(ctx workflows.Context, j *job) (string, error) {
	inner, cancel := workflows.WithCancel(ctx)
	results, ended := make([]string, len(j.Branches)), 0
	var failure error
	for i, branch := range j.Branches {
		workflows.Go(inner, func(ctx workflows.Context) (none struct{}, err error) {
			for n := 0; n < len(branch) && err == nil; n++ {
				var result string
				result, err = r.do(ctx, branch[n])
				results[i] += result + ";"
			}
			if err != nil && failure == nil {
				failure = err
				if j.Join == "cancel" {
					cancel()
				}
			}
			ended++
			return none, nil
		})
	}
	_ = workflows.Await(workflows.WithoutCancel(ctx), func() bool { return ended == len(results) || failure != nil && j.Join == "end" })
	return fmt.Sprint(results), failure
}

func (r *jobRunner) do(ctx workflows.Context, d *deed) (string, error) {
	switch d.Kind {
	case "sleep":
		return "", workflows.Sleep(ctx, d.Takes)
	case "alarm":
		err := workflows.Sleep(ctx, 150*time.Hour)
		return workflows.Now(ctx).Sub(r.began).Round(time.Hour).String(), err
	case "await":
		limited, cancel := workflows.WithTimeout(ctx, d.Takes)
		defer cancel()
		_, err := workflows.NextEvent(limited, workflows.Match{Type: "paid"}).Get(limited)
		return fmt.Sprint(err == nil), ctx.Err()
	case "note":
		workflows.Upsert(ctx, map[string]any{"note": d.Name})
		return "", nil
	case "request":
		return workflows.NewRequest[string, string]("quote", workflows.RequestOptions{Timeout: time.Hour}).Do(ctx, d.Name)
	case "spawn":
		_, err := workflows.SpawnNamed(ctx, "job", d.Child, workflows.StartOptions{})
		return "", err
	case "child", "trip":
		return workflows.StartChildNamed[string](ctx, "job", d.Child, workflows.ChildOptions{OnClose: d.OnClose, Reuse: workflows.ReuseNever}).Get(ctx)
	case "wire":
		return workflows.NewStep(d.Name, r.step, atMostOnce).Do(ctx, d)
	}
	result, err := workflows.NewStep(d.Kind, r.step, twice).Do(ctx, d)
	if d.Kind == "book" && err == nil {
		workflows.Compensate(ctx, func(ctx workflows.Context) error {
			_, err := workflows.NewStep("refund", r.step).Do(ctx, &deed{Kind: "refund", Name: d.Name, Takes: d.Takes})
			return err
		})
	}
	return result, err
}

var atMostOnce = workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}}

func (r *jobRunner) step(ctx context.Context, d *deed) (string, error) {
	key, amount := workflows.EffectID(ctx), 1
	broken := d.Flaky && time.Since(r.began) < mendedAfter
	switch {
	case d.Kind == "wire":
		key = ""
	case d.Kind == "refund":
		amount = -1
	}
	if !(broken && r.fails && d.Kind == "book") { // a broken charge is booked, and its answer is lost
		r.book(key, d.Name, amount)
	}
	if d.Kind == "book" || d.Takes%(2*time.Minute) == 0 {
		ctx = context.WithoutCancel(ctx)
	}
	select {
	case <-time.After(d.Takes):
	case <-ctx.Done():
		return "", ctx.Err()
	}
	if broken && r.fails {
		return "", workflows.NewError("down", "the bank does not answer", nil)
	}
	if broken {
		time.Sleep(mendedAfter - time.Since(r.began))
	}
	return d.Name, nil
}

// playJob runs the program of a seed to its end.
func playJob(t *testing.T, seed uint64, fails bool) (result string, books map[string]int) {
	m := &jobMaker{Rand: rand.New(rand.NewPCG(seed, 0))}
	j := m.job(0, true)
	j.Branches = append(j.Branches, []*deed{m.deed("charge")})
	for flaky := false; !flaky; {
		d := oneOf(m, m.deeds...)
		flaky = d.Kind == "charge" || d.Kind == "book"
		d.Flaky = flaky
	}
	synctest.Test(t, func(t *testing.T) {
		r := &jobRunner{ledger: newLedger(), fails: fails, began: time.Now()}
		options := workflows.Options{Attributes: map[string]workflows.AttributeType{"note": "string"}, RetentionAge: 1000 * time.Hour}
		w := &world{T: t, Cluster: workflowstest.NewCluster(), flows: []workflows.Defined{workflows.Define("job", 1, r.run, options)}}
		w.cfg.Logger = slog.New(slog.DiscardHandler)
		w.Handle("quote", func(request event.Event) (any, error) {
			r.book("", string(request.Data), 1) // without a key: an answered request must not come again
			time.Sleep(3 * time.Minute)
			return string(request.Data), nil
		})
		w.work()
		defer func() { w.stop() }()
		w.start("job", "r", j)
		time.Sleep(30 * time.Hour)
		w.Append("payments", event.Event{Type: "paid", Source: "/shop"})
		time.Sleep(mendedAfter - time.Since(r.began))
		if fails {
			retryJob(w, m.deeds, r.read())
		}
		time.Sleep(20 * time.Hour)
		w.crash() // so that the retry is replayed
		failIfBlocked(w)
		result = completed[string](w, "r")
		time.Sleep(time.Hour)
		books = r.read()
	})
	return result, books
}

// failIfBlocked shows the history of a run that its code has paused.
func failIfBlocked(w *world) {
	numbers, _ := w.Runs()
	for _, number := range numbers {
		history := w.Recorded(number)
		if history[len(history)-1].Type != workflows.HistoryPrefix+workflows.KindPaused {
			continue
		}
		for _, e := range history {
			w.Logf("%d %s %.160s", e.Revision, e.Type, e.Data)
		}
		w.FailNow()
	}
}

// retryJob is the person who looks into the books before a retry.
func retryJob(w *world, deeds []*deed, books map[string]int) {
	var repeat []string
	results := map[string]string{}
	for _, d := range deeds {
		switch {
		case d.Kind != "wire":
		case books[d.Name] > 0:
			results[d.Name] = `"` + d.Name + `"`
		default:
			repeat = append(repeat, d.Name)
		}
	}
	if err := w.RetryFailed("r", repeat, results); err != nil {
		w.Fatalf("retry: %v\n%v", err, w.kinds("r"))
	}
}

func TestARetriedRunEndsLikeOneWithASlowStep(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	first, end := uint64(450), uint64(550)
	if os.Getenv("EDRI_SOAK") != "" {
		first, end = 0, 3000
	}
	for seed := first; seed < end; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			want, wantBooks := playJob(t, seed, false)
			got, books := playJob(t, seed, true)
			if got != want {
				t.Errorf("result\n%s\nwant\n%s", got, want)
			}
			if !maps.Equal(books, wantBooks) {
				t.Errorf("books\n%v\nwant\n%v", books, wantBooks)
			}
		})
	}
}
