package recipes

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/edri-io/edri/client"
)

// items joins JSON arrays.
func items[T any](t *testing.T, bodies ...string) []T {
	var all []T
	for _, body := range bodies {
		var batch []T
		must(t, json.Unmarshal([]byte(body), &batch))
		all = append(all, batch...)
	}
	return all
}

func losesNoEdit(t *testing.T, r *Recipe) {
	r.TypeAll()
	equal(t, "index", r.Service.Applied("/index/readme"), []string{`["Hello"]`})

	// 150 edits arrive after the run has taken its batch.
	r.Service.Hold(func(_, body string) bool { return body == `["0"]` })
	r.Run("python3 edit.py notes 0")
	r.Await("the first batch is being sent", func() bool { return r.Service.Held() > 0 })
	r.Service.Hold(nil)
	r.Run("python3 edit.py notes {1..150}")
	r.Crash("worker")
	r.Await("the last edit is indexed", func() bool { return slices.Contains(r.Service.Applied("/index/notes"), `["150"]`) })
	equal(t, "audit", items[string](t, r.Service.Applied("/audit/notes")...), strings.Fields(r.Run("echo {0..150}")))
	equal(t, "index", items[string](t, r.Service.Applied("/index/notes")...), []string{"0", "100", "150"})
}

// Three customers try to book every seat. The entity's state must agree with the answers that they got.
func sellsEachSeatOnce(t *testing.T, r *Recipe) {
	const seats = 110
	r.TypeAll()
	c, err := client.New(client.Config{Servers: []string{r.Node}})
	must(t, err)
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()

	var customers sync.WaitGroup
	var answers atomic.Int32
	var sold sync.Map
	for _, customer := range []string{"ann", "bob", "eve"} {
		customers.Go(func() {
			for seat := range seats {
				booking := fmt.Appendf(nil, `{"seat": "%d", "customer": %q}`, seat, customer)
				answer, err := c.UpdateRun(ctx, client.RunID{ID: "friday"}, customer+strconv.Itoa(seat), "book", booking)
				if err != nil {
					t.Error(err)
					return
				}
				if string(answer) == "true" {
					if other, twice := sold.Swap(seat, customer); twice {
						t.Errorf("seat %d was sold to %s and to %s", seat, other, customer)
					}
				}
				if answers.Add(1) == 150 {
					r.Crash("worker")
				}
			}
		})
	}
	customers.Wait()

	want := map[string]any{"A1": "ann"}
	for seat := range seats {
		want[strconv.Itoa(seat)], _ = sold.Load(seat)
	}
	var got map[string]any
	must(t, json.Unmarshal([]byte(r.Run("edri workflow query friday seats")), &got))
	equal(t, "seats", got, want)
	equal(t, "runs", r.Run("edri workflow ls | grep -c friday"), "4")
}

func coversEachItem(t *testing.T, r *Recipe) {
	const window = 8
	// One batch hangs. The window must slide past it, until seven later batches hang too.
	r.Service.Hold(func(_, body string) bool {
		first := items[int](t, body)[0]
		return first == 30_000 || first >= 40_000
	})
	r.TypeUntil("workflow wait")
	r.Await("the window is full", func() bool { return r.Service.Held() >= window })
	r.Service.Hold(nil)
	r.Crash("worker")
	r.TypeAll()

	equal(t, "batches at a time", r.Service.Held(), window)
	equal(t, "repeated batches", r.Service.Repeats(), window)
	ids := items[int](t, r.Service.Applied("/items")...)
	equal(t, "items", len(ids), 100_000)
	slices.Sort(ids)
	for want, id := range ids {
		if id != want {
			t.Fatalf("got item %d, want %d", id, want)
		}
	}
}

// The deploy comes in the middle of the third charge. That month ends in version 1, and the next has a receipt.
func chargesEachMonthOnce(t *testing.T, r *Recipe) {
	hold := func(month string) {
		r.Service.Hold(func(path, body string) bool { return path == "/charges/ann" && body == month })
	}
	hold("3")
	r.Service.HoldRepeats(true) // the deploy may take longer than the step waits for its answer
	r.TypeUntil("workflow check")
	r.Await("the third charge is being sent", func() bool { return r.Service.Held() == 1 })
	r.TypeUntil("release2.py &")
	r.Service.HoldRepeats(false)
	hold("5")
	r.TypeAll()
	r.Await("the fifth charge is being sent", func() bool { return r.Service.Held() == 2 })

	equal(t, "charges", r.Service.Applied("/charges/ann"), []string{"1", "2", "3", "4", "5"})
	equal(t, "receipts", r.Service.Applied("/receipts/ann"), []string{"4"})
	equal(t, "notices about versions", r.Run("edri workflow versions 2>&1 >/dev/null"), "")
	r.Run("edri workflow cancel ann")
}
