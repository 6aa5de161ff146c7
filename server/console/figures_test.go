package console

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

func TestADifferenceHasBothTexts(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	text := func(most int) (lines []string) {
		for range random.IntN(most) {
			lines = append(lines, strconv.Itoa(random.IntN(4)))
		}
		return lines
	}
	for i := range 500 {
		most := []int{8, 1200}[i/490] // the last texts are too long for the search
		a, b := text(most), text(most)
		var gotA, gotB []string
		for _, line := range compareLines(a, b) {
			if line.Sign != "+" {
				gotA = append(gotA, line.Text)
			}
			if line.Sign != "-" {
				gotB = append(gotB, line.Text)
			}
		}
		if !slices.Equal(gotA, a) || !slices.Equal(gotB, b) {
			t.Fatalf("got %v and %v, want %v and %v", gotA, gotB, a, b)
		}
	}
	if got, want := fmt.Sprint(differenceOf([]byte("1\n2\n3\n4\n5\n6"), []byte("1\n2\n3\n4\n6\n7"))), "[{  …} {  3} {  4} {- 5} {  6} {+ 7}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAFilterSelectsAllSomeOrNoEventsOfAType(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][2]bool{
		`{}`:                                             {true, true},
		`{"exact":{"type":"a.b"}}`:                       {true, true},
		`{"suffix":{"type":".c"}}`:                       {false, false},
		`{"exact":{"source":"/x"}}`:                      {true, false},
		`{"not":{"prefix":{"type":"a."}}}`:               {false, false},
		`{"not":{"exact":{"type":"a.b","source":"/x"}}}`: {true, false},
		`{"any":[{"exact":{"type":"c"}},{"prefix":{"type":"a"}}]}`:       {true, true},
		`{"all":[{"exact":{"source":"/x"}},{"exact":{"type":"other"}}]}`: {false, false},
	} {
		f, err := event.ParseFilter([]byte(text))
		if may, must := selectsType(&f, "a.b"); err != nil || [2]bool{may, must} != want {
			t.Errorf("%s: got %v and %v, want %v (%v)", text, may, must, want, err)
		}
	}
}

func TestBarsLieOnTheAxisOfTheirRun(t *testing.T) {
	t.Parallel()
	at := func(second int) time.Time { return time.Unix(int64(1000+second), 0) }
	line := &explain.Timeline{Begin: at(0), End: at(1_000_000), Items: []explain.Item{
		{Kind: "step", Begin: at(0), End: at(40), Attempts: []explain.Attempt{{Begin: at(0), End: at(10), Err: &workflows.Error{}}, {Begin: at(30), End: at(40)}}},
		{Kind: "child", Begin: at(80)}, // has lasted for days
	}}
	a := newAxis(line, line.Items, true)
	got := fmt.Sprint(a.Ticks, a.bars(&line.Items[0], "good"), a.bars(&line.Items[1], "busy"))
	if want := "[{0.00% 0} {30.00% 30s} {60.00% 1m}] [{0.00% 40.00% wait} {0.00% 10.00% bad} {30.00% 10.00% good}] [{80.00% 20.00% busy}]"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
