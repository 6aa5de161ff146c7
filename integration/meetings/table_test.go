package meetings

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/feature"
)

var (
	seed      = flag.Uint64("meetings.seed", 1, "seed of TestSequences")
	sequences = flag.Int("meetings.sequences", 20, "sequences for each row in TestSequences")
	patience  = flag.Duration("meetings.patience", 3*time.Minute, "time for one cell or sequence")
)

func TestMain(m *testing.M) {
	check(flag.Set("test.parallel", "8")) // cells mostly wait
	flag.Parse()
	scratch = must(os.MkdirTemp("", "meetings"))
	defer os.RemoveAll(scratch)
	m.Run()
}

func TestTable(t *testing.T) {
	short := slow.Shortened(t)
	for _, r := range rows() {
		if short && r.name != "deliveries" {
			continue
		}
		for _, c := range append(slices.Clone(columns), upgrade) {
			t.Run(r.name+"/"+c.name, func(t *testing.T) {
				if why := r.senseless[c.name]; why != "" {
					t.Skip("nothing to check: " + why)
				}
				meet(t, r, c)
			})
		}
	}
}

func TestSequences(t *testing.T) {
	if os.Getenv("EDRI_SOAK") == "" {
		t.Skip("takes many minutes: run make soak, or set EDRI_SOAK=1")
	}
	random := rand.New(rand.NewPCG(*seed, 0))
	for _, r := range rows() {
		possible := slices.DeleteFunc(slices.Clone(columns), func(c column) bool { return r.senseless[c.name] != "" })
		draw := func() column { return possible[random.IntN(len(possible))] }
		for range *sequences {
			first, second, third := draw(), draw(), draw()
			if random.IntN(4) == 0 {
				first = upgrade
			}
			t.Run(fmt.Sprintf("%s/%s,%s,%s", r.name, first.name, second.name, third.name), func(t *testing.T) { meet(t, r, first, second, third) })
		}
	}
}

// world is one cell or sequence: a bank, a clock, and sites with one row's program.
type world struct {
	*testing.T
	ctx          context.Context
	row          row
	bank         *bank
	pieces       []*piece
	sites        int
	archived     bool // each node has an archive
	search       openSearch
	headquarters *node        // to which the sites link, or nil
	ahead        atomic.Int64 // of the real time
}

// meet takes a row through columns, and lets the bank judge.
func meet(t *testing.T, r row, sequence ...column) {
	t.Parallel()
	defer func() {
		if failure := recover(); failure != nil {
			t.Errorf("%v\n%s", failure, debug.Stack())
		}
	}()
	if r.prepare != nil {
		r.prepare(t)
	}
	ctx, cancel := context.WithTimeout(t.Context(), *patience)
	defer cancel()
	w := &world{T: t, ctx: ctx, row: r, bank: newBank(t)}
	w.archived = slices.ContainsFunc(sequence, func(c column) bool { return c.name == restoreToATime })
	level := uint32(feature.Newest)
	if sequence[0].name == upgrade.name {
		level = feature.Floor
	}
	s := w.newSite(level)
	defer s.showIfFailed()
	s.work("first")
	for _, c := range sequence {
		c.happen(s)
	}
	w.bank.judge(t, w.pieces)
}

func (s *site) showIfFailed() {
	if !s.Failed() {
		return
	}
	ctx, cancel := context.WithTimeout(s.Context(), 10*time.Second)
	defer cancel()
	status, _ := s.Status(ctx)
	s.Logf("alarms: %q", status.Alarms)
	if info, err := s.Subscription(ctx, billing, client.Linearizable); err == nil {
		s.Logf("subscription: %s", must(json.Marshal(info)))
	}
	links, _, _ := s.Links(ctx)
	for _, l := range links {
		s.Logf("link %s is %v: %s", l.Name, l.State, l.Reason)
	}
	for e := range s.Read(ctx, client.Query{Reverse: true, Limit: 25}) {
		s.Logf("%d %s %s %.200s", e.Position, e.Stream, e.Type, e.Data)
	}
}

func (w *world) now() time.Time { return time.Now().Add(time.Duration(w.ahead.Load())) }

// await polls until done. It gives up a second before the world's calls would fail.
func (w *world) await(what string, done func() bool) {
	w.Helper()
	deadline, _ := w.ctx.Deadline()
	for pause := 5 * time.Millisecond; !done(); pause = min(2*pause, 100*time.Millisecond) {
		if time.Until(deadline) < time.Second {
			w.Fatalf("waited in vain for %s", what)
		}
		<-time.After(pause)
	}
}

// check and must fail the cell, by a panic that meet catches.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
