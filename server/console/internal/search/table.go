package search

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/ui"
)

const (
	// The table drops the searches that were used longest ago. A search with groups needs up to 5 MiB, and
	// any other about 50 KiB.
	maxSearches        = 256
	maxGroupedSearches = 16
	// A search begins again searchLife after its last round. A quick one is kept only as long as a memo.
	searchLife = 10 * time.Minute
	quickTime  = sliceTime / 2
)

// Table keeps each search between its requests. The page's address has the query and the number of rounds, so
// another node, or this one after a restart, can repeat the search.
type Table struct {
	RoundTime time.Duration

	mu   sync.Mutex
	kept []*keptSearch // the last used first
}

// NewTable returns an empty table.
func NewTable() *Table { return &Table{RoundTime: roundTime} }

type keptSearch struct {
	key     string
	grouped bool
	used    time.Time // guarded by searches.mu

	mu      sync.Mutex
	search  *search // nil before the first request
	history historyVersion
	until   time.Time
}

// Clear forgets all searches.
func (t *Table) Clear() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.kept = nil
}

// get returns the entry of a key, which may be new.
func (t *Table) get(key string, grouped bool) *keptSearch {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := &keptSearch{key: key, grouped: grouped}
	if i := slices.IndexFunc(t.kept, func(k *keptSearch) bool { return k.key == key }); i >= 0 {
		k = t.kept[i]
		t.kept = slices.Delete(t.kept, i, i+1)
	}
	k.used = time.Now()
	t.kept = slices.Insert(t.kept[:min(len(t.kept), maxSearches-1)], 0, k)
	withGroups := 0
	t.kept = slices.DeleteFunc(t.kept, func(old *keptSearch) bool {
		if old.grouped {
			withGroups++
		}
		return old.grouped && withGroups > maxGroupedSearches || k.used.Sub(old.used) > searchLife
	})
	return k
}

// Spec says what a search looks for.
type Spec struct {
	Query client.Query
	Tally *Tally // nil: the search ends when it has a page of hits
	Lists bool   // it keeps rows
}

// Run goes on with the search of a name, or else begins it. Only users with the same rights share a search.
func (t *Table) Run(v *ui.Visit, name string, spec Spec, rounds uint64) (Result, error) {
	fresh := &search{query: spec.Query, tally: spec.Tally, lists: spec.Lists, roundTime: t.RoundTime}
	history, err := readHistoryVersion(v)
	if err != nil {
		return Result{}, err
	}
	k := t.get(fmt.Sprintf("%q %#v", name, v.User.Identity), fresh.tally != nil && fresh.tally.groups != nil)
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.history == history && time.Now().Before(k.until) && k.search.first != 0 {
		result, err := k.goOn(v, rounds)
		if event.CodeOf(err) != event.CodeCompacted {
			return result, err
		}
	}
	fresh.query.Epoch = history.epoch
	err = fresh.begin(v)
	if err == nil && k.search != nil && fresh.running(rounds) {
		err = fresh.runSlice(v) // an open page does not see a quick search begin again
	}
	if err != nil {
		return Result{}, err
	}
	k.search = fresh
	k.history = history
	k.prolong(rounds)
	return fresh.result(v, rounds), nil
}

// goOn returns compacted if the search has met deleted events, or would show one.
func (k *keptSearch) goOn(v *ui.Visit, rounds uint64) (Result, error) {
	s := k.search
	err := s.follow(v)
	if err == nil && s.running(rounds) {
		err = s.runSlice(v)
		k.prolong(rounds)
	}
	if err != nil {
		return Result{}, err
	}
	result := s.result(v, rounds)
	if time.Since(s.began) > ui.MemoFactor*quickTime {
		result.Began = s.began
	}
	shown := ui.RowsOf(result.Rows, func(r Row) event.Position { return r.Position })
	for _, g := range result.Chart.Groups {
		shown = append(shown, g.example)
	}
	return result, checkEventsExist(v, shown)
}

func (k *keptSearch) prolong(rounds uint64) {
	s, life := k.search, searchLife
	if s.spent < quickTime && (s.done() || rounds == 0) {
		life = ui.MemoFactor * s.spent
	}
	k.until = time.Now().Add(life)
}

// historyVersion changes with a restore, and with each purge and erasure that the user sees in the audit trail.
type historyVersion struct {
	epoch    event.Epoch
	deletion event.Position
}

func readHistoryVersion(v *ui.Visit) (historyVersion, error) {
	status, err := v.Client.Status(v.Ctx)
	if err != nil || !v.May(core.Read, core.Streams, event.AuditStream) {
		return historyVersion{epoch: status.Epoch}, err
	}
	e, _, err := v.OneEvent(client.Query{Stream: event.AuditStream, Types: client.TypesOf("edri.stream.purged", "edri.erasure"), Reverse: true})
	if event.CodeOf(err) == event.CodeDenied {
		err = nil
	}
	return historyVersion{status.Epoch, e.Position}, err
}

// checkEventsExist returns compacted if one of the events is deleted.
func checkEventsExist(v *ui.Visit, positions []event.Position) error {
	const atOnce = 8 // the cluster may be far away
	for some := range slices.Chunk(positions, atOnce) {
		errs := make([]error, len(some))
		var calls sync.WaitGroup
		for i, p := range some {
			calls.Go(func() {
				_, errs[i] = v.Client.Get(v.Ctx, p, client.ReadOptions{Consistency: client.AllowStale, MinPosition: p})
			})
		}
		calls.Wait()
		if err := cmp.Or(errs...); event.CodeOf(err) == event.CodeNotFound {
			return event.Errorf(event.CodeCompacted, "%s", event.AsError(err).Message)
		} else if err != nil {
			return err
		}
	}
	return nil
}
