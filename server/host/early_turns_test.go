package host_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const farAway = 100 * time.Millisecond

// playEarly sends the result of a step, and plays the offered turn, whose time is some time after the step's start.
func (s *sdk) playEarly(step body, took time.Duration, value, effects string) {
	s.serving.Lock()
	defer s.serving.Unlock()
	e := step.Early
	nowUs := e.NowUs + took.Microseconds()
	s.say(`{"result":{"id":%d,"earlyUs":%d,"value":%s%s}}`, step.ID, nowUs, value, effects)
	s.play(body{Copy: e.Copy, Now: nowUs / 1000, Events: e.Events, News: []item{{Seq: e.Seq, Value: []byte(value)}}})
}

// stepsWithSignals returns the result of the first step, and the number of signals that the code has seen with it.
func stepsWithSignals(f *flow) {
	first := f.get(f.begin(`"op":"step","name":"first"`))
	f.command(`"op":"peek"`)
	signals := len(f.mail)
	f.state = first
	f.get(f.begin(`"op":"step","name":"second"`))
	f.returns("[%s,%d]", first, signals)
}

func TestAnEarlyTurnSavesARoundTripAndKeepsTheHistory(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{delay: farAway, code: func(f *flow) {
			for range 3 {
				f.get(f.begin(`"op":"step","name":"s"`))
			}
			f.command(`"op":"clock"`)
			f.state = fmt.Sprintf("[%d,%d]", f.Now, f.Events)
			f.returns("%s", f.state)
		}})
		trips := func(id string, answer func(step body)) int {
			h.start(id, "")
			step := s.next("step")
			began := time.Now()
			for range 2 {
				answer(step)
				step = s.next("step")
			}
			count := int(time.Since(began) / farAway / 2)
			answer(step)
			return count
		}
		equal(t, trips("plain", func(step body) { s.say(`{"result":{"id":%d,"value":1}}`, step.ID) }), 2)
		h.outcome("plain")
		equal(t, trips("early", func(step body) { s.playEarly(step, 7*time.Millisecond, "1", "") }), 1)
		result := string(h.outcome("early").Result)
		equal(t, s.copies(), 2)
		equal(t, h.kinds("early"), h.kinds("plain"))

		replayed, err := h.Query(t.Context(), "early", "q", nil)
		h.must(err)
		equal(t, string(replayed), result)
	})
}

func TestAWrongEarlyTurnIsReplacedByAReplay(t *testing.T) {
	for name, c := range map[string]struct {
		took      time.Duration
		effects   string
		meanwhile func(t *testing.T, h *harness) // while the result is on its way
		want      string
	}{
		"signal": {want: "[7,1]", meanwhile: func(_ *testing.T, h *harness) { h.signal("r", "go", "1") }},
		"query": {want: "[7,0]", meanwhile: func(t *testing.T, h *harness) {
			state, err := h.Query(t.Context(), "r", "q", nil)
			h.must(err)
			equal(t, string(state), "null") // the result was not committed when the query came
		}},
		"update": {want: "[7,0]", meanwhile: func(t *testing.T, h *harness) {
			answer, err := h.Update(t.Context(), "r", "u", 5)
			h.must(err)
			equal(t, string(answer), "5")
		}},
		"time in the future":   {want: "[7,0]", took: time.Minute},
		"time before the step": {want: "[7,0]", took: -time.Millisecond},
		"invalid effects":      {want: `["edri.invalid",0]`, effects: `,"append":[{"event":7}]`},
	} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				s := h.connect(script{delay: farAway, code: stepsWithSignals})
				h.start("r", "")
				first := s.next("step")
				synctest.Wait()
				s.playEarly(first, c.took, "7", c.effects)
				if c.meanwhile != nil {
					c.meanwhile(t, h)
				}
				second := s.next("step")
				equal(t, second.Name, "second")
				equal(t, second.Early == nil, true)
				s.say(`{"result":{"id":%d}}`, second.ID)
				h.returns("r", c.want)
				equal(t, h.paused(), "")
			})
		})
	}
}

func TestAnUndecodableResultWithAnEarlyTurnPausesOnlyItsRun(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{delay: farAway, code: stepsWithSignals})
		h.start("r", "")
		s.playEarly(s.next("step"), 0, "7", `,"pause":"maybe"`)
		for h.paused() == "" {
			s.next("log")
		}
		h.start("other", "")
		equal(t, s.next("step").Run, "other")
		equal(t, strings.Contains(h.kinds("r"), "completed"), false)
	})
}

func TestConcurrentStepsGetNoEarlyTurn(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: func(f *flow) {
			f.begin(`"op":"step","name":"a"`)
			f.get(f.begin(`"op":"step","name":"b"`))
		}})
		h.start("r", "")
		for range 2 {
			equal(t, s.next("step").Early == nil, true)
		}
	})
}
