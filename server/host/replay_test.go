package host_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

const roundTrip = 2 * time.Millisecond

// replays has a run replayed for a query, and returns the answer, the round trips and the copies.
func (h *harness) replays(id string, code func(*flow)) (answer string, trips, copies int) {
	h.t.Helper()
	s := h.connect(script{code: code, delay: roundTrip})
	defer s.cut()
	began := time.Now()
	got, err := h.Query(h.t.Context(), id, "q", nil)
	h.must(err)
	return string(got), int(time.Since(began) / roundTrip), s.copies()
}

func TestAReplayDoesNotWaitForEachTurn(t *testing.T) {
	slow.Test(t)
	inMemory(t, func(t *testing.T, h *harness) {
		code := func(f *flow) {
			for i := range 4500 { // more than go ahead at a time
				f.state = f.get(f.begin(`"op":"step","name":"s","value":%d`, i))
			}
			f.returns("0")
		}
		s := h.connect(script{code: code, step: echo})
		h.start("r", "")
		h.returns("r", "0")
		s.cut()
		answer, trips, copies := h.replays("r", code)
		if answer != "4499" || trips > 5 || copies != 1 {
			t.Errorf("got %s after %d round trips and %d copies", answer, trips, copies)
		}
	})
}

func TestAllKindsOfTurnsAreGuessed(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		code := func(f *flow) {
			if f.input == "1" {
				f.returns("1")
				return
			}
			var seen []string
			see := func(value string) {
				f.command(`"op":"clock"`)
				seen = append(seen, fmt.Sprintf("%.20s %d %d", value, f.Now, f.Events))
			}
			for i := range 2 {
				f.command(`"op":"version","name":"c%d","is":1,"max":1`, i)
				see(f.get(f.begin(`"op":"step","name":"flaky","retry":{"attempts":2}`)))
				see(f.get(f.begin(`"op":"step","name":"once","retry":{"attempts":1}`)))
				unused := f.begin(`"op":"timer","ms":1e8`)
				see(f.get(f.begin(`"op":"timer","ms":100`)))
				f.command(`"op":"cancel","seq":%d`, unused)
				see(f.get(f.begin(`"op":"request","name":"ask"`)))
				see(f.get(f.begin(`"op":"request","name":"nobody","timeoutMs":10,"retry":{"attempts":2}`)))
				see(f.get(f.begin(`"op":"child","name":"w","value":1`)))
				see(f.get(f.begin(`"op":"event","name":"e"`)))
				see(f.receive("s"))
			}
			f.until(func() bool { return f.cancel != nil })
			see(f.get(f.begin(`"op":"timer","ms":1`)))
			state, _ := json.Marshal(seen)
			f.state = string(state)
			f.returns("%s", state)
		}
		asked := 0
		h.Handle("ask", func(event.Event) (any, error) {
			if asked++; asked == 1 {
				return nil, errors.New("busy")
			}
			return 5, nil
		})
		s := h.connect(script{code: code, step: func(b body) string {
			if b.Name == "flaky" && b.Attempt == 1 {
				return `"error":{"type":"down"}`
			}
			return `"value":1`
		}})
		h.start("r", "")
		for i := range 2 {
			time.Sleep(time.Minute)
			h.Append("events", event.Event{ID: fmt.Sprint(i), Source: "/test", Type: "e"})
			_, err := h.Update(t.Context(), "r", "u", i)
			h.must(err)
			_, err = h.Update(t.Context(), "r", "u", "bad")
			contains(t, fmt.Sprint(err), "bad: update u")
			h.signal("r", "s", "3")
		}
		h.must(h.Cancel("r", "enough"))
		want := string(h.outcome("r").Result)
		s.cut()
		if answer, trips, copies := h.replays("r", code); answer != want || trips > 3 || copies != 1 {
			t.Errorf("got %s after %d round trips and %d copies, want %s", answer, trips, copies, want)
		}
	})
}

func TestAWrongGuessCostsOnlyTime(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		code := func(f *flow) {
			var seen []string
			for i := range 20 {
				if i == 15 { // no history shows this turn
					seen = append(seen, f.get(f.begin(`"op":"step"`)))
				}
				seen = append(seen, f.get(f.begin(`"op":"step","name":"s","value":%d`, i)))
			}
			f.state = "[" + strings.Join(seen, ",") + "]"
			f.returns("%s", f.state)
		}
		s := h.connect(script{code: code, step: echo})
		h.start("r", "")
		want := string(h.outcome("r").Result)
		s.cut()
		if answer, trips, copies := h.replays("r", code); answer != want || trips > 10 || copies != 2 {
			t.Errorf("got %s after %d round trips and %d copies, want %s", answer, trips, copies, want)
		}
	})
}

func TestALargeHistoryIsReplayedInParts(t *testing.T) {
	slow.Test(t)
	inMemory(t, func(t *testing.T, h *harness) {
		code := func(f *flow) {
			bytes := 0
			for range 36 {
				bytes += len(f.get(f.begin(`"op":"step","name":"s"`)))
			}
			f.state = fmt.Sprint(bytes)
			f.returns("0")
		}
		result := `"value":"` + strings.Repeat("x", 999_998) + `"`
		s := h.connect(script{code: code, step: func(body) string { return result }})
		h.start("r", "")
		h.returns("r", "0")
		s.cut()
		answer, _, copies := h.replays("r", code)
		equal(t, fmt.Sprint(answer, " ", copies), "36000000 1")
	})
}

func TestAVersionFollowsTheHistory(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		code := func(changed bool) func(*flow) {
			return func(f *flow) {
				is, marked := f.Marks["c"]
				if changed {
					if !marked && !f.Replay {
						is = 1
					}
					f.command(`"op":"version","name":"c","is":%d,"min":0,"max":1`, is)
				}
				f.get(f.begin(`"op":"step","name":"s%d"`, is))
				f.receive("end")
				f.returns("%d", is)
			}
		}
		for i, id := range []string{"old", "new"} {
			s := h.connect(script{code: code(i == 1), step: echo})
			h.start(id, "")
			synctest.Wait()
			s.cut()
		}
		h.connect(script{code: code(true)})
		for want, id := range []string{"old", "new"} {
			h.signal(id, "end", "0")
			h.returns(id, fmt.Sprint(want))
		}
	})
}

func TestADivergenceNamesTheLine(t *testing.T) {
	for command, want := range map[string]string{
		`"op":"step","name":"b"`: `"asked":"step 2 \"b\" at app.go:%d"`,
		`"op":"timer","ms":1`:    `"asked":"timer.set 2 at app.go:%d"`,
	} {
		t.Run(command, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				_, _, line, _ := runtime.Caller(0)
				code := func(second string) func(*flow) {
					return func(f *flow) {
						f.get(f.begin(`"op":"step","name":"a"`))
						f.get(f.begin("%s", second))
						f.receive("end")
					}
				}
				s := h.connect(script{code: code(`"op":"step","name":"a"`), step: echo})
				h.start("r", "")
				synctest.Wait()
				s.cut()
				s = h.connect(script{code: code(command), step: echo})
				h.signal("r", "end", "0")
				contains(t, h.paused(), "divergence", fmt.Sprintf(want, line+4))
				contains(t, s.next("log").line, "run is blocked", fmt.Sprint("app.go:", line+4))
			})
		})
	}
}

// Results that come together are one turn. A replay must group them alike, or races end differently.
func TestAReplayGivesTheResultsInTheSameTurns(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		const steps = 60
		code := func(f *flow) {
			for range steps {
				f.begin(`"op":"step","name":"s"`)
			}
			var order []string
			for len(order) < steps {
				f.until(func() bool { return len(f.done) > 0 })
				for seq := range f.done { // there is one
					order = append(order, fmt.Sprintf(`"%d %s in %d of %d"`, seq, f.get(seq), f.Events, len(f.News)))
				}
			}
			f.state = "[" + strings.Join(order, ",") + "]"
			f.returns("%s", f.state)
		}
		s := h.connect(script{code: code, delay: roundTrip})
		h.start("r", "")
		var ids []uint64
		for range steps {
			ids = append(ids, s.next("step").ID)
		}
		random := rand.New(rand.NewPCG(1, 2))
		for _, i := range random.Perm(steps) {
			s.say(`{"result":{"id":%d%s}}`, ids[i], []string{"", `,"value":null`, `,"value":1`}[i%3])
			time.Sleep(time.Duration(random.IntN(2)) * time.Millisecond)
		}
		want := string(h.outcome("r").Result)
		contains(t, want, ` of 2"`)
		s.cut()
		answer, _, copies := h.replays("r", code)
		equal(t, fmt.Sprint(answer, copies), fmt.Sprint(want, 1))
	})
}

func TestATinyCacheSendsNoTurnToADroppedCopy(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		h.connect(script{hello: workflowW + `,"runs":1`, step: echo, code: func(f *flow) {
			f.state = f.get(f.begin(`"op":"step","name":"s","value":%s`, f.input))
			f.returns("%s", f.receive("end"))
		}})
		for i := range 10 {
			h.start(fmt.Sprint(i), fmt.Sprint(i))
		}
		synctest.Wait()
		for i := range 10 {
			answer, err := h.Query(t.Context(), fmt.Sprint(i), "q", nil)
			equal(t, fmt.Sprint(string(answer), err), fmt.Sprint(i, "<nil>"))
			h.signal(fmt.Sprint(i), "end", "1")
			h.returns(fmt.Sprint(i), "1")
		}
	})
}
